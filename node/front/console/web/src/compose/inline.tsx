// PLACEHOLDER: replace this file. Keep its exports' names and props.
import type { Post } from '../core/types';

/** The composer above a timeline. */
export const InlineComposer = (_: { start?: string }) => null;
/** A composer for a reply, in place, as under a notification. */
export const InlineReply = (_: { post: Post; onDone: () => void }) => null;
/** The composer below a conversation. last is its newest message. */
export const ChatComposer = (_: { conversation: string; last: Post }) => null;
