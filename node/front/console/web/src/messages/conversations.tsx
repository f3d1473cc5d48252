// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { Page } from '../ui/page';
export const Conversations = () => <Page title={String(1)} />;
export const ConversationOf = (_: { id: string }) => <Page title={String(1)} />;
export const Conversation = (_: { id: string }) => <Page title={String(1)} />;
