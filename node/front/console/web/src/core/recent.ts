/** A map that keeps only the entries that were set last. */
export class Recent<V> extends Map<string, V> {
  constructor(private readonly most: number) {
    super();
  }

  override set(key: string, value: V) {
    this.delete(key);
    if (this.size >= this.most) this.delete(this.keys().next().value ?? '');
    return super.set(key, value);
  }
}
