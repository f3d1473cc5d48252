// Pictures, videos and sounds: how a post shows its own, and the tray where a writer attaches them.

import { dialog, el, say } from './dom.js';
import { call, part, upload } from './api.js';

const most = 4;
// Phones send pictures in a format that is named here, whatever they keep them in.
export const pictureTypes = 'image/jpeg,image/png,image/gif,image/webp';
const isPicture = (m) => m.type.startsWith('image/');

const digits = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz#$%*+,-.:;=?@[]^_{|}~';
const value = (s) => [...s].reduce((n, c) => n * 83 + digits.indexOf(c), 0);
const linear = (v) => (v <= 10 ? v / 255 / 12.92 : ((v / 255 + 0.055) / 1.055) ** 2.4);
const shade = (v) => 255 * (v <= 0.0031308 ? v * 12.92 : 1.055 * v ** (1 / 2.4) - 0.055);

// blur draws a BlurHash, which stands for a picture until that is there.
function blur(hash) {
  const side = 32, canvas = el('canvas', { width: side, height: side, 'aria-hidden': 'true' }), paper = canvas.getContext('2d'), dots = paper.createImageData(side, side);
  const columns = (value(hash[0]) % 9) + 1, greatest = (value(hash[1]) + 1) / 166;
  const waves = hash.slice(6).match(/../g)?.map((s) => [361, 19, 1].map((n) => (Math.floor(value(s) / n) % 19) - 9).map((v) => Math.sign(v) * (v / 9) ** 2 * greatest)) ?? [];
  waves.unshift([65536, 256, 1].map((n) => linear(Math.floor(value(hash.slice(2, 6)) / n) % 256)));
  for (let y = 0; y < side; y++) {
    for (let x = 0; x < side; x++) {
      const sum = [0, 0, 0];
      waves.forEach((wave, i) => {
        const part = Math.cos((Math.PI * x * (i % columns)) / side) * Math.cos((Math.PI * y * Math.floor(i / columns)) / side);
        wave.forEach((v, c) => { sum[c] += v * part; });
      });
      dots.data.set([...sum.map(shade), 255], 4 * (x + y * side));
    }
  }
  paper.putImageData(dots, 0, 0);
  return canvas;
}

function enlarge(event) {
  if (event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  const { href, firstChild } = event.currentTarget, { alt } = firstChild;
  dialog('Picture', el('img', { class: 'whole', src: href, alt }), alt && el('p', { dir: 'auto' }, alt)).classList.add('wide');
}

const picture = (m) => el('a', { class: 'picture', href: m.url, target: '_blank', onclick: enlarge },
  el('img', { src: m.preview_url, alt: m.description, title: m.description || false, width: m.width, height: m.height, loading: 'lazy' }),
  m.blurhash && m.type === 'image/jpeg' && blur(m.blurhash)); // others may be transparent

// A video has its place on the page before it loads.
const player = (m) => el(m.type.startsWith('video/') ? 'video' : 'audio', {
  src: m.url, controls: true, poster: m.preview_url ?? false, width: m.width ?? false, height: m.height ?? false,
  preload: 'metadata', 'aria-label': m.description || false, title: m.description || false,
});

// gallery shows the media of a post.
export const gallery = (all) => all?.length > 0 && el('div', { class: `media of${all.length}` }, all.map((m) => (isPicture(m) ? picture(m) : player(m))));

// tray returns an element in which media are attached to what is written in box, beginning with
// some that are there already. It calls changed when there are others.
export function tray(id, box, begun, changed) {
  const items = new Map(); // by the element of each
  const list = el('ul', { class: 'plain' });
  const input = el('input', { id: `${id}-files`, type: 'file', accept: `${pictureTypes},image/avif,.heic,video/*,audio/*`, multiple: true, class: 'visually-hidden', onchange() { take(input.files); input.value = ''; } });
  const node = el('div', { class: 'tray' }, list, el('label', { for: input.id, class: 'button' }, 'Add pictures'), input);

  function show(item, m) {
    item.media = m;
    const description = el('input', { type: 'text', 'aria-label': 'Description', placeholder: 'Describe it for those who cannot see it', maxlength: 1500, dir: 'auto', value: m.description, onchange() {
      item.ready = call('PATCH', `/v1/media/${part(m.id)}`, { description: description.value }).then((now) => { item.media = now; changed(); });
      item.ready.catch((error) => say(error.message, true));
    } });
    item.row.replaceChildren(m.preview_url ? el('img', { src: m.preview_url, alt: '' }) : el('span', { class: 'dim' }, m.type), description, remover(item));
  }
  const remover = (item) => el('button', { type: 'button', class: 'quiet', 'aria-label': 'Remove', onclick() {
    item.row.remove();
    items.delete(item.row);
    changed();
  } }, '✕');
  function add() {
    const item = { row: el('li', { class: 'row' }) };
    items.set(item.row, item);
    list.append(item.row);
    return item;
  }
  function take(files) {
    for (const file of files) {
      if (items.size === most) return void say(`A post has at most ${most} pictures`, true);
      const item = add(), progress = el('progress', { max: 1, value: 0, 'aria-label': file.name });
      item.row.append(progress, el('span', { class: 'grow dim', dir: 'auto' }, file.name), remover(item));
      changed();
      item.ready = upload('/v1/media', file, (done) => { progress.value = done; }).then((m) => { show(item, m); changed(); });
      item.ready.catch((error) => {
        item.row.remove();
        items.delete(item.row);
        say(`${file.name}: ${error.text ?? error.message}`, true);
      });
    }
  }
  const given = (event, data) => {
    if (!data?.files.length) return;
    event.preventDefault();
    take(data.files);
  };
  box.addEventListener('paste', (event) => given(event, event.clipboardData));
  box.addEventListener('dragover', (event) => { if (event.dataTransfer.types.includes('Files')) event.preventDefault(); });
  box.addEventListener('drop', (event) => given(event, event.dataTransfer));
  begun?.forEach((m) => show(add(), m));
  return {
    node,
    drop: (ids) => items.forEach(({ media }, row) => { if (ids.includes(media?.id) && items.delete(row)) row.remove(); }),
    all: () => [...items.values()].map((item) => item.media).filter(Boolean),
    isEmpty: () => items.size === 0,
    // ready waits for uploads, and fails if one does.
    ready: () => Promise.all([...items.values()].map((item) => item.ready)),
  };
}
