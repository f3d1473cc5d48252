// The form that writes and edits posts and messages.

import { check, choice, dateTime, dialog, el, form, icon, input, many, options, say, takeOut, tool } from './dom.js';
import { call, federation, meet, newKey, part, post, postingDefaults, viewer } from './api.js';
import { complete, recipients } from './complete.js';
import { draft } from './drafts.js';
import { languages } from './languages.js';
import { tray } from './media.js';
import { audiences, gist, lengthOf, namesOf, readersOf } from './text.js';

const maxText = 5000, maxWarning = 500, maxOptions = 10;
export const quotePolicies = { public: 'Anyone', followers: 'Your followers', nobody: 'Only you' };
const order = ['direct', 'followers', 'unlisted', 'public'];
const narrowest = (...all) => order.find((v) => all.includes(v));
const durations = { 5: '5 minutes', 30: '30 minutes', 60: '1 hour', 360: '6 hours', 1440: '1 day', 4320: '3 days', 10080: '7 days' };

// pollFields returns a field for each of a poll's options, and the button that adds one.
function pollFields(answers, changed) {
  const list = el('div'), all = () => [...list.querySelectorAll('input')];
  const change = (texts, at) => { draw(texts); all().at(at).focus(); changed(); };
  const texts = () => all().map((field) => field.value);
  const add = el('button', { type: 'button', onclick: () => change([...texts(), ''], -1) }, 'Add option');
  function draw(now = ['', '']) {
    list.replaceChildren(...now.map((value, i) => el('div', { class: 'row beside' },
      el('div', { class: 'field' }, el('input', { name: `poll.options[${i}]`, value, required: true, dir: 'auto', autocomplete: 'off', 'aria-label': `Option ${i + 1}`, placeholder: `Option ${i + 1}` })),
      now.length > 2 && tool('close', `Remove option ${i + 1}`, () => change(texts().filter((_, j) => j !== i), Math.max(i - 1, 0))))));
    add.hidden = now.length >= maxOptions;
  }
  draw(answers ? answers.split('\n') : undefined);
  return { list, add, texts, draw };
}

