// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const Filters = () => <Page title={String(1)} />;
