// The pieces that views are made of.

import { queryString } from './api.js';
import { h } from './dom.js';
import { counted, shorten, visible } from './format.js';

const tones = {
  good: ['completed', 'succeeded', 'closed', 'active', 'started', 'triggered', 'fired', 'awake', 'up', 'granted'],
  busy: ['leader', 'running', 'waiting', 'due', 'pending', 'moving', 'creating', 'restoring'],
  warn: [
    'candidate', 'recovering', 'lagging', 'compensating', 'retry', 'refused', 'halfopen', 'isolated', 'canceled', 'paused', 'missed',
    'suspended', 'retrying', 'leaving', 'draining', 'skipped', 'timedout',
  ],
  bad: ['unreachable', 'stuck', 'failed', 'open', 'failing', 'parked', 'down', 'unavailable'],
};

export const toneOf = word => Object.keys(tones).find(tone => tones[tone].includes(word)) ?? 'plain';

export const badge = (word, tone = toneOf(word)) => h('span', { class: `badge ${tone}` }, word);

export const address = (view, values) => `#/${view}${queryString(values)}`;

export const link = (content, view, values) => h('a', { href: address(view, values) }, content);

export const code = text => h('code', {}, visible(text));

export const block = text => h('pre', { tabindex: 0 }, visible(text));

export const json = value => block(JSON.stringify(value, null, 2));

/** The beginning of a long text, which opens to all of it. */
export const folded = text => text.length > 160 ? h('details', {}, h('summary', {}, code(shorten(text))), block(text)) : code(text);

const attemptsShown = 100;

/** One line that opens to the latest of a step's earlier attempts. */
export const earlierAttempts = (attempts, show) => attempts.length > 0 && h('details', { 'data-key': 'earlier' },
  h('summary', {}, h('small', {}, counted(attempts.length, 'earlier attempt'))),
  attempts.length > attemptsShown && h('small', {}, `The last ${attemptsShown} are shown.`),
  attempts.slice(-attemptsShown).map(show));

export const heading = (title, ...beside) => h('div', { class: 'heading' }, h('h1', {}, title), beside);

export const section = (title, ...content) => h('section', { 'aria-label': title, 'data-key': title }, h('h2', {}, title), content);

export const empty = text => h('p', { class: 'card empty' }, text);

export const facts = values => h('dl', {}, Object.entries(values).filter(([, value]) => value !== undefined)
  .map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))));

/** A bar that is filled between two fractions of its width. */
export const bar = (from, to, tone) => h('svg', { 'class': `bar ${tone}`, 'aria-hidden': true },
  h('rect', { x: `${from * 100}%`, width: `${Math.max(0, to - from) * 100}%`, height: '100%', rx: 3 }));

/** Each column is [title, cell of a row, class]. */
export function table(columns, rows, keyOf, ifEmpty) {
  return rows.length === 0 ? empty(ifEmpty) : h('div', { class: 'card scrolls', tabindex: 0 }, h('table', {},
    h('thead', {}, h('tr', {}, columns.map(([title, , kind]) => h('th', { scope: 'col', class: kind }, title)))),
    h('tbody', {}, rows.map(row => h('tr', { 'data-key': keyOf?.(row) },
      columns.map(([title, cell, kind]) => h('td', { 'class': kind, 'data-title': title }, h('div', {}, cell(row)))))))));
}

export const pager = (...links) => h('p', { class: 'pager' }, links);

export const field = (label, name, value, attributes = {}) =>
  h('label', {}, label, h('input', { name, value, autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...attributes }));

export const refresh = () => dispatchEvent(new Event('refresh'));

/** A form whose fields go into the address of a view. */
export function search(view, kept, verb, ...fields) {
  function onsubmit(event) {
    event.preventDefault();
    const wanted = address(view, { ...kept, ...Object.fromEntries(new FormData(event.target)) });
    if (wanted === location.hash) {
      refresh();
    } else {
      location.hash = wanted;
    }
  }
  return h('form', { role: 'search', onsubmit }, fields, h('button', {}, verb));
}

/** Links that set the value `name` of a view's address to each of `words`. The word `undefined` removes it. */
export const choices = (view, values, name, words, labelOf = word => word ?? 'all') => words.map(word =>
  h('a', { 'href': address(view, { ...values, [name]: word }), 'aria-current': word === values[name] }, labelOf(word)));
