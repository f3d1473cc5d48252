// The buttons that answer a friend request or a follow request.

import { api } from '../core/api';
import { t } from '../core/i18n';
import type { User } from '../core/types';
import { changeRelation } from '../store/relations';
import { nameOf } from '../store/users';
import { Button } from '../ui/button';
import { say } from '../ui/toast';
import { befriend, unfriend } from './friends';

interface Props {
  user: User;
  onDone?: () => void;
}

const Answers = ({ yes, answer }: { yes: string; answer: (isYes: boolean) => Promise<void> }) => (
  <div class="row answers">
    <Button class="main" onClick={() => answer(true)}>
      {yes}
    </Button>
    <Button onClick={() => answer(false)}>{t('Decline')}</Button>
  </div>
);

export function FriendRequestAnswers({ user, onDone }: Props) {
  async function answer(isYes: boolean) {
    await (isYes ? befriend(user.id) : unfriend(user.id));
    say(isYes ? t('{name} is now your friend', { name: nameOf(user) }) : t('Declined'));
    onDone?.();
  }
  return <Answers yes={t('Accept')} answer={answer} />;
}

export function FollowRequestAnswers({ user, onDone }: Props) {
  async function answer(isYes: boolean) {
    await changeRelation(user.id, { follow_asked: false, followed_by: isYes }, () =>
      api.set('/v1/users/{user}/follow-requests/{other}', { user: 'me', other: user.id }, isYes),
    );
    say(isYes ? t('Approved') : t('Declined'));
    onDone?.();
  }
  return <Answers yes={t('Approve')} answer={answer} />;
}
