// A "More" button that opens a list of links and actions.

import type { ComponentChildren, ComponentProps } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { t } from '../core/i18n';
import { attempt } from './button';
import { Icon, type IconName } from './icon';
import { placePopup } from './popup';

/** Its children are rendered only while it is open. */
export function Menu({
  label = t('More'),
  class: name = 'act',
  children,
}: {
  label?: string;
  class?: string;
  children: ComponentChildren;
}) {
  const [isOpen, setOpen] = useState(false);
  const opener = useRef<HTMLButtonElement>(null);
  const list = useRef<HTMLDivElement>(null);

  useLayoutEffect(() => {
    const [box, anchor] = [list.current, opener.current];
    if (!isOpen || !box || !anchor) return;
    const ended = new AbortController();
    const listen = <E extends keyof WindowEventMap>(type: E, handler: (event: WindowEventMap[E]) => void) =>
      addEventListener(type, handler, { signal: ended.signal, capture: true });
    function follow() {
      const { top, bottom } = anchor?.getBoundingClientRect() ?? { top: 0, bottom: 0 };
      if (bottom < 0 || top > innerHeight) setOpen(false);
      else if (box && anchor) placePopup(box, anchor);
    }
    const leave = ({ target }: Event) => target instanceof Node && !anchor.parentElement?.contains(target) && setOpen(false);
    box.showPopover();
    placePopup(box, anchor);
    const resized = new ResizeObserver(() => placePopup(box, anchor));
    resized.observe(box);
    listen('scroll', follow);
    listen('resize', follow);
    listen('pointerdown', leave);
    listen('focusin', leave);
    listen('keydown', (event) => {
      const items = [...box.querySelectorAll<HTMLElement>('a, button')];
      const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
      if (step)
        items.at((Math.max(items.indexOf(document.activeElement as HTMLElement), -Math.max(step, 0)) + step) % items.length)?.focus();
      else if (event.key === 'Escape') close();
      else return;
      event.preventDefault();
    });
    function close() {
      anchor?.focus({ preventScroll: true });
      setOpen(false);
    }
    box.addEventListener('click', ({ target }) => target instanceof Element && target.closest('a, button') && close());
    return () => {
      ended.abort();
      resized.disconnect();
    };
  }, [isOpen]);

  return (
    <div class="menu">
      <button
        ref={opener}
        type="button"
        class={name}
        title={label}
        aria-label={label}
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon name="more" />
      </button>
      {isOpen && (
        <div ref={list} class="popup" popover="manual">
          {children}
        </div>
      )}
    </div>
  );
}

export const MenuItem = ({
  icon,
  onClick,
  children,
  ...rest
}: Omit<ComponentProps<'button'>, 'onClick'> & { icon?: IconName; onClick: () => unknown }) => (
  <button type="button" onClick={() => attempt(onClick)} {...rest}>
    {icon && <Icon name={icon} />}
    {children}
  </button>
);

export const MenuLink = ({
  icon,
  href,
  isExternal,
  children,
}: {
  icon?: IconName;
  href: string;
  isExternal?: boolean;
  children: ComponentChildren;
}) => (
  <a href={href} {...(isExternal && { target: '_blank', rel: 'noopener noreferrer nofollow' })}>
    {icon && <Icon name={icon} />}
    {children}
  </a>
);
