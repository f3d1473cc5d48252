// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const Lists = () => <Page title={String(1)} />;
export const List = (_: { id: string }) => <Page title={String(1)} />;
