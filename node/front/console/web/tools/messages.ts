// Writes the template of the app's catalogue from the calls of t, tc and plural, and brings the
// translations in line with it. It fails on text that readers would see untranslated.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type GetTextTranslation, po } from 'gettext-parser';
import { type ESTree, parseSync, Visitor } from 'vite';
import { localesDir } from './catalogs.ts';

const sourceDir = fileURLToPath(new URL('../src/', import.meta.url));

/** The members of an entry that each function takes, by the position of the argument. */
const calls: Record<string, (string | undefined)[]> = {
  t: ['msgid'],
  tc: ['msgctxt', 'msgid'],
  plural: [undefined, 'msgid', 'msgid_plural'],
};

/** Attributes, members and functions that take text for readers. */
const shown = /^(title|label|alt|placeholder|help|verb|nothing|aria-label|aria-description|say|sayError|openDialog)$/;

const found = new Map<string, { entry: GetTextTranslation; files: Set<string> }>();
const problems: string[] = [];

/** Returns the value of a string literal, or of a template without expressions. */
function literalOf(node: ESTree.Node | null | undefined) {
  if (node?.type === 'TemplateLiteral' && node.expressions.length === 0) return node.quasis[0]?.value.cooked ?? undefined;
  return node?.type === 'Literal' && typeof node.value === 'string' ? node.value : undefined;
}

const hasWord = (text?: string | null) => /\p{L}{2}/u.test(text ?? '');

function isText(node: ESTree.Node | null | undefined): boolean {
  switch (node?.type) {
    case 'JSXExpressionContainer':
    case 'ParenthesizedExpression':
      return isText(node.expression);
    case 'ConditionalExpression':
      return isText(node.consequent) || isText(node.alternate);
    case 'LogicalExpression':
      return isText(node.right);
    case 'BinaryExpression':
      return node.operator === '+' && isText(node.right);
    case 'TemplateLiteral':
      return node.quasis.some(({ value }) => hasWord(value.cooked));
    case 'JSXText':
      return hasWord(node.value);
    default:
      return hasWord(literalOf(node));
  }
}

function extract(file: string) {
  const source = readFileSync(join(sourceDir, file), 'utf8');
  const textOf = (node: ESTree.Node) => source.slice(node.start, node.end);
  const complain = ({ start }: { start: number }, why: string) =>
    problems.push(`src/${file}:${source.slice(0, start).split('\n').length}: ${why}`);
  const untranslated = (node: ESTree.Node) => complain(node, 'this text is not translated; pass it to t');

  /** Code, keys and elements with translate={false} are exempt. */
  function checkElement(node: ESTree.JSXElement) {
    const tag = textOf(node.openingElement);
    if (tag.includes('translate={false}')) return;
    if (!/^<(code|kbd)\b/.test(tag) && node.children.some(isText)) untranslated(node);
    for (const one of node.openingElement.attributes) {
      if (one.type === 'JSXAttribute' && shown.test(textOf(one.name)) && isText(one.value)) untranslated(one);
    }
  }

  let depth = 0; // of functions
  function collect(node: ESTree.CallExpression) {
    const name = textOf(node.callee);
    if (shown.test(name) && isText(node.arguments[0])) untranslated(node);
    const members = calls[name];
    if (!Array.isArray(members)) return;
    if (depth === 0) complain(node, 'the catalogue is not loaded yet; translate inside a function');
    const entry: GetTextTranslation = { msgid: '', msgstr: [''] };
    members.forEach((member, i) => {
      const text = literalOf(node.arguments[i]);
      if (member && text !== undefined) Object.assign(entry, { [member]: text });
      else if (member) complain(node, 'a message must be a string literal; use {placeholders}');
    });
    const key = `${entry.msgctxt ?? ''}\x04${entry.msgid}`;
    const known = found.get(key) ?? { entry, files: new Set() };
    if (known.entry.msgid_plural !== entry.msgid_plural) complain(node, 'this message has another plural form elsewhere');
    found.set(key, known);
    known.files.add(`src/${file}`);
  }

  const { program, errors } = parseSync(file, source);
  for (const { labels, message } of errors) complain(labels[0] ?? program, message);
  const [enter, leave] = [() => depth++, () => depth--];
  new Visitor({
    ArrowFunctionExpression: enter,
    'ArrowFunctionExpression:exit': leave,
    FunctionDeclaration: enter,
    'FunctionDeclaration:exit': leave,
    FunctionExpression: enter,
    'FunctionExpression:exit': leave,
    CallExpression: collect,
    JSXElement: checkElement,
    JSXFragment: (node) => node.children.some(isText) && untranslated(node),
    Property: (node) => shown.test(textOf(node.key)) && isText(node.value) && untranslated(node),
  }).visit(program);
}

/** Rewrites a catalogue to have exactly the messages that were found. It keeps translations and translators' comments. */
function update(file: string) {
  const old = po.parse(existsSync(file) ? readFileSync(file) : 'msgid ""\nmsgstr "Content-Type: text/plain; charset=utf-8\\n"');
  const forms = Number(/nplurals=(\d)/.exec(old.headers['Plural-Forms'] ?? '')?.[1] ?? 2);
  const header = old.translations['']?.[''];
  const translations: typeof old.translations = { '': header ? { '': header } : {} };
  for (const { entry, files } of found.values()) {
    const context = entry.msgctxt ?? '';
    const had = old.translations[context]?.[entry.msgid];
    const msgstr = Array.from({ length: entry.msgid_plural ? forms : 1 }, (_, i) => had?.msgstr[i] ?? '');
    translations[context] ??= {};
    translations[context][entry.msgid] = { ...entry, msgstr, comments: { ...had?.comments, reference: [...files].join(' ') } };
  }
  writeFileSync(file, po.compile({ charset: 'utf-8', headers: old.headers, translations }, { foldLength: 0 }));
}

const files = readdirSync(sourceDir, { recursive: true, encoding: 'utf8' }).filter((file) => /(?<!\.d|\.test)\.tsx?$/.test(file));
for (const file of files.sort()) extract(file);
if (problems.length > 0) {
  console.error(problems.join('\n'));
  process.exit(1);
}
if (!process.argv.includes('--dry-run')) {
  update(join(localesDir, 'app.pot'));
  for (const language of readdirSync(localesDir, { withFileTypes: true })) {
    if (language.isDirectory()) update(join(localesDir, language.name, 'app.po'));
  }
}
