// PLACEHOLDER: replace this file. Keep its exports' names and props.
import type { Post } from '../core/types';

/** Each opens the composer in a dialog. */
export async function writePost(_start = '') {}
export async function writeMessage(..._to: string[]) {}
export async function replyTo(_post: Post) {}
export async function quotePost(_post: Post) {}
export async function editPost(_post: Post) {}
export async function redraftPost(_post: Post) {}
