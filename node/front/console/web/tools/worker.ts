// Builds the service worker, which needs to know the rest of the bundle.

import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin } from 'vite';
import type { Bundle } from '../src/offline/worker/bundle.ts';

const base = '/console/';
const sheet = 'console.css';

/** What few readers need: each language and its emoji by their file names, and the dashboard by its sources. */
const rareFiles = /\/(locale|emoji-data)-/;
const rareSources = /\/src\/cluster\/|\/console\/assets\//;

const digest = (content: string | Buffer) => createHash('sha256').update(content).digest();
const shortDigest = (content: string | Buffer) => digest(content).toString('hex').slice(0, 12);

/** Reads the server's list, so that the worker stands in for the server at the same paths. */
function sections(root: string) {
  const list = /var sections = \[\]string\{([^}]+),\s*\}/.exec(readFileSync(join(root, '../index.go'), 'utf8'))?.[1];
  if (!list) throw new Error('index.go has no list of sections');
  return JSON.parse(`[${list}]`);
}

function describe(root: string, outDir: string, optional: Set<string>): Bundle {
  const read = (name: string) => readFileSync(join(outDir, name));
  // The style sheet has a fixed name. The query keeps a stored page with the one of its own version.
  const urlOf = (name: string) => base + name + (name === sheet ? `?${shortDigest(read(name))}` : '');
  const page = String(read('index.html')).replace(base + sheet, urlOf(sheet));
  writeFileSync(join(outDir, 'index.html'), page);

  const hashed = readdirSync(join(outDir, 'hashed')).map((name) => `hashed/${name}`);
  const names = [sheet, 'icon.svg', ...hashed.sort()];
  const isOptional = (name: string) => optional.has(name) || rareFiles.test(name) || (hashed.includes(name) && !name.endsWith('.js'));
  const integrities = names.map((name): [string, string] => [name, `sha256-${digest(read(name)).toString('base64')}`]);
  return {
    version: shortDigest(page + integrities.join()),
    entries: names.map(urlOf).filter((url) => page.includes(url)),
    required: Object.fromEntries(integrities.filter(([name]) => !isOptional(name)).map(([name, sum]) => [urlOf(name), sum])),
    optional: names.filter(isOptional).map(urlOf),
    sections: sections(root),
  };
}

/** Adds sw.js to the bundle, once that is written. */
export function serviceWorker(root: string, outDir: string): Plugin {
  const optional = new Set<string>();
  return {
    name: 'service worker',
    generateBundle(_, files) {
      for (const file of Object.values(files)) {
        if (file.type !== 'chunk') continue;
        const sources = file.facadeModuleId ? [file.facadeModuleId] : file.moduleIds;
        if (sources.length > 0 && sources.every((source) => rareSources.test(source))) optional.add(file.fileName);
      }
    },
    async writeBundle() {
      await build({
        root,
        configFile: false,
        logLevel: 'warn',
        publicDir: false,
        define: { BUNDLE: JSON.stringify(describe(root, outDir, optional)) },
        build: {
          outDir,
          emptyOutDir: false,
          // Not all browsers take a module as a service worker.
          rolldownOptions: { input: join(root, 'src/offline/worker/main.ts'), output: { format: 'iife', entryFileNames: 'sw.js' } },
        },
      });
    },
  };
}
