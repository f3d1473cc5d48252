// Custom emoji in texts.

import { mayAnimate } from '../core/preferences';
import type { Origin } from '../core/types';
import { customEmoji, type Emoji } from '../store/emoji';

export const EmojiImage = ({ emoji: e }: { emoji: Emoji }) => (
  <img class="emoji" loading="lazy" src={mayAnimate() ? e.url : e.static_url} alt={`:${e.shortcode}:`} title={`:${e.shortcode}:`} />
);

const shortcodes = /(?<![\p{L}\p{Nd}:]):(\w{2,128}):(?![\p{L}\p{Nd}:])/u;

/**
 * Returns the pieces of a text, with images for its shortcodes. A text with an origin has only the emoji of
 * that origin, which may touch letters and each other.
 */
export function emojify(text: string, origin?: Pick<Origin, 'emoji'>) {
  if (!text.includes(':') || (origin && !origin.emoji?.length)) return [text];
  const remote = origin?.emoji;
  const pattern = remote ? new RegExp(`:(${remote.map((e) => e.shortcode.replace(/\W/g, '\\$&')).join('|')}):`) : shortcodes;
  return text.split(pattern).map((piece, i) => {
    if (i % 2 === 0) return piece;
    const emoji = remote ? remote.find((e) => e.shortcode === piece) : customEmoji.value.get(piece);
    return emoji ? <EmojiImage emoji={emoji} /> : `:${piece}:`;
  });
}
