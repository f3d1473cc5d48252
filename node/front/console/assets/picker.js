// The emoji picker.

import { el, empty } from './dom.js';
import { emojiImage, offeredEmoji } from './emoji.js';
import { place } from './menus.js';

const popular = `👍thumbs-up 👎thumbs-down 👏clap 🙏thanks-please 👋wave 💪strong 👀eyes ❤heart 🔥fire ✨sparkles 🎉tada 🎂birthday-cake 🎁gift ✅check ❌cross ⭐star
😀grin 😂joy-laugh 🙂smile 😉wink 😊blush 😍love 😘kiss 😎cool 🤔think 😅sweat 😢sad 😭cry 😮wow 😡angry 😴sleep 🥳party 🤗hug 🤷shrug
☀sun 🌈rainbow 🌹rose 🐱cat 🐶dog 🍇grapes 🍕pizza ☕coffee 🍷wine 🍺beer 🎵music 🚀rocket`;

// Ranges of code points, then the names of the first ones. The names of all emoji are too large to ship,
// so a search finds the others by their group.
const groups = {
  Smileys: '😀-😷🙁-🙄🤐-🤗🤠-🤥🤧-🤯🥰-🥶🥺🧐👹-👻👽-💀💩',
  People: '👀-👐🤘-🤟🙅-🙇🙋-🙏✊-✍👦-👸💁-💃🧑-🧟',
  Hearts: '💓-💟💋💌🖤🤍🤎🧡',
  'Animals and nature': `🐀-🐿🦀-🦮🌰-🍄🌈-🌟🌤-🌬 rat mouse ox buffalo cow tiger leopard rabbit cat dragon crocodile whale snail snake horse ram goat sheep monkey
rooster chicken dog pig boar elephant octopus shell bug ant bee ladybug fish fish blowfish turtle chick chick chick bird penguin koala poodle camel camel dolphin`,
  'Food and drink': `🍅-🍿🥐-🥯🌭-🌯🧀-🧋 tomato eggplant grapes melon watermelon orange lemon banana pineapple apple apple pear peach cherries strawberry burger
pizza meat chicken cracker rice rice curry noodles spaghetti bread fries`,
  Activities: '🎀-🎓🎠-🏓⚽⚾🥇-🥏',
  'Travel and places': '🚀-🚧🚲🏔-🏰🌀-🌇🗻-🗿✈',
  Objects: '👑-👢💄-💊💡-📷🔋-🔗🔦-🔮',
  Symbols: '♈-♓♻⚠⚡❓-❗➕-➗🔴-🔽🟠-🟫',
};

const point = (c) => c.codePointAt(0);
const between = (from, to = from) => Array.from({ length: point(to) - point(from) + 1 }, (_, i) => String.fromCodePoint(point(from) + i));
const colored = (c) => (/\p{Emoji_Presentation}/u.test(c) ? c : `${c}\uFE0F`);

// all returns the emoji as [group, text, name, image].
function all() {
  const letters = between('🇦', '🇿'), regions = new Intl.DisplayNames('en', { type: 'region' });
  const country = (flag) => regions.of(String.fromCharCode(...[...flag].map((c) => point(c) - point('🇦') + point('A'))));
  return [
    ...offeredEmoji().map((e) => [e.category ?? 'Custom', `:${e.shortcode}:`, e.shortcode, emojiImage(e, 'lazy')]),
    ...popular.split(/\s/).map(([c, ...name]) => ['Popular', colored(c), name.join('').replace('-', ' ')]),
    ...Object.entries(groups).flatMap(([group, content]) => {
      const [ranges, ...names] = content.split(/\s/);
      return [...ranges.matchAll(/(.)(?:-(.))?/gu)].flatMap(([, from, to]) => between(from, to)).filter((c) => /\p{Emoji}/u.test(c)).map((c, i) => [group, colored(c), names[i]]);
    }),
    ...letters.flatMap((a) => letters.map((b) => a + b)).filter((flag) => /\p{RGI_Emoji_Flag_Sequence}/v.test(flag)).map((flag) => ['Flags', flag, country(flag)]),
  ];
}

