// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const Profile = (_: { user: string; tab?: 'with_replies' | 'replies' | 'media' | 'tagged'; tag?: string }) => (
  <Page title={String(1)} />
);
