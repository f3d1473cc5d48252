import { api } from '../core/api';
import { t } from '../core/i18n';
import type { User } from '../core/types';
import { Await } from '../ui/page';
import { remember, useOwnAccount } from './own';
import { Group, Switch, useSetting } from './parts';

type Flag = 'locked' | 'private_follows' | 'unsearchable' | 'unindexed' | 'undiscoverable' | 'bot';

function FlagSwitch({ user, flag, ...texts }: { user: User; flag: Flag; label: string; help?: string }) {
  const [isOn, change] = useSetting(Boolean(user[flag]), (value) =>
    api.patch('/v1/users/{user}', { user: 'me', body: { [flag]: value } }).then(remember),
  );
  return <Switch id={flag} isOn={isOn} onChange={change} {...texts} />;
}

export const Privacy = () => (
  <Await value={useOwnAccount()}>
    {(user) => (
      <>
        <Group title={t('Followers')}>
          <FlagSwitch
            user={user}
            flag="locked"
            label={t('Approve new followers manually')}
            help={t('Your public posts stay public. Turning this off approves all waiting requests.')}
          />
          <FlagSwitch
            user={user}
            flag="private_follows"
            label={t('Hide my followers, follows and friends')}
            help={t('Their numbers stay public, and you still appear in other people’s lists.')}
          />
        </Group>
        <Group title={t('Being found')}>
          <FlagSwitch user={user} flag="unsearchable" label={t('Hide my profile and posts from search')} />
          <FlagSwitch user={user} flag="unindexed" label={t('Hide only my posts from search')} />
          <FlagSwitch user={user} flag="undiscoverable" label={t('Do not suggest my profile or posts to others')} />
        </Group>
        <Group title={t('Automation')}>
          <FlagSwitch user={user} flag="bot" label={t('Mark this account as automated')} />
        </Group>
      </>
    )}
  </Await>
);