// pick opens the picker at a button, and inserts the chosen emoji at the caret of a field. Arrows move,
// Enter chooses, Escape closes.
export function pick(anchor, field) {
  const emoji = all(), list = el('div'), jumps = el('p', { 'aria-hidden': 'true' }); // a keyboard searches for a group instead
  const search = el('input', { type: 'search', 'aria-label': 'Search emoji', placeholder: 'Search', oninput(event) { event.stopPropagation(); draw(); } });
  const box = el('div', { class: 'picker', popover: true, role: 'dialog', 'aria-label': 'Emoji', tabindex: -1, onkeydown: move, ontoggle: ({ newState }) => newState === 'closed' && close() }, search, jumps, list);
  const listening = new AbortController(), follow = () => place(box, anchor.parentElement, true);
  for (const name of ['resize', 'scroll']) addEventListener(name, follow, { signal: listening.signal });

  function close() {
    listening.abort();
    box.remove();
  }
  function insert(text) {
    const { value, selectionStart: from, selectionEnd: to } = field;
    const gap = (c = '') => (text[0] === ':' && /\S/.test(c) ? ' ' : ''); // a shortcode that touches a word stays text
    field.setRangeText(gap(value[from - 1]) + text + gap(value[to] ?? '.'), from, to, 'end');
    field.focus();
    box.hidePopover();
    field.dispatchEvent(new Event('input', { bubbles: true }));
  }
  function draw() {
    const word = search.value.trim().toLowerCase(), found = new Map();
    for (const [group, text, name, image] of emoji) {
      if (!`${name ?? ''} ${group} ${text}`.toLowerCase().includes(word)) continue;
      if (!found.has(group)) found.set(group, el('div', { role: 'group', 'aria-label': group }, el('small', {}, group)));
      found.get(group).append(el('button', { type: 'button', class: 'tool', tabindex: -1, title: name, onclick: () => insert(text) }, image ?? text));
    }
    list.replaceChildren(...(found.size ? found.values() : [empty('No emoji found.')]));
    list.scrollTop = 0;
    jumps.replaceChildren(...[...found].map(([title, group]) => el('span', { class: 'tool', title, onclick() { list.scrollTop = group.offsetTop; } }, group.children[1].firstChild.cloneNode())));
    list.querySelector('button')?.removeAttribute('tabindex'); // Tab stops once
  }
  function move(event) {
    const { key, target } = event, buttons = [...list.querySelectorAll('button')], at = buttons.indexOf(target);
    // nearest returns the button of the next row that is in this column, or else its last.
    const nearest = (rest) => rest.filter((b) => b.offsetTop !== target.offsetTop).filter((b, _, [first]) => b.offsetTop === first.offsetTop)
      .sort((a, b) => Math.abs(a.offsetLeft - target.offsetLeft) - Math.abs(b.offsetLeft - target.offsetLeft))[0];
    const act = {
      Escape() { anchor.focus(); box.hidePopover(); },
      Enter: () => buttons[Math.max(at, 0)]?.click(),
      ArrowDown: () => (at < 0 ? buttons[0] : nearest(buttons.slice(at)))?.focus(),
      ...(at >= 0 && {
        ArrowUp: () => (nearest(buttons.slice(0, at).reverse()) ?? search).focus(),
        ArrowLeft: () => buttons[at - 1]?.focus(),
        ArrowRight: () => buttons[at + 1]?.focus(),
      }),
    }[key];
    event.stopPropagation(); // the page has shortcuts
    if (!act || event.isComposing) return;
    event.preventDefault();
    act();
  }
  box.addEventListener('focusout', ({ relatedTarget }) => { if (relatedTarget && !box.contains(relatedTarget)) box.hidePopover(); });
  anchor.after(box);
  box.showPopover();
  draw();
  follow();
  (matchMedia('(pointer: coarse)').matches ? box : search).focus({ preventScroll: true }); // an on-screen keyboard would cover it
}
