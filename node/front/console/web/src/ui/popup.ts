const margin = 8; // pixels

/**
 * Puts a fixed box below its anchor, or above it if there is more room there, and always inside the visible
 * part of the window. Their ends align, or else their starts.
 */
export function placePopup(box: HTMLElement, anchor: Element, align: 'start' | 'end' = 'end') {
  const at = anchor.getBoundingClientRect();
  const { offsetTop, height } = visualViewport ?? { offsetTop: 0, height: innerHeight }; // without an on-screen keyboard
  const bar = box.closest('dialog') ? 0 : (document.querySelector('header')?.getBoundingClientRect().top ?? 0); // at the bottom on phones
  const top = offsetTop + margin;
  const bottom = Math.min(offsetTop + height, bar > 0 ? bar : Infinity) - margin;
  box.style.maxHeight = `${bottom - top}px`;
  const isBelow = bottom - at.bottom >= Math.min(box.offsetHeight, at.top - top);
  const isLeft = (align === 'start') === (document.dir !== 'rtl');
  const clamp = (n: number, least: number, most: number) => `${Math.max(least, Math.min(n, most))}px`;
  box.style.top = clamp(isBelow ? at.bottom : at.top - box.offsetHeight, top, bottom - box.offsetHeight);
  box.style.left = clamp(
    isLeft ? at.left : at.right - box.offsetWidth,
    margin,
    document.documentElement.clientWidth - margin - box.offsetWidth,
  );
}
