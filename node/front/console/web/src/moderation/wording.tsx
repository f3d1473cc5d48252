// Actions and reports in the reader's language. The server's English stands in for what this release does not know.

import { fill, list, number, plural, t } from '../core/i18n';
import { Ago } from '../ui/time';
import type { Deed, Report } from './data';
import { AccountLink, reviewPath, Username, Words } from './parts';

const rejections = () => ({
  sign_up: t('{moderator} rejected the sign-up of {user}'),
  held: t('{moderator} rejected a held post by {user}'),
  appeal: t('{moderator} rejected an appeal by {user}'),
});

const promotions = (): Record<string, string> => ({
  admin: t('{moderator} made {user} an admin'),
  moderator: t('{moderator} made {user} a moderator'),
  member: t('{moderator} made {user} an ordinary member'),
});

function accountSentences(deed: Deed): Record<string, string | undefined> {
  const rejection = deed.report_kind && rejections()[deed.report_kind];
  return {
    warn: t('{moderator} warned {user}'),
    remove: rejection ?? (deed.post ? t('{moderator} removed a post by {user}') : t('{moderator} removed content by {user}')),
    purge: t('{moderator} purged files of {user}'),
    disable: t('{moderator} disabled {user}'),
    sensitive: t('{moderator} marked all media of {user} as sensitive'),
    export: t('{moderator} exported the account {user}'),
    mark_sensitive: t('{moderator} marked a post by {user} as sensitive'),
    silence: t('{moderator} silenced {user}'),
    suspend: t('{moderator} suspended {user}'),
    restore: deed.post
      ? t('{moderator} unmarked a post by {user} as sensitive')
      : deed.undoes && deed.report
        ? t('{moderator} granted an appeal by {user}')
        : t('{moderator} restored {user}'),
    delete: rejection ?? t('{moderator} deleted the account {user}'),
    approve:
      deed.post || deed.report_kind === 'held'
        ? t('{moderator} approved a held post by {user}')
        : t('{moderator} approved the sign-up of {user}'),
    dismiss: rejection ?? t('{moderator} dismissed a report about {user}'),
    assign: deed.assignee ? t('{moderator} assigned a report about {user} to {assignee}') : t('{moderator} took on a report about {user}'),
    unassign: t('{moderator} unassigned a report about {user}'),
    reopen: t('{moderator} reopened a report about {user}'),
    classify: t('{moderator} changed the reason of a report about {user}'),
    role: promotions()[deed.reason ?? ''],
    reset: t('{moderator} created a password reset link for {user}'),
  };
}

const communitySentences = (): Record<string, string> => ({
  settings: t('{moderator} changed the settings'),
  suspend_domain: t('{moderator} suspended the domain {value}'),
  limit_domain: t('{moderator} limited the domain {value}'),
  allow_domain: t('{moderator} allowed the domain {value}'),
  set_domain_rule: t('{moderator} set the rule for the domain {value}'),
  remove_domain_rule: t('{moderator} removed the rule for the domain {value}'),
  add_filter: t('{moderator} added the filter “{value}”'),
  remove_filter: t('{moderator} removed the filter “{value}”'),
  invite: t('{moderator} created an invitation'),
  end_invite: t('{moderator} revoked an invitation'),
  set_emoji: t('{moderator} added or changed the emoji {value}'),
  remove_emoji: t('{moderator} removed the emoji {value}'),
  announce: t('{moderator} made an announcement'),
  change_announcement: t('{moderator} edited an announcement'),
  remove_announcement: t('{moderator} removed an announcement'),
  add_sign_up_rule: t('{moderator} set a sign-up rule: {value}'),
  remove_sign_up_rule: t('{moderator} removed a sign-up rule: {value}'),
  add_relay: t('{moderator} subscribed to the relay {value}'),
  remove_relay: t('{moderator} left the relay {value}'),
});

export const ModeratorName = ({ name }: { name: string | undefined }) => (
  <strong>{name ? <Username name={name} /> : t('The operator')}</strong>
);

/** An entry of the audit log. */
export function DeedText({ deed, hasPostLink = true }: { deed: Deed; hasPostLink?: boolean }) {
  const { action, reason = '', post } = deed;
  const moderator = <ModeratorName name={deed.moderator_name} />;
  const sentence = deed.user ? accountSentences(deed)[action] : communitySentences()[action];
  const values = {
    moderator,
    user: <AccountLink id={deed.user ?? ''} name={deed.username ?? ''} />,
    assignee: <Username name={deed.assignee_name ?? ''} />,
    value: <bdi>{action === 'add_filter' ? reason.replace(/^\w+: /, '') : reason}</bdi>,
  };
  return (
    <div class="deed">
      <div class="row beside">
        <span class="grow">
          {sentence ? (
            fill(sentence, values)
          ) : (
            <bdi lang="en">
              {moderator} {deed.summary ?? action}
            </bdi>
          )}
        </span>{' '}
        <span class="dim">
          <Ago at={deed.created_at} />
        </span>
      </div>
      <Words text={deed.details} />
      {hasPostLink && post && action !== 'remove' && action !== 'purge' && <a href={reviewPath(post)}>{t('View post')}</a>}
    </div>
  );
}

export const categories = (): Record<string, string> => ({
  spam: t('Spam'),
  legal: t('Illegal content'),
  violation: t('Breaks the rules'),
  other: t('Something else'),
});

const decisions = (): Record<string, string> => ({
  warn: t('Warning'),
  remove: t('Post removed'),
  mark_sensitive: t('Post marked as sensitive'),
  silence: t('Account silenced'),
  suspend: t('Account suspended'),
  purge: t('Files destroyed'),
  disable: t('Login disabled'),
  sensitive: t('All media are sensitive'),
});

const known = (names: Record<string, string>, key: string) => (Object.hasOwn(names, key) ? names[key] : undefined);

/** Why a report was filed. A reporter's own words stay as they are. */
export function reasonOf({ kind, reason, rules = [], summary = reason }: Report) {
  if (kind === 'report' && rules.length > 0) {
    return plural(rules.length, 'Breaks rule {rules}', 'Breaks rules {rules}', { rules: list(rules.map((rule) => number(rule.number))) });
  }
  if (kind === 'report') return known(categories(), reason) ?? summary;
  const [, action = '', why] = (kind === 'appeal' && /^(\w+): (.*)$/s.exec(reason)) || [];
  const decision = known(decisions(), action);
  if (!decision) return summary;
  return why ? fill(t('{decision} (“{reason}”)'), { decision, reason: <bdi>{why}</bdi> }) : decision;
}