// composer returns a form that publishes a post, or changes the post edit, and calls done with the result.
// With to, it writes a direct message, at first to those accounts. With chat, it continues the conversation
// whose newest message chat returns.
export function composer({ id, done, replyTo, quote, edit, to, chat, start = '' }) {
  const saved = draft(edit ? `edit ${edit.id}` : replyTo ? `reply ${replyTo.id}` : quote ? `quote ${quote.id}` : to ? `${id} to ${to}` : start || 'post', id === 'share' ? sessionStorage : localStorage);
  const widest = to ? 'direct' : (edit ?? replyTo ?? quote)?.visibility ?? 'public';
  const answered = replyTo && replyTo.author !== viewer().id ? [replyTo.author] : undefined;
  const addressed = edit?.visibility === 'direct' ? edit : replyTo?.visibility === 'direct' && replyTo;
  const was = {
    text: edit?.text ?? start, visibility: widest, to: to ?? (addressed ? readersOf(addressed) : answered ?? []), media: edit?.media, language: edit?.language ?? '',
    warning: (edit ?? replyTo)?.content_warning, sensitive: edit?.sensitive, answers: edit?.poll?.options.map((o) => o.text).join('\n'),
    minutes: edit?.poll ? '0' : '1440', multiple: edit?.poll?.multiple, hidden: edit?.poll?.hide_totals, ...saved.get(),
  };
  const verb = edit ? 'Save' : to ? 'Send' : replyTo ? 'Reply' : 'Post';
  id ??= verb.toLowerCase();
  let chosen = was.chosen ?? { visibility: Boolean(saved.get().visibility) }; // by name, the controls that no longer follow the account's defaults
  let key = newKey(); // a retry after a lost response must not post twice
  let stored = JSON.stringify(saved.get());
  let loading; // the request for the defaults

  // panel returns fields that apply only while their button is pressed.
  function panel(name, label, isOn, ...fields) {
    const box = el('fieldset', { 'aria-label': label }, fields);
    box.show = (is) => { box.hidden = box.disabled = !is; box.button.ariaPressed = Boolean(is); };
    box.button = tool(name, label, () => { box.show(box.hidden); box.querySelector('input').focus(); changed(); });
    box.show(isOn);
    return box;
  }
  // dropdown returns a select that looks like a tool. Its draw sets the icon and the text.
  function dropdown(name, label, all, value) {
    const select = el('select', { id: `${id}-${name}`, name, 'aria-label': label }, options(all, value)), shown = el('span', { 'aria-hidden': 'true' });
    select.node = el('span', { class: 'tool' }, shown, select);
    select.draw = (sign, text = '') => { shown.replaceChildren(icon(sign), text); select.title = `${label}: ${select.selectedOptions[0].text}`; };
    return select;
  }

  const text = el('textarea', { id: chat ? id : `${id}-text`, name: 'text', dir: 'auto', rows: 1, 'aria-label': to ? 'Message' : 'Post text', placeholder: to ? 'Message' : replyTo ? 'Write your reply' : "What's new?", value: was.text });
  let caret = text; // the field that takes an emoji
  const readers = recipients(`${id}-to`, was.to, changed);
  const visibility = dropdown('visibility', 'Visibility', Object.fromEntries(Object.entries(audiences).filter(([v]) => narrowest(v, widest) === v)), was.visibility);
  const language = dropdown('language', 'Language', languages(was.language, 'Not set'), was.language);
  const quoting = dropdown('quote_policy', 'Who may quote', quotePolicies, was.quoting);
  const attached = tray(id, text, was.media, changed);
  const sensitive = check('Mark as sensitive', { name: 'sensitive', checked: was.sensitive });
  const answers = pollFields(was.answers, changed);
  const warning = panel('warning', 'Content warning', was.warning, input('Content warning', 'content_warning', { value: was.warning, required: false, autocomplete: 'off' }));
  const poll = panel('poll', 'Poll', was.answers, answers.list,
    el('div', { class: 'row' }, answers.add, choice('Duration', 'minutes', { ...(edit?.poll && { 0: 'Unchanged' }), ...durations }, was.minutes)),
    check('Allow multiple choices', { name: 'multiple', checked: was.multiple }), check('Hide the results until it ends', { name: 'hide_totals', checked: was.hidden }),
    edit?.poll && el('small', {}, 'Changing the options or the number of choices discards the votes.'));
  const schedule = panel('clock', 'Schedule', was.time, input('Publish at', 'publish_at', { id: `${id}-time`, type: 'datetime-local', value: was.time }), el('a', { href: '#/scheduled' }, 'Your scheduled posts'));
  const staysLocal = (edit ?? replyTo ?? quote)?.local_only; // the server does not allow otherwise
  let isLocal = staysLocal || was.isLocal;
  const local = tool('home', 'Local only', () => { isLocal = !isLocal; changed(); }, { disabled: staysLocal });
  let wasPicking; // pressing the button of an open picker closes it, before the click
  const emoji = tool('emoji', 'Emoji', async ({ detail: clicks }) => (clicks && wasPicking) || (await import('./picker.js')).pick(emoji, caret.offsetParent ? caret : text),
    { 'aria-haspopup': 'dialog', onpointerdown() { wasPicking = f.querySelector('.picker'); } });
  const note = el('small', { role: 'status' }), count = el('span', { class: 'count', title: 'Characters left' }), send = el('button', { type: 'submit', class: 'main' });

  const entered = ({ elements: e } = f) => ({
    text: text.value, visibility: visibility.value, to: readers.ids(), language: language.value, quoting: quoting.value, isLocal, chosen, media: attached.all(), sensitive: e.sensitive.checked,
    warning: warning.hidden ? '' : e.content_warning.value, time: schedule.hidden ? '' : e.publish_at.value,
    answers: poll.hidden ? '' : answers.texts().join('\n'), minutes: e.minutes.value, multiple: e.multiple.checked, hidden: e.hide_totals.checked,
  });
  const isBegun = (now = entered()) => (now.text.trim() && now.text !== start) || !attached.isEmpty() || now.warning || now.answers || now.time;

  function hint(now) {
    const mentions = /@\w/.test(now.text);
    if (now.visibility === 'direct') return now.to.length && (mentions || !chat) ? `Only for ${namesOf(now.to)}.${mentions ? ' Mentions add no recipients.' : ''}` : '';
    if (edit) return now.visibility === 'followers' ? 'An edit does not change who can see this.' : '';
    if (now.visibility === 'followers' && (answered || mentions)) return `For your followers${answered ? `, ${namesOf(answered)}` : ''} and everyone you mention.`;
    return now.visibility === 'unlisted' ? 'Anyone can see this, but it stays out of public timelines, search and trends.' : '';
  }
  function update() {
    const now = entered(), inWarning = lengthOf(now.warning);
    local.hidden = !federation.get() || edit || now.visibility === 'direct';
    local.ariaPressed = Boolean(isLocal);
    const left = maxText - lengthOf(now.text) - (inWarning > maxWarning ? inWarning : 0); // a long warning shares the limit of the text
    const said = left < 0 ? `${many(-left, 'character')} too many` : `${isLocal && !local.hidden ? 'Local only: this is not sent to other servers. ' : ''}${hint(now)}`;
    if (note.textContent !== said) note.textContent = said; // screen readers would repeat it
    count.textContent = left;
    count.classList.toggle('danger', left < 0);
    text.required = attached.isEmpty() || Boolean(edit?.text); // an edit cannot remove the text
    send.textContent = schedule.hidden ? verb : 'Schedule';
    readers.node.hidden = now.visibility !== 'direct' || edit || chat;
    sensitive.hidden = attached.isEmpty() && !edit?.sensitive;
    quoting.node.hidden = edit || !['public', 'unlisted'].includes(now.visibility);
    quoting.draw('quote', now.quoting === 'public' ? '' : quotePolicies[now.quoting]);
    visibility.draw(now.visibility, audiences[now.visibility]);
    language.draw('language', now.language.toUpperCase());
  }
  function changed(event) {
    if (event?.target.matches('select, [name=sensitive]')) chosen[event.target.name] = true;
    key = newKey();
    saved.set(isBegun() ? entered() : {});
    stored = JSON.stringify(saved.get());
    update();
  }
  // followDefaults applies the account's defaults, but never widens the visibility of what is being written.
  function followDefaults() {
    const defaults = postingDefaults.get();
    if (!edit) {
      if (!chosen.visibility) visibility.value = narrowest(defaults.visibility, widest, isBegun() && visibility.value);
      if (!chosen.language && language.value !== defaults.language) language.replaceChildren(...options(languages(defaults.language, 'Not set'), defaults.language));
      if (!chosen.quote_policy) quoting.value = defaults.quote_policy ?? 'public';
      if (!chosen.sensitive) f.elements.sensitive.checked = defaults.sensitive;
    }
    update();
  }

  // audience returns the members that say who gets a new post. Only a followers-only post takes recipients from its text.
  async function audience() {
    if (chat) return { to: readersOf(chat()), reply_to: chat().id };
    if (visibility.value === 'direct') return { to: await readers.confirmed() };
    return visibility.value === 'followers' && { to: answered, to_mentions: true };
  }
  async function publish() {
    await Promise.all([attached.ready(), loading]);
    const sent = entered(), media = sent.media.map((m) => m.id), at = sent.time ? new Date(sent.time) : undefined;
    const content = {
      text: sent.text || undefined, media, content_warning: sent.warning.trim(), sensitive: sent.sensitive && !sensitive.hidden, language: sent.language,
      poll: sent.answers ? {
        options: sent.answers.split('\n').map((o) => o.trim()), multiple: sent.multiple, hide_totals: sent.hidden || undefined,
        ends_at: sent.minutes === '0' ? edit.poll.ends_at : new Date(Number(at ?? Date.now()) + sent.minutes * 6e4),
      } : undefined,
    };
    const made = edit
      ? await call('PATCH', `/v1/posts/${part(edit.id)}`, { ...content, remove_poll: edit.poll && !sent.answers })
      : await post('/v1/posts', { ...content, visibility: sent.visibility, reply_to: replyTo?.id, quote: quote?.id, quote_policy: chosen.quote_policy && sent.quoting, publish_at: at, local_only: (sent.isLocal && sent.visibility !== 'direct') || undefined, ...await audience() }, key);
    clear(sent, media);
    if (made.queue || !chat) say(at ? `Scheduled for ${dateTime(at)}` : made.queue ? 'Your post will be published when a moderator approves it' : edit ? 'Changes saved' : sent.visibility === 'direct' ? 'Message sent' : replyTo ? 'Reply posted' : 'Posted');
    if (made.queue) f.closest('dialog')?.close(); // there is no post to show yet
    else done?.({ ...made, quoted: quote });
  }
  // clear removes what was sent. What was entered while the request was in flight belongs to the next post.
  function clear(sent, media) {
    const now = entered();
    for (const [name, box] of Object.entries({ warning, time: schedule, answers: poll })) {
      if (now[name] !== sent[name]) continue;
      box.querySelector('input').value = '';
      box.show(false);
    }
    if (poll.hidden) answers.draw();
    attached.drop(media);
    takeOut(text, sent.text, start);
    if (isBegun()) return;
    chosen = {};
    isLocal = staysLocal;
    if (!chat) readers.set([]);
    followDefaults();
  }

  const f = form({
    class: 'composer', 'aria-label': chat ? 'Write a message' : edit ? 'Edit post' : replyTo ? 'Reply' : to ? 'New message' : 'New post', draft: false, oninput: changed,
    onfocusin({ target, relatedTarget }) {
      if (target.matches('textarea, fieldset [dir]:not([type])')) caret = target;
      if (!f.contains(relatedTarget)) loading = postingDefaults.load();
    },
    onkeydown(event) {
      if (event.key !== 'Enter' || event.isComposing) return;
      const sends = event.ctrlKey || event.metaKey || (chat && event.target === text && !event.shiftKey);
      if (sends || event.target.matches('input')) event.preventDefault(); // Enter in a one-line field would publish
      if (sends) f.requestSubmit();
    },
  }, publish, readers.node, warning, el('div', { class: 'field' }, text), attached.node, sensitive, poll, schedule, note,
  el('div', { class: 'toolbar' }, attached.button, !chat && poll.button, warning.button, emoji, !chat && [!edit && schedule.button, language.node, quoting.node, local, !edit && !to && visibility.node],
    el('div', { class: 'row' }, count, send)));
  complete(text);
  meet([...was.to, ...answered ?? []]).then(update);
  loading = postingDefaults.load();
  followDefaults();
  return Object.assign(f, { followDefaults, isStale: () => stored !== JSON.stringify(saved.get()) });
}

