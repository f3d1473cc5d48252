// The form that imports files of Grapevine, Mastodon and GoToSocial.

import './import.css';
import { useState } from 'preact/hooks';
import { list, percent, t } from '../core/i18n';
import { Form, Select, Submit, type Values } from '../ui/form';
import { Icon } from '../ui/icon';
import { ImportResult } from './import-result';
import { imports, listNames, type Step, startImports } from './importing';

const Progress = ({ share, text }: { share?: number; text: string }) => (
  <p class="row">
    <progress class="grow" aria-label={t('Progress')} {...(share !== undefined && { value: share })} />
    <span class="dim">{text}</span>
  </p>
);

function Status({ step }: { step: Step }) {
  switch (step.is) {
    case 'uploading':
      return <Progress share={step.share} text={t('Uploading: {share}', { share: percent(step.share) })} />;
    case 'running': {
      const { done = 0, total } = step.progress ?? {};
      return (
        <>
          {total ? <Progress share={done / total} text={t('{done} of {total}', { done, total })} /> : <Progress text={t('Importing…')} />}
          <p class="dim">{t('You can leave this page. The import goes on.')}</p>
        </>
      );
    }
    case 'done':
      return <ImportResult job={step.job} result={step.result} />;
    case 'empty':
      return <p class="dim">{t('The file is empty.')}</p>;
    case 'failed':
      return (
        <p class="danger" dir="auto">
          {step.why}
        </p>
      );
  }
}

/** Uploads and follows an import of follows and the like, also from Mastodon’s CSV files. Settings and the welcome show it. */
export function ImportForm() {
  const [files, setFiles] = useState<File[]>([]);
  async function start({ type }: Values, form: HTMLFormElement) {
    form.reset();
    setFiles([]);
    await startImports(files, files.length === 1 ? type : undefined);
  }
  return (
    <>
      <Form id="import" label={t('Import')} draft={false} onSubmit={start}>
        <label class="import-drop">
          <Icon name="up" />
          {files.length > 0 ? <bdi>{list(files.map((file) => file.name))}</bdi> : t('Choose files, or drop them here')}
          <small>{t('Mastodon’s CSV files and archive, or an export of Grapevine. You can choose them all at once.')}</small>
          <input
            id="archive"
            type="file"
            accept=".ndjson,.csv,.txt,.zip,.gz,.tar"
            multiple
            required
            onChange={({ currentTarget }) => setFiles([...(currentTarget.files ?? [])])}
          />
        </label>
        {files.length === 1 && <Select label={t('What it contains')} name="type" options={{ '': t('Detect it'), ...listNames() }} />}
        <details class="import-help">
          <summary class="dim">{t('Where do I get these files?')}</summary>
          <p>
            {t('On your Mastodon server, open Preferences, then Import and export, and download the CSV files. Your follows matter most.')}
          </p>
          <p>{t('To bring your posts and profile too, request your archive on the same page. Importing posts notifies nobody.')}</p>
        </details>
        <Submit>{t('Import')}</Submit>
      </Form>
      <div id="imported" role="status">
        {imports.value.map(({ file, step }) => (
          <div key={step} class="import-file">
            <strong dir="auto">{file.name}</strong>
            <Status step={step.value} />
          </div>
        ))}
      </div>
    </>
  );
}
