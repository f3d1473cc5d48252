import { urlOf } from '../core/api';
import { download } from '../core/download';
import { t } from '../core/i18n';
import { Form, Select, Submit, type Values } from '../ui/form';
import { ImportForm } from './import';
import { listNames } from './importing';
import { Group } from './parts';

const exportData = ({ what }: Values) =>
  download(urlOf('/v1/users/{user}/export', { user: 'me', type: what }), what ? `${what}.csv` : 'grapevine-export.ndjson');

export const Transfer = () => (
  <>
    <Group title={t('Import')}>
      <ImportForm />
    </Group>
    <Group
      title={t('Export')}
      help={t('Download all your data as one file, for any Grapevine community. Mastodon and GoToSocial import the lists.')}
    >
      <Form label={t('Export')} draft={false} onSubmit={exportData}>
        <Select label={t('What to export')} name="what" options={{ '': t('Everything'), ...listNames() }} />
        <Submit id="export">{t('Export')}</Submit>
      </Form>
    </Group>
  </>
);
