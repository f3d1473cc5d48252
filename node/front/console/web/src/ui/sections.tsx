// Navigation for views with many sections: a column beside the section or, in a narrow window, a page before it.

import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { number } from '../core/i18n';
import { classes } from './classes';
import { Icon, type IconName } from './icon';
import { useTitle } from './page';

export interface SectionLink {
  href: string;
  label: string;
  icon: IconName;
  /** What needs attention there. */
  count?: number;
}

export interface SectionGroup {
  title?: string;
  links: SectionLink[];
}

interface Props {
  title: string;
  groups: SectionGroup[];
  /** The href of the section that is shown. */
  current: string;
  /** True if the address names no section. A narrow window then shows only the list, and a wide one also a default section. */
  isIndex: boolean;
  /** The section, as a Page whose back leads to the list. */
  children: ComponentChildren;
}

const isNarrow = signal(false);
const narrow = matchMedia('(max-width: 62rem)');
narrow.onchange = () => {
  isNarrow.value = narrow.matches;
};
isNarrow.value = narrow.matches;

function ListTitle({ title }: { title: string }) {
  useTitle(title);
  return <h1>{title}</h1>;
}

export function Sections({ title, groups, current, isIndex, children }: Props) {
  const isListOnly = isIndex && isNarrow.value;
  return (
    <div class={classes('sections', isListOnly && 'index')}>
      <nav aria-label={title}>
        {isListOnly ? <ListTitle title={title} /> : <p class="heading">{title}</p>}
        {groups.map((group) => (
          <div key={group.links[0]?.href}>
            {group.title && <p class="label dim">{group.title}</p>}
            {group.links.map(({ href, label, icon, count }) => (
              <a key={href} href={href} aria-current={href === current && !isListOnly ? 'page' : undefined}>
                <Icon name={icon} />
                <span class="grow">{label}</span>
                {count ? <span class="badge">{number(count)}</span> : null}
              </a>
            ))}
          </div>
        ))}
      </nav>
      {!isListOnly && <div>{children}</div>}
    </div>
  );
}
