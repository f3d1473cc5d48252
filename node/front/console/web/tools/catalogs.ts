// The gettext catalogues of the web app, which it shares a directory with those of the server.

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { po } from 'gettext-parser';
import type { Plugin } from 'vite';
import { messageKey } from '../src/core/message-key.ts';

export const localesDir = fileURLToPath(new URL('../../../../locales/', import.meta.url));

const isDeferred = (sources: string) =>
  sources
    .split(/\s+/)
    .every((file) =>
      /^src\/(moderation\/|settings\/|jobs\/|messages\/channel|compose\/scheduled|notifications\/requests|welcome\/steps|offline\/push-settings)/.test(
        file,
      ),
    );

/**
 * Lets the app import a PO file as a map from the keys of messages to their translations. Fuzzy and incomplete
 * entries are left out. With ?deferred it gets the messages of only the views that routes.ts marks as rare, and otherwise the rest.
 */
export const catalogs: Plugin = {
  name: 'catalogs',
  load(id) {
    const [file = '', part] = id.split('?');
    if (!file.endsWith('.po')) return null;
    const entries = Object.values(po.parse(readFileSync(file)).translations)
      .flatMap((context) => Object.values(context))
      .filter((e) => e.msgid && e.msgstr.every(Boolean) && !e.comments?.flag?.includes('fuzzy'))
      .filter((e) => isDeferred(e.comments?.reference ?? '') === (part === 'deferred'))
      .map((e) => [messageKey(e.msgid, e.msgctxt), e.msgid_plural ? e.msgstr : e.msgstr[0]]);
    if (new Set(entries.map(([key]) => key)).size < entries.length)
      throw new Error(`two messages in ${file} have the same key; reword the new one`);
    return { code: `export default ${JSON.stringify(Object.fromEntries(entries))}`, moduleType: 'js' };
  },
};
