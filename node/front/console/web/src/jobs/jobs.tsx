// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const Jobs = (_: { path: string }) => <Page title={String(1)} />;
