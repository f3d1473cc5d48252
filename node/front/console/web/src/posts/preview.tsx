// Link previews. The server fetches the pages, so their sites do not see the reader's IP address.

import { type Signal, signal } from '@preact/signals';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { Recent } from '../core/recent';
import type { Post, Schemas } from '../core/types';
import { Outward } from '../ui/text';

type Preview = Schemas['Preview'];

/** Its image is a copy on this server. */
export const LinkCard = ({ card: { url, image, site, title, description }, hasImage = true }: { card: Preview; hasImage?: boolean }) => (
  <Outward class="preview" href={url}>
    {image && hasImage && <img src={image.url} alt="" width={image.width} height={image.height} loading="lazy" />}
    <span class="dim" dir="auto">
      {site}
    </span>
    <strong dir="auto">{title}</strong>
    {description && (
      <span class="dim short" dir="auto">
        {description}
      </span>
    )}
  </Outward>
);

/** By the address of the page. */
const asked = new Recent<Signal<Preview | undefined>>(500);

/** Returns a post's preview. It asks for those of posts that arrived before theirs, or are older than previews. */
export function previewOf(post: Post) {
  const url = post.entities?.find((e) => e.url)?.url;
  if (post.card || !url || post.media?.length || post.quote) return post.card;
  if (!asked.has(url)) {
    const answer = signal<Preview>();
    asked.set(url, answer);
    api.get('/v1/posts/{id}/preview', { id: post.id }).then((card) => {
      if (card.title) answer.value = card;
    }, ignore); // a post does without it
  }
  return asked.get(url)?.value;
}
