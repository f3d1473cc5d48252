// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const Login = () => <Page title={String(1)} />;
export const Join = () => <Page title={String(1)} />;
export const Reset = () => <Page title={String(1)} />;
export const Confirmation = () => <Page title={String(1)} />;
