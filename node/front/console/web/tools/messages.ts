// Writes the template of the app's catalogue from the calls of t, tc and plural, and brings the
// translations in line with it. It fails on text that readers would see untranslated.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type GetTextTranslation, po } from 'gettext-parser';
import ts from 'typescript';
import { localesDir } from './catalogs';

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

function isText(node: ts.Node | undefined): boolean {
  if (!node) return false;
  if (ts.isJsxExpression(node) || ts.isParenthesizedExpression(node)) return isText(node.expression);
  if (ts.isConditionalExpression(node)) return isText(node.whenTrue) || isText(node.whenFalse);
  if (ts.isBinaryExpression(node)) return /^(&&|\|\||\?\?|\+)$/.test(node.operatorToken.getText()) && isText(node.right);
  if (ts.isTemplateExpression(node)) return [node.head, ...node.templateSpans.map((s) => s.literal)].some((s) => /\p{L}{2}/u.test(s.text));
  return (ts.isStringLiteralLike(node) || ts.isJsxText(node)) && /\p{L}{2}/u.test(node.text);
}

/** Reports whether a node puts text of its own before readers. Code, keys and elements with translate={false} are exempt. */
function isUntranslated(node: ts.Node): boolean {
  const isExempt = (tag: ts.Node) => /^<(code|kbd)\b|translate=\{false\}/.test(tag.getText());
  if (ts.isJsxElement(node)) return !isExempt(node.openingElement) && node.children.some(isText);
  if (ts.isJsxFragment(node)) return node.children.some(isText);
  if (ts.isJsxAttribute(node)) return shown.test(node.name.getText()) && isText(node.initializer) && !isExempt(node.parent);
  if (ts.isPropertyAssignment(node)) return shown.test(node.name.getText()) && isText(node.initializer);
  return ts.isCallExpression(node) && shown.test(node.expression.getText()) && isText(node.arguments[0]);
}

function extract(file: string) {
  const source = ts.createSourceFile(file, readFileSync(join(sourceDir, file), 'utf8'), ts.ScriptTarget.Latest, true);
  const complain = (node: ts.Node, why: string) =>
    problems.push(`src/${file}:${source.getLineAndCharacterOfPosition(node.getStart()).line + 1}: ${why}`);
  const visit = (node: ts.Node) => {
    if (isUntranslated(node)) complain(node, 'this text is not translated; pass it to t');
    const members = ts.isCallExpression(node) && calls[node.expression.getText()];
    if (Array.isArray(members) && ts.isCallExpression(node)) {
      if (!ts.findAncestor(node, ts.isFunctionLike)) complain(node, 'the catalogue is not loaded yet; translate inside a function');
      const entry: GetTextTranslation = { msgid: '', msgstr: [''] };
      members.forEach((member, i) => {
        const argument = node.arguments[i];
        if (member && argument && ts.isStringLiteralLike(argument)) Object.assign(entry, { [member]: argument.text });
        else if (member) complain(node, 'a message must be a string literal; use {placeholders}');
      });
      const key = `${entry.msgctxt ?? ''}\x04${entry.msgid}`;
      const known = found.get(key) ?? { entry, files: new Set() };
      if (known.entry.msgid_plural !== entry.msgid_plural) complain(node, 'this message has another plural form elsewhere');
      found.set(key, known);
      known.files.add(`src/${file}`);
    }
    node.forEachChild(visit);
  };
  visit(source);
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
