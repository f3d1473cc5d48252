// The gettext catalogues of the web app, which it shares a directory with those of the server.

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { po } from 'gettext-parser';
import type { Plugin } from 'vite';
import { messageKey } from '../src/core/message-key';

export const localesDir = fileURLToPath(new URL('../../../../locales/', import.meta.url));

const isForModerators = (sources: string) => sources.split(/\s+/).every((file) => file.startsWith('src/moderation/'));

/**
 * Lets the app import a PO file as a map from the keys of messages to their translations. Fuzzy and incomplete
 * entries are left out. With ?moderation it gets the messages that only moderators see, and otherwise the rest.
 */
export const catalogs: Plugin = {
  name: 'catalogs',
  load(id) {
    const [file = '', part] = id.split('?');
    if (!file.endsWith('.po')) return null;
    const entries = Object.values(po.parse(readFileSync(file)).translations)
      .flatMap((context) => Object.values(context))
      .filter((e) => e.msgid && e.msgstr.every(Boolean) && !e.comments?.flag?.includes('fuzzy'))
      .filter((e) => isForModerators(e.comments?.reference ?? '') === (part === 'moderation'))
      .map((e) => [messageKey(e.msgid, e.msgctxt), e.msgid_plural ? e.msgstr : e.msgstr[0]]);
    if (new Set(entries.map(([key]) => key)).size < entries.length)
      throw new Error(`two messages in ${file} have the same key; reword the new one`);
    return { code: `export default ${JSON.stringify(Object.fromEntries(entries))}`, moduleType: 'js' };
  },
};
