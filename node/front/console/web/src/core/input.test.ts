import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { directionOf, meaningOf, shortcutOf, toASCII } from './input.ts';

test('mentions, links and shortcodes do not decide the direction', () => {
  for (const text of ['@ada مرحبا', '@ada@far.example @bob שלום', 'https://far.example :tea: سلام']) equal(directionOf(text, false), 'rtl');
  equal(directionOf('@ada ', true), 'rtl');
  equal(directionOf('@ada hello', true), 'auto');
  equal(directionOf('مرحبا\nhello', false), 'auto');
});

test('shortcuts follow the letter on Latin keyboards, and the place on others', () => {
  equal(shortcutOf({ key: 'j', code: 'KeyC' }), 'j');
  equal(shortcutOf({ key: 'ç', code: 'Period' }), 'ç');
  for (const key of ['о', 'ت', 'ξ', 'ㅓ']) equal(shortcutOf({ key, code: 'KeyJ' }), 'j');
  equal(shortcutOf({ key: '؟', code: 'Slash' }), '?');
});

test('digits and full-width letters become ASCII', () => equal(toASCII('＠ａｄａ ０９ ٠٩ ۰۹ ०९ 09'), '@ada 09 09 09 09 09'));

test('pasted text is dropped only if it names the files', () => {
  equal(meaningOf('Minutes', ['text/html'], ['image.png']), 'text');
  equal(meaningOf('Minutes', [], ['image.png']), 'both');
  for (const text of ['', 'https://far.example/a', '/photos/a b.png\r\nc.png'])
    equal(meaningOf(text, ['text/html'], ['a b.png', 'c.png']), 'files');
});
