// The gettext catalogues of the web app, which it shares a directory with those of the server.

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { po } from 'gettext-parser';
import type { Plugin } from 'vite';

export const localesDir = fileURLToPath(new URL('../../../../locales/', import.meta.url));

/** Lets the app import a PO file as a map from messages to their translations. Fuzzy and incomplete entries are left out. */
export const catalogs: Plugin = {
  name: 'catalogs',
  load(file) {
    if (!file.endsWith('.po')) return null;
    const entries = Object.values(po.parse(readFileSync(file)).translations)
      .flatMap((context) => Object.values(context))
      .filter((e) => e.msgid && e.msgstr.every(Boolean) && !e.comments?.flag?.includes('fuzzy'))
      .map((e) => [e.msgctxt ? `${e.msgctxt}\x04${e.msgid}` : e.msgid, e.msgid_plural ? e.msgstr : e.msgstr[0]]);
    return { code: `export default ${JSON.stringify(Object.fromEntries(entries))}`, moduleType: 'js' };
  },
};