// inlineComposer returns a composer for the top of a timeline. Other views, tabs and the dialog share
// its draft, so it is rebuilt when they change it.
export function inlineComposer(given) {
  const box = el('div', { class: 'card wide-only inline' }, composer(given));
  return Object.assign(box, { sync() { if (box.firstChild.isStale()) box.replaceChildren(composer(given)); } });
}

const sync = () => document.querySelector('.card.inline')?.sync();
for (const name of ['shown', 'storage']) addEventListener(name, sync);
for (const name of ['shown', 'defaults']) addEventListener(name, () => document.querySelectorAll('.composer').forEach((f) => f.followDefaults()));

// write opens a composer in a dialog.
export function write(title, given) {
  const about = given.replyTo ?? given.quote;
  const d = dialog(title, about && el('blockquote', { class: 'dim text short', dir: 'auto' }, gist(about)), composer({ ...given, done(p) {
    d.close();
    given.done?.(p);
    if (!given.edit) dispatchEvent(new CustomEvent('posted', { detail: p }));
  } }));
  d.addEventListener('close', sync);
  d.querySelector(given.to?.length === 0 ? '[name=to]' : 'textarea').focus();
}

// writeMessage opens a composer for a direct message, and then its conversation.
export const writeMessage = (...to) => write('New message', { id: 'new', to, done(p) { location.hash = `#/messages/post/${part(p.id)}`; } });
