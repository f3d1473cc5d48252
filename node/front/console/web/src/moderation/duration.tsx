// How long an action or a rule lasts.

import { serverNow } from '../core/clock';
import { duration, t } from '../core/i18n';
import { Select } from '../ui/form';

const lengths = () => Object.fromEntries([1, 3, 7, 30, 90, 365].map((days) => [days, duration(days, 'day')]));

export const Duration = () => <Select label={t('Duration')} name="days" options={{ 0: t('Until it is lifted'), ...lengths() }} />;

/** Returns the end for the value of Duration. */
export const endOf = (days = '0') => (days === '0' ? undefined : new Date(serverNow() + Number(days) * 86_400_000).toISOString());
