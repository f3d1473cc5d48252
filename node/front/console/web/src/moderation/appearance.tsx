// The community's logo, icon and accent.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { community, iconURL, loadCommunity } from '../store/community';
import { Button } from '../ui/button';
import { Editor, Input } from '../ui/form';
import { ImageField } from '../ui/image-field';
import { Section } from './parts';

const setAccent = (accent = '') => api.patch('/v1/community', { body: { accent } }).then(loadCommunity);

export function Appearance() {
  const { logo, icon, accent } = community.value;
  return (
    <Section title={t('Appearance')}>
      <div class="card">
        <ImageField label={t('Logo')} name="logo" url="/v1/community/logo" current={logo && iconURL('heading')} onChange={loadCommunity} />
        <ImageField
          label={t('App icon')}
          name="app-icon"
          url="/v1/community/icon"
          current={icon && iconURL('small')}
          onChange={loadCommunity}
        />
      </div>
      <Editor class="card" id="colour" label={t('Accent colour')} onSubmit={(values) => setAccent(values.accent)}>
        <Input
          key={accent}
          type="color"
          name="accent"
          label={t('Accent colour')}
          defaultValue={accent || '#7231b3'}
          help={t('It is made lighter or darker where text would be hard to read.')}
        />
        {accent && (
          <p>
            <Button class="quiet" onClick={() => setAccent()}>
              {t('Remove')}
            </Button>
          </p>
        )}
      </Editor>
    </Section>
  );
}
