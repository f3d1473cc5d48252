// The lines of an imported list that were taken for titles.

import { fill, t } from '../core/i18n';

export const Titles = ({ lines }: { lines?: string[] | null }) =>
  lines?.length ? <p>{fill(t('Taken for a title, and not imported: {lines}'), { lines: <bdi>{lines.join('; ')}</bdi> })}</p> : null;
