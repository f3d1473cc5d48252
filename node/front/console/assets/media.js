// Images, video and audio: galleries, the lightbox, and the composer's attachments.

import { button, dialog, el, field, icon, say, tool } from './dom.js';
import { call, get, part, upload } from './api.js';
import { mediaKind } from './text.js';

const most = 4;
// Phones convert photos to one of these formats when uploading.
const pictureTypes = 'image/jpeg,image/png,image/gif,image/webp';
const isPicture = (m) => m.type.startsWith('image/');

const digits = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz#$%*+,-.:;=?@[]^_{|}~';
const value = (s) => [...s].reduce((n, c) => n * 83 + digits.indexOf(c), 0);
const linear = (v) => (v <= 10 ? v / 255 / 12.92 : ((v / 255 + 0.055) / 1.055) ** 2.4);
const shade = (v) => 255 * (v <= 0.0031308 ? v * 12.92 : 1.055 * v ** (1 / 2.4) - 0.055);

// blur draws a BlurHash, the placeholder for an image that is loading.
function blur(hash) {
  const side = 32, canvas = el('canvas', { width: side, height: side, 'aria-hidden': 'true' }), paper = canvas.getContext('2d'), dots = paper.createImageData(side, side);
  const columns = (value(hash[0]) % 9) + 1, greatest = (value(hash[1]) + 1) / 166;
  const waves = hash.slice(6, 166).match(/../g)?.map((s) => [361, 19, 1].map((n) => (Math.floor(value(s) / n) % 19) - 9).map((v) => Math.sign(v) * (v / 9) ** 2 * greatest)) ?? [];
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

const swipe = 50; // pixels

// lightbox shows images in the whole window, starting at an index. Buttons, arrow keys and swipes move between them.
export function lightbox(all, at = 0) {
  const image = el('img', { class: 'whole' }), caption = el('p', { dir: 'auto' }), original = el('a', { target: '_blank' }, 'Open original');
  const arrow = (label, by) => all.length > 1 && el('button', { type: 'button', class: by < 0 ? 'previous' : 'next', 'aria-label': label, onclick: () => go(by) }, icon('back'));
  const stage = el('div', { class: 'stage' }, image, arrow('Previous image', -1), arrow('Next image', 1));
  const d = dialog('Image', stage, el('div', { class: 'caption' }, caption, original));
  function go(by) {
    at = (at + by + all.length) % all.length;
    image.src = original.href = all[at].url;
    image.alt = caption.textContent = all[at].description ?? '';
    if (all.length > 1) d.querySelector('h2').textContent = `Image ${at + 1} of ${all.length}`;
  }
  let from;
  stage.addEventListener('touchstart', ({ touches }) => { from = touches.length === 1 && visualViewport.scale <= 1 ? touches[0].clientX : NaN; }, { passive: true });
  stage.addEventListener('touchend', ({ changedTouches: [{ clientX }] }) => { if (Math.abs(from - clientX) > swipe) go(Math.sign(from - clientX)); });
  d.addEventListener('keydown', ({ key }) => go({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? 0));
  d.className = 'lightbox';
  go(0);
  return d;
}

// enlarge reads the images from the page, because morph keeps the old listeners when a post is edited.
function enlarge(event) {
  if (event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  const links = [...event.currentTarget.parentElement.querySelectorAll('.picture')];
  lightbox(links.map((a) => ({ url: a.href, description: a.firstChild.alt })), links.indexOf(event.currentTarget));
}

// place returns a focal point as the distances from the left and the top.
const place = ({ x, y }) => [`${50 + 50 * x}%`, `${50 - 50 * y}%`];

// focused returns the attributes that keep an image's focal point in view. The security policy allows no style attribute.
const focused = (m) => m.focus && { 'data-focus': place(m.focus).join(' '), onload: ({ target }) => { target.style.objectPosition = target.dataset.focus; } };

// chooseFocus lets the reader move the focal point of an image, by a click or with sliders, and calls moved with each new one.
function chooseFocus(m, moved) {
  const slider = (axis) => el('input', { id: `focus-${axis}`, type: 'range', min: -1, max: 1, step: 0.01, value: m.focus?.[axis] ?? 0, oninput: () => moved(draw()) });
  const x = slider('x'), y = slider('y'), ring = el('span');
  function draw() {
    const focus = { x: x.valueAsNumber, y: y.valueAsNumber };
    [ring.style.left, ring.style.top] = place(focus);
    return focus;
  }
  const image = el('img', { src: m.preview_url, alt: m.description ?? '', onclick({ offsetX, offsetY }) {
    x.value = (2 * offsetX) / image.width - 1;
    y.value = 1 - (2 * offsetY) / image.height;
    moved(draw());
  } });
  const d = dialog('Focal point', el('p', { class: 'dim' }, 'Choose the part that stays in view when the image is cropped.'), el('div', { class: 'focal' }, image, ring),
    field('Left to right', x), field('Bottom to top', y), button('Done', () => d.close(), { class: 'main' }));
  draw();
}

const picture = (m) => el('a', { class: 'picture', href: m.url, target: '_blank', 'aria-label': m.description ? undefined : 'Image', onclick: enlarge },
  el('img', { src: m.preview_url, alt: m.description ?? '', title: m.description || false, width: m.width, height: m.height, loading: 'lazy', ...focused(m) }),
  m.blurhash && m.type === 'image/jpeg' && blur(m.blurhash)); // other formats may be transparent

// Width and height reserve a video's space before it loads. Only a video element shows the thumbnail of audio.
// Preloading a remote file would make the server download all of it.
const player = (m) => el(m.type.startsWith('video/') || m.thumbnail ? 'video' : 'audio', {
  src: m.url, controls: true, poster: m.preview_url ?? false, width: m.width ?? false, height: m.height ?? false,
  preload: m.remote_url ? 'none' : 'metadata', 'aria-label': m.description || false, title: m.description || false,
});

// elsewhere links to a remote file on its own server.
const elsewhere = (m) => el('a', { class: 'elsewhere', href: m.remote_url, target: '_blank', rel: 'noopener noreferrer nofollow', title: m.description || false },
  `This file cannot be shown here. Open it on ${new URL(m.remote_url).host}`);

// fileOf returns the element of a file. A remote one that fails to load gives way to its link.
function fileOf(m) {
  if (m.unavailable) return elsewhere(m);
  const node = isPicture(m) ? picture(m) : player(m);
  if (m.remote_url) node.addEventListener('error', () => node.replaceWith(elsewhere(m)), true);
  return node;
}

// gallery shows the media of a post.
export const gallery = (all) => all?.length > 0 && el('div', { class: `media of${all.length}` }, all.map(fileOf));

// thumbnails shows small previews, for use inside a link.
export const thumbnails = (all) => all?.length > 0 && el('span', { class: `thumbnails of${all.length}` },
  all.map((m) => (m.preview_url ? el('img', { src: m.preview_url, alt: m.description || mediaKind(m), loading: 'lazy', ...focused(m) }) : el('span', { class: 'pill' }, mediaKind(m)))));

// tray returns the attachments of the text area box, starting with begun. It calls changed after each change.
export function tray(id, box, begun, changed) {
  const items = new Map(); // by the element of each
  const list = el('ul', { class: 'plain' });
  const input = el('input', { id: `${id}-files`, type: 'file', accept: `${pictureTypes},image/avif,.heic,video/*,audio/*`, multiple: true, hidden: true, 'aria-label': 'Files', onchange() { take(input.files); input.value = ''; } });
  const node = el('div', { class: 'tray' }, list, input);

  function show(item, m) {
    item.media = m;
    const edit = (change) => { item.media = { ...item.media, ...change, isEdited: true }; };
    const description = el('input', { type: 'text', 'aria-label': 'Alt text', placeholder: 'Alt text', title: 'Describe this for people who cannot see or hear it', maxlength: 1500, dir: 'auto', value: m.description, oninput: () => edit({ description: description.value }) });
    const preview = m.preview_url ? el('img', { src: m.preview_url, alt: '', onerror: () => renew(item) }) : el('span', { class: 'dim' }, mediaKind(m));
    const aim = () => chooseFocus(item.media, (focus) => { edit({ focus }); changed(); });
    item.row.replaceChildren(isPicture(m) ? button(preview, aim, { class: 'quiet aim', title: 'Set focal point', 'aria-label': 'Set focal point' }) : preview, description, remover(item));
  }
  // In a members-only community, the URLs in an old draft have expired.
  async function renew(item) {
    const { url, preview_url: fresh } = await get(`/v1/media/${part(item.media.id)}`).catch(() => item.media);
    if (fresh !== item.media.preview_url) show(item, { ...item.media, url, preview_url: fresh });
  }
  const remover = (item) => tool('close', 'Remove attachment', () => {
    item.row.remove();
    items.delete(item.row);
    changed();
    box.focus();
  });
  function add() {
    const item = { row: el('li', { class: 'row' }) };
    items.set(item.row, item);
    list.append(item.row);
    return item;
  }
  function take(files) {
    for (const file of files) {
      if (items.size === most) return void say(`You can attach up to ${most} images, or one video or audio file`, true);
      const item = add(), progress = el('progress', { max: 1, value: 0, 'aria-label': file.name });
      item.row.append(progress, el('span', { class: 'grow dim', dir: 'auto' }, file.name), remover(item));
      changed();
      item.ready = upload('/v1/media', file, (done) => { progress.value = done; }).then((m) => { show(item, m); changed(); });
      item.ready.catch((error) => {
        item.row.remove();
        items.delete(item.row);
        changed();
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
    button: tool('media', 'Add images, video or audio', () => input.click()),
    drop: (ids) => items.forEach(({ media }, row) => { if (ids.includes(media?.id) && items.delete(row)) row.remove(); }),
    all: () => [...items.values()].map((item) => item.media).filter(Boolean),
    isEmpty: () => items.size === 0,
    // ready finishes the uploads and saves their alt texts and focal points.
    ready: () => Promise.all([...items.values()].map(async (item) => {
      await item.ready;
      if (item.media.isEdited) await call('PATCH', `/v1/media/${part(item.media.id)}`, { description: item.media.description, focus: item.media.focus });
    })),
  };
}

// imageField shows an image, with buttons that replace or remove it at path right away. current returns its
// URL, or true if there is one that cannot be shown. changed is awaited before the field is redrawn.
export function imageField(label, name, path, current, changed) {
  const shown = el('span', { class: `sample ${name}` });
  const finish = async (what) => { await changed(); redraw(); say(`${label} ${what}`); };
  const file = el('input', { id: `${name}-file`, type: 'file', accept: pictureTypes, class: 'visually-hidden', 'aria-label': `Upload ${label.toLowerCase()}`, onchange() {
    if (file.files[0]) upload(path, file.files[0], null, 'PUT').then(() => finish('updated')).catch((error) => say(error.message, true)).finally(() => { file.value = ''; });
  } });
  const remove = button('Remove', async () => { await call('DELETE', path); await finish('removed'); }, { class: 'quiet', 'aria-label': `Remove ${label.toLowerCase()}` });
  function redraw() {
    const src = current();
    shown.replaceChildren(src && src !== true ? el('img', { src, alt: `Current ${label.toLowerCase()}` }) : '');
    remove.hidden = !src;
  }
  redraw();
  return Object.assign(el('div', { class: 'field image' }, el('span', { class: 'label' }, label), el('div', { class: 'row' }, shown, el('label', { for: file.id, class: 'button' }, 'Upload…'), file, remove)), { redraw });
}
