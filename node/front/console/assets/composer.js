// The form that writes posts: audience, draft, and completion of names and hashtags.

import { check, choice, el, field, form, input, say, takeOut } from './dom.js';
import { call, get, meet, newKey, part, post, viewer, whoIs } from './api.js';
import { audiences, nameOf, readersOf } from './posts.js';
import { complete } from './complete.js';
import { tray } from './media.js';

const maxText = 5000;
const width = { direct: 0, followers: 1, public: 2 };

// draft keeps what is being written, with its audience, until it is sent.
function draft(name) {
  const key = `draft ${name}`;
  return {
    get: () => JSON.parse(localStorage.getItem(key) ?? '{}'),
    set: (value) => (value?.text.trim() || value?.media.length ? localStorage.setItem(key, JSON.stringify(value)) : localStorage.removeItem(key)),
  };
}

// composer returns a form that publishes a post, or changes the post edit, and calls done with the
// result. A reply has the audience of the post that it answers, unless the writer chooses another.
export function composer({ id, done, replyTo, quote, edit, start = '', audience = 'public' }) {
  const kept = draft(edit ? `edit ${edit.id}` : replyTo ? `reply ${replyTo.id}` : quote ? `quote ${quote.id}` : start || 'post');
  const { text: begun = edit?.text ?? start, visibility: chosen = replyTo?.visibility ?? audience, media = edit?.media } = kept.get();
  const what = edit ? 'Save' : replyTo ? 'Reply' : 'Post';
  id ??= what.toLowerCase();
  const text = el('textarea', { id: `${id}-text`, name: 'text', dir: 'auto', rows: 3, maxlength: maxText, required: true, placeholder: replyTo ? 'Your reply' : 'What goes round?', value: begun });
  const visibility = el('select', { id: `${id}-visibility`, name: 'visibility', value: chosen }, Object.entries(audiences).map(([v, l]) => el('option', { value: v, selected: v === chosen }, l)));
  const time = el('input', { id: `${id}-time`, name: 'publish_at', type: 'datetime-local', value: kept.get().time ?? '' });
  const later = !edit && el('details', { open: time.value ? true : undefined, ontoggle() { if (!later.open && time.value) { time.value = ''; changed(); } } },
    el('summary', { class: 'dim' }, 'Later'), field('Publish at', time), el('a', { href: '#/jobs/grapevine.posts/waiting' }, 'Your scheduled posts'));
  const { warning = (edit ?? replyTo)?.content_warning, sensitive = edit?.sensitive, answers = '' } = kept.get();
  const cover = el('details', { open: Boolean(warning || sensitive) }, el('summary', { class: 'dim' }, 'Warning'),
    input('What readers see first', 'content_warning', { value: warning, maxlength: 500, required: false }), check('Sensitive', { name: 'sensitive', checked: sensitive }));
  const options = el('textarea', { id: `${id}-options`, name: 'poll.options', class: 'lines', dir: 'auto', value: answers });
  const question = !edit && el('details', { open: Boolean(answers) }, el('summary', { class: 'dim' }, 'Poll'),
    field('Answers, one a line', options), choice('Ends after', 'hours', { 1: 'an hour', 24: 'a day', 72: 'three days', 168: 'a week' }, '24'), check('Several may be chosen', { name: 'multiple' }));
  const note = el('small', { role: 'status' });
  let key = newKey(); // a post that is sent again, because no answer came, is the same post
  // A direct reply to a direct post is for the same people, whomever its text mentions.
  const to = () => (replyTo?.visibility === 'direct' && visibility.value === 'direct' ? readersOf(replyTo) : undefined);
  const readers = () => {
    if (to()) return `Only for ${to().map((user) => nameOf(whoIs(user))).join(', ')}.`;
    return /@\w/.test(text.value) ? 'Everybody whom you mention will see it.' : 'Only you will see it: mention somebody.';
  };
  const notice = () => {
    const left = maxText - text.value.length;
    note.textContent = left < 200 ? `${left} left`
      : visibility.value === 'direct' ? readers()
        : replyTo && width[visibility.value] > width[replyTo.visibility] ? 'More people will see this than the post that you answer.' : '';
  };
  const changed = () => {
    key = newKey();
    kept.set({ text: text.value, visibility: visibility.value, media: attached.all(), time: time.value, warning: f.elements.content_warning.value, sensitive: f.elements.sensitive.checked, answers: options.value });
    text.required = attached.isEmpty();
    notice();
  };
  const attached = tray(id, text, media, changed);
  text.required = attached.isEmpty();
  const f = form({ class: 'composer', 'aria-label': edit ? 'Edit' : replyTo ? 'Reply' : 'New post', oninput: changed }, async () => {
    await attached.ready();
    const [sent, ids] = [text.value, attached.all().map((m) => m.id)];
    const at = time.value && new Date(time.value);
    const { content_warning: warned, sensitive: covered, hours, multiple } = f.elements;
    const covering = { content_warning: warned.value.trim(), sensitive: covered.checked };
    const lines = options.value.split('\n').map((line) => line.trim()).filter(Boolean);
    const poll = question.open && lines.length ? { options: lines, multiple: multiple.checked, ends_at: new Date(Number(at || Date.now()) + hours.value * 36e5) } : undefined;
    const made = edit
      ? await call('PATCH', `/v1/posts/${part(edit.id)}`, { text: text.value || undefined, media: ids, ...covering })
      : await post('/v1/posts', { text: text.value, visibility: visibility.value, to: to(), ...covering, poll, quote: quote?.id, ...(ids.length && { media: ids }), ...(replyTo && { reply_to: replyTo.id }), ...(at && { publish_at: at }) }, key);
    takeOut(text, sent, start);
    time.value = warned.value = options.value = '';
    covered.checked = false;
    attached.drop(ids);
    changed();
    if (text.value === start && attached.isEmpty()) kept.set();
    say(at ? `Will be published at ${at.toLocaleString()}` : made.queue ? 'Will be published when a moderator approves it' : { Save: 'Saved', Reply: 'Answered', Post: 'Posted' }[what]);
    if (made.queue) f.closest('dialog')?.close(); // there is no post to show yet
    else done?.({ ...made, quoted: quote });
  },
  el('div', { class: 'field' }, el('label', { class: 'visually-hidden', for: text.id }, 'Text'), text),
  note, attached.node, el('div', { class: 'extras' }, later, cover, question),
  el('div', { class: 'row' }, !edit && el('label', { class: 'visually-hidden', for: visibility.id }, 'Who sees it'), !edit && visibility, el('span', { class: 'grow' }), el('button', { type: 'submit', class: 'main' }, what)));
  text.addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) f.requestSubmit();
  });
  complete(text);
  if (replyTo?.visibility === 'direct') meet(readersOf(replyTo)).then(notice);
  if (replyTo?.visibility === 'followers') warn(replyTo, note);
  notice();
  return f;
}

// warn tells a writer whose followers do not include the author of the post that is answered.
async function warn(p, note) {
  if (p.author === viewer().id) return;
  const { followed_by: isFollower } = await get(`/v1/users/${part(viewer().id)}/relations/${part(p.author)}`);
  if (!isFollower) note.textContent = `${nameOf(whoIs(p.author))} does not follow you, so will not see this. To reach them, choose “${audiences.direct}” and mention them.`;
}
