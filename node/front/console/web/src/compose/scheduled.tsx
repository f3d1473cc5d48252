// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const Scheduled = () => <Page title={String(1)} />;
