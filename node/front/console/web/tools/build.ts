// Builds the bundle that the Go package embeds. An argument names another directory for it.

import { basename, dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';
import { catalogs } from './catalogs.ts';
import { emoji, emojiLanguageOf } from './emoji.ts';
import { serviceWorker } from './worker.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const outDir = process.argv[2] ?? `${root}../bundle`;

// Files with a hash in their name are in a directory of their own, which browsers cache for ever.
const hashed = 'hashed/[name]-[hash].js';
function chunkFileNames({ facadeModuleId: file }: { facadeModuleId?: string | null }) {
  if (file?.endsWith('.po')) return `hashed/locale-${basename(dirname(file))}-[hash].js`;
  if (file?.endsWith('.po?deferred')) return `hashed/locale-${basename(dirname(file))}-deferred-[hash].js`;
  const language = file && emojiLanguageOf(file);
  return language ? `hashed/emoji-data-${language}-[hash].js` : hashed;
}

await build({
  root,
  base: '/console/',
  configFile: false,
  logLevel: 'warn',
  plugins: [serviceWorker(root, outDir), catalogs, emoji],
  worker: { format: 'es', rolldownOptions: { output: { entryFileNames: hashed } } },
  build: {
    outDir,
    emptyOutDir: true,
    assetsInlineLimit: 0,
    cssCodeSplit: false,
    modulePreload: { polyfill: false },
    license: { fileName: 'licenses.txt' },
    rolldownOptions: {
      checks: { pluginTimings: false },
      output: {
        entryFileNames: hashed,
        chunkFileNames,
        // The public pages share the style sheet, so it has a fixed name.
        assetFileNames: ({ names }) => (names[0]?.endsWith('.css') ? 'console.css' : 'hashed/[name]-[hash][extname]'),
        codeSplitting: { groups: [{ name: 'core', tags: ['$initial'] }] },
      },
    },
  },
});
