// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const Related = (_: { user: string; what: 'following' | 'followers' | 'friends' | 'common' }) => <Page title={String(1)} />;
export const Blocked = () => <Page title={String(1)} />;
export const Muted = () => <Page title={String(1)} />;
