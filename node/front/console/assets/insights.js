// Community statistics, which the nodes compute on request.

import { el, many, number, table } from './dom.js';
import { asOperator } from './api.js';
import { chart, plain } from './charts.js';

const charts = {
  'Accounts': { active: 'active', sign_ups: 'new' },
  'Activity': { posts: 'posts', replies: 'replies', likes: 'likes', follows: 'follows' },
};
const kinds = [['day', 'Days'], ['week', 'Weeks'], ['month', 'Months']];
const recount = 2000; // milliseconds

// community returns the parts of the view.
export const community = () => [insights()];

function insights() {
  const all = Object.keys(charts).map((title) => chart(title, [title, plain]));
  const choices = el('div', { class: 'row spans', role: 'group', 'aria-label': 'Group by' }, kinds.map(([by, label]) => el('button', { type: 'button', onclick: () => choose(by) }, label)));
  const note = el('p', { class: 'dim', role: 'status' });
  const grid = el('div', { class: 'charts', hidden: true }, all.map((c) => c.node));
  const tables = el('div', {});
  const node = el('section', { 'aria-label': 'Community', id: 'community' }, el('div', { class: 'row' }, choices, note), grid, tables);
  let timer, turn = 0;
  async function count(by) {
    const mine = ++turn;
    clearTimeout(timer);
    note.textContent = 'Counting…';
    try {
      const figures = await asOperator(`/v1/cluster/insights?by=${by}`);
      if (mine !== turn) return;
      grid.hidden = false;
      draw(all, figures);
      tables.replaceChildren(...lists(figures));
      const missing = figures.coverage.asked - figures.coverage.answered;
      note.textContent = missing ? `Waiting for ${missing} of ${many(figures.coverage.asked, 'partition')}…` : '';
      if (missing) timer = setTimeout(() => count(by), recount);
    } catch (error) {
      if (mine === turn) note.textContent = error.message;
    }
  }
  function choose(by) {
    [...choices.children].forEach((b, i) => { b.ariaPressed = String(kinds[i][0] === by); });
    count(by);
  }
  return {
    node,
    begin: () => choose('day'),
    close() {
      turn++;
      clearTimeout(timer);
      all.forEach((c) => c.close());
    },
  };
}

function draw(all, figures) {
  const at = figures.periods.map((p) => Date.parse(p.start) / 1000);
  Object.entries(charts).forEach(([title, lines], i) => {
    const names = Object.keys(lines);
    const nodes = names.map((name) => ({ node: name, at, figures: { [title]: figures.periods.map((p) => p[name]) } }));
    all[i].set({ nodes }, names.map((name, index) => ({ id: name, label: lines[name], index, isUp: true })));
  });
}

function lists({ retention, tags, languages }) {
  const back = retention.map((n) => [n.week, number(n.sign_ups), n.active.map((a) => number(a)).join(' ')]);
  return [
    el('section', { class: 'card' }, el('h2', {}, 'Retention of new accounts'), table('Retention', ['Week', 'Signed up', 'Active in that week and each week after'], back)),
    tags.length > 0 && el('section', { class: 'card', id: 'busy-tags' }, el('h2', {}, 'Top hashtags'), table('Hashtags', ['Hashtag', 'Accounts', 'Posts'], tags.map((t) => [`#${t.tag}`, number(t.authors), number(t.posts)]))),
    languages.length > 0 && el('section', { class: 'card' }, el('h2', {}, 'Languages'), table('Languages', ['Language', 'Accounts', 'Posts'], languages.map((l) => [l.language, number(l.authors), number(l.posts)]))),
  ].filter(Boolean);
}
