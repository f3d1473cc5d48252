// The form that writes and edits posts.

import { area, check, choice, dateTime, dialog, el, field, form, input, many, say, takeOut } from './dom.js';
import { call, meet, newKey, part, post, postingDefaults, viewer, whoIs } from './api.js';
import { complete } from './complete.js';
import { draft } from './drafts.js';
import { languages } from './languages.js';
import { tray } from './media.js';
import { audiences, gist, readersOf } from './text.js';
import { nameOf } from './users.js';

const maxText = 5000;
// lengthOf counts much as the server does: characters as readers see them, and a link as at most 23.
const lengthOf = (text) => {
  const counted = text.replace(/https?:\/\/\S+/gi, (link) => link.slice(0, 23)).replace(/(@\w+)@[\w.-]*\w/g, '$1');
  return [...(Intl.Segmenter ? new Intl.Segmenter().segment(counted) : counted)].length;
};
export const quotePolicies = { public: 'Anyone', followers: 'Your followers', nobody: 'Only you' };
const order = ['direct', 'followers', 'unlisted', 'public'];
const narrower = (a, b = a) => order.find((v) => v === a || v === b);
const durations = { 1: '1 hour', 6: '6 hours', 24: '1 day', 72: '3 days', 168: '7 days' };

const select = (id, name, label, options, chosen) => el('select', { id: `${id}-${name}`, name, 'aria-label': label, title: label },
  Object.entries(options).map(([value, text]) => el('option', { value, selected: value === chosen }, text)));
const option = (label, isOpen, ...fields) => el('details', { open: Boolean(isOpen) }, el('summary', { class: 'dim' }, label), fields);

