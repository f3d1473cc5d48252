// What is said about a post in places where it is not shown whole.

import { t, tc } from '../core/i18n';
import type { Media, Post, Schemas, Visibility } from '../core/types';

export const audienceNames = (): Record<Visibility, string> => ({
  public: tc('visibility', 'Public'),
  unlisted: t('Unlisted'),
  followers: t('Followers only'),
  direct: t('Direct message'),
});

export const quotePolicyNames = () => ({ public: t('Anyone'), followers: t('Your followers'), nobody: t('Only you') });

export const isShareable = (post: Post) => post.visibility === 'public' || post.visibility === 'unlisted';

export const mediaKind = (m: Media) =>
  ({ image: t('Image'), video: t('Video'), audio: t('Audio') })[m.type.split('/')[0] ?? ''] ?? t('File');

/** Returns the label for a post that matches the viewer's filters with an action. */
export function filterLabel(matches: Schemas['FilterMatch'][], action: 'warn' | 'blur') {
  const titles = new Set(matches.filter((m) => m.filter.action === action).map((m) => m.filter.title));
  return titles.size > 0 ? t('Filtered: {titles}', { titles: [...titles].join(', ') }) : undefined;
}

/** Returns a post's text, or what covers it. */
export const gist = (post: Post, matches = post.filtered ?? []) =>
  filterLabel(matches, 'warn') ??
  (post.content_warning ? `⚠ ${post.content_warning}` : post.text || (post.media?.map(mediaKind).join(', ') ?? ''));

export const replyPolicies = ['anyone', 'followers', 'mentioned'] as const;

export const replyPolicyNames = () => ({ anyone: t('Anyone'), followers: t('Your followers'), mentioned: t('People you mention') });
