// What an author decides about the replies to a post.

import { api } from '../core/api';
import { t } from '../core/i18n';
import type { Post } from '../core/types';
import { isFederating } from '../store/community';
import { changePost, reloadPost } from '../store/posts';
import { ask } from '../ui/dialog';
import { Select, type Values } from '../ui/form';
import { say } from '../ui/toast';
import { replyPolicies, replyPolicyNames } from './summary';

const caveat = () => (isFederating.value ? t('Other servers may still show all replies.') : '');

export function askWhoMayReply({ id, reply_policy }: Post) {
  async function save({ policy }: Values) {
    await api.put('/v1/posts/{id}/reply-policy', { id, body: { reply_policy: replyPolicies.find((one) => one === policy) ?? 'anyone' } });
    await reloadPost(id);
  }
  ask(
    { title: t('Who may reply'), verb: t('Save changes'), about: id },
    save,
    <Select name="policy" label={t('Who may reply')} options={replyPolicyNames()} defaultValue={reply_policy} help={caveat()} />,
  );
}

export async function toggleHidden({ id, viewer }: Post) {
  const hidden = !viewer?.hidden;
  await api.set('/v1/posts/{id}/hidden', { id }, hidden);
  changePost(id, (now) => ({ viewer: now.viewer && { ...now.viewer, hidden } }));
  if (hidden) say(`${t('Only you see this reply in the thread now.')} ${caveat()}`);
}
