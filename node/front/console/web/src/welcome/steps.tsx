// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const WelcomeSteps = (_: { step: string }) => <Page title={String(1)} />;