// composer returns a form that publishes a post, or changes the post edit, and calls done with the
// result. A reply starts with its parent's content warning, and with no wider visibility than its parent's.
function composer({ id, done, replyTo, quote, edit, start = '', audience }) {
  const saved = draft(edit ? `edit ${edit.id}` : replyTo ? `reply ${replyTo.id}` : quote ? `quote ${quote.id}` : start || 'post', localStorage);
  const defaults = postingDefaults.get();
  const was = {
    text: edit?.text ?? start, visibility: audience ?? narrower(defaults.visibility, (replyTo ?? quote)?.visibility), media: edit?.media, time: '', answers: '', hours: '24',
    warning: (edit ?? replyTo)?.content_warning, sensitive: edit?.sensitive, language: (edit ?? defaults).language ?? '', ...saved.get(),
  };
  const verb = edit ? 'Save' : replyTo ? 'Reply' : 'Post';
  id ??= verb.toLowerCase();
  const text = el('textarea', { id: `${id}-text`, name: 'text', dir: 'auto', rows: 3, 'aria-label': 'Post text', placeholder: replyTo ? 'Write your reply' : "What's new?", value: was.text });
  const visibility = select(id, 'visibility', 'Visibility', audiences, was.visibility);
  const language = select(id, 'language', 'Language', languages(was.language, 'Language'), was.language);
  const time = el('input', { id: `${id}-time`, name: 'publish_at', type: 'datetime-local', value: was.time });
  const note = el('small', { role: 'status' }), send = el('button', { type: 'submit', class: 'main' }, verb);
  const attached = tray(id, text, was.media, changed);
  let wasEmpty = attached.isEmpty();
  let key = newKey(); // a retry after a lost response must not post twice
  let stored = JSON.stringify(saved.get());

  // A direct reply to a direct message goes to the same people, whomever it mentions.
  const continues = () => replyTo?.visibility === 'direct' && visibility.value === 'direct';
  // A followers-only post also goes to those whom it mentions, and to the author of its parent.
  const answered = replyTo && replyTo.author !== viewer().id ? [replyTo.author] : undefined;
  const recipients = () => (continues() ? { to: readersOf(replyTo) } : visibility.value === 'followers' ? { to: answered, to_mentions: true } : {});
  function hint() {
    const left = maxText - lengthOf(text.value);
    if (left < 0) return `${many(-left, 'character')} too many`;
    if (left < 200) return `${left} characters left`;
    if (edit) return ['followers', 'direct'].includes(edit.visibility) ? 'An edit does not change who can see this.' : '';
    if (continues()) return `Only for ${readersOf(replyTo).map((user) => nameOf(whoIs(user))).join(', ')}.`;
    const mentions = /@\w/.test(text.value);
    if (visibility.value === 'direct') return mentions ? 'Everyone you mention will see this.' : 'Mention someone, or only you will see this.';
    if (replyTo && narrower(visibility.value, replyTo.visibility) !== visibility.value) return 'More people will see this than the post you are replying to.';
    if (visibility.value === 'followers' && answered) return `For your followers, ${nameOf(whoIs(replyTo.author))} and everyone you mention.`;
    if (visibility.value === 'followers' && mentions) return 'For your followers and everyone you mention.';
    return visibility.value === 'unlisted' ? 'Anyone can see this, but it stays out of public timelines, search and trends.' : '';
  }
  const entered = ({ elements: e } = f) => ({
    text: text.value, visibility: visibility.value, language: language.value, media: attached.all(), time: time.value, warning: e.content_warning.value, sensitive: e.sensitive.checked,
    answers: e['poll.options']?.value ?? '', hours: e.hours?.value, multiple: e.multiple?.checked, hidden: e.hide_totals?.checked, quoting: e.quote_policy?.value,
  });
  function update() {
    text.required = attached.isEmpty();
    note.textContent = hint();
    send.textContent = time.value ? 'Schedule' : verb;
    // A collapsed option still applies, so it is marked.
    for (const d of f.querySelectorAll('.extras details')) d.classList.toggle('set', [...d.querySelectorAll('input, textarea')].some((c) => (c.type === 'checkbox' ? c.checked && c.name === 'sensitive' : c.value)));
  }
  function changed() {
    if (defaults.sensitive && wasEmpty && !attached.isEmpty()) f.elements.sensitive.checked = true; // the default is about media
    wasEmpty = attached.isEmpty();
    const now = entered();
    key = newKey();
    saved.set((now.text.trim() && now.text !== start) || now.media.length || now.warning || now.answers || now.time ? now : {});
    stored = JSON.stringify(saved.get());
    update();
  }

  async function publish() {
    await attached.ready();
    const sent = entered(), media = sent.media.map((m) => m.id), at = sent.time && new Date(sent.time);
    const options = sent.answers.split('\n').map((line) => line.trim()).filter(Boolean);
    const content = { content_warning: sent.warning.trim(), sensitive: sent.sensitive, language: sent.language };
    const made = edit
      ? await call('PATCH', `/v1/posts/${part(edit.id)}`, { ...content, text: sent.text || undefined, media })
      : await post('/v1/posts', {
        ...content, text: sent.text, visibility: sent.visibility, ...recipients(), quote: quote?.id, quote_policy: sent.quoting || undefined, reply_to: replyTo?.id, media: media.length ? media : undefined, publish_at: at || undefined,
        poll: options.length ? { options, multiple: sent.multiple, hide_totals: sent.hidden || undefined, ends_at: new Date(Number(at || Date.now()) + sent.hours * 36e5) } : undefined,
      }, key);
    // What was typed while the request was in flight belongs to the next post.
    for (const [control, value] of [[time, sent.time], [f.elements.content_warning, sent.warning], [f.elements['poll.options'], sent.answers]]) if (control?.value === value) control.value = '';
    f.elements.sensitive.checked = false;
    attached.drop(media);
    takeOut(text, sent.text, start);
    say(at ? `Scheduled for ${dateTime(at)}` : made.queue ? 'Your post will be published when a moderator approves it' : { Save: 'Changes saved', Reply: 'Reply posted', Post: 'Posted' }[verb]);
    if (made.queue) f.closest('dialog')?.close(); // there is no post to show yet
    else done?.({ ...made, quoted: quote });
  }

  const f = form({ class: 'composer', 'aria-label': edit ? 'Edit post' : replyTo ? 'Reply' : 'New post', draft: false, oninput: changed }, publish,
    el('div', { class: 'field' }, text), note, attached.node,
    el('div', { class: 'extras' },
      !edit && option('Schedule', was.time, field('Publish at', time), el('a', { href: '#/scheduled' }, 'Your scheduled posts')),
      option('Content warning', was.warning || was.sensitive, input('Warning text', 'content_warning', { value: was.warning, required: false }), check('Mark as sensitive', { name: 'sensitive', checked: was.sensitive })),
      !edit && option('Poll', was.answers, area('Options, one per line', 'poll.options', { id: `${id}-options`, class: 'lines', value: was.answers }),
        choice('Poll duration', 'hours', durations, was.hours), check('Allow multiple choices', { name: 'multiple', checked: was.multiple }),
        check('Hide the results until it ends', { name: 'hide_totals', checked: was.hidden })),
      !edit && option('Quotes', was.quoting, choice('Who may quote this', 'quote_policy', { '': 'Your default', ...quotePolicies }, was.quoting ?? ''))),
    el('div', { class: 'row' }, !edit && visibility, language, el('span', { class: 'grow' }), send));
  text.addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) f.requestSubmit();
  });
  complete(text);
  if (replyTo?.visibility === 'direct') meet(readersOf(replyTo)).then(update);
  update();
  const hasOldDefaults = () => Object.entries(postingDefaults.get()).some(([name, value]) => value !== defaults[name]);
  return Object.assign(f, { isStale: () => stored !== JSON.stringify(saved.get()) || (stored === '{}' && attached.isEmpty() && hasOldDefaults()) });
}

// inlineComposer returns a composer for the top of a timeline. Other views, tabs and the dialog share
// its draft, so it is rebuilt when they change it.
export function inlineComposer(options) {
  const box = el('div', { class: 'card wide-only inline' }, composer(options));
  return Object.assign(box, { sync() { if (box.firstChild.isStale()) box.replaceChildren(composer(options)); } });
}

const sync = () => document.querySelector('.card.inline')?.sync();
for (const name of ['shown', 'storage', 'defaults']) addEventListener(name, sync);

// write opens a composer in a dialog.
export function write(title, options) {
  const about = options.replyTo ?? options.quote;
  const d = dialog(title, about && el('blockquote', { class: 'dim text short', dir: 'auto' }, gist(about)), composer({ ...options, done(p) {
    d.close();
    options.done?.(p);
    if (!options.edit) dispatchEvent(new CustomEvent('posted', { detail: p }));
  } }));
  d.addEventListener('close', sync);
  d.querySelector('textarea').focus();
}
