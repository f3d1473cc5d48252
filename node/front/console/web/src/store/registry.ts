import { Signal } from '@preact/signals';
import { Recent } from '../core/recent';

/** A view may refer only to a signal that it has read. This keeps the signal's object for as long. */
const holders = new WeakMap<Signal, object>();

/**
 * Holds one object for each ID, for as long as a view refers to it or it is among the latest. So what
 * is shown twice is still one object, and memory does not grow with all that was ever seen.
 */
export class Registry<T extends object> {
  private readonly all = new Map<string, WeakRef<T>>();
  private readonly latest: Recent<T>;
  private readonly collected = new FinalizationRegistry<string>((id) => this.get(id) ?? this.all.delete(id));

  constructor(keepLatest: number) {
    this.latest = new Recent(keepLatest);
  }

  get(id: string) {
    return this.all.get(id)?.deref();
  }

  /** Returns the object of an ID, which create makes if there is none. */
  hold(id: string, create: () => T) {
    let value = this.get(id);
    if (!value) {
      value = create();
      for (const member of Object.values(value)) if (member instanceof Signal) holders.set(member, value);
      this.all.set(id, new WeakRef(value));
      this.collected.register(value, id);
    }
    this.latest.set(id, value);
    return value;
  }

  values() {
    return [...this.all.values()].flatMap((ref) => ref.deref() ?? []);
  }

  clear() {
    this.all.clear();
    this.latest.clear();
  }
}
