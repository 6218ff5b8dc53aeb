// The limits of activities and workflows, with what an operator can do to them.

import { action, confirmed } from './actions.js';
import { path, post } from './api.js';
import { h } from './dom.js';
import { number, visible } from './format.js';
import { badge, field, table } from './parts.js';

const amounts = {
  maxConcurrent: 'At once', perSecond: 'A second', maxConcurrentPerKey: 'At once for each key', perSecondPerKey: 'A second for each key',
};
const labels = { ...amounts, keyFrom: 'Key from', priority: 'Priority' };

const routeOf = ({ kind, name }) => path`v1/workflow-limits/${kind}/${name}`;

const textOf = settings => Object.entries(labels)
  .filter(([name]) => (settings[name] ?? null) !== null)
  .map(([name, label]) => `${label}: ${JSON.stringify(settings[name])}`)
  .join(', ');

const numbersIn = values =>
  Object.fromEntries(Object.entries(values).filter(([, text]) => text !== '').map(([name, text]) => [name, Number(text)]));

const buttons = limit => h('div', { class: 'buttons' },
  confirmed('Change', {
    question: `Change the limit of ${limit.name}?`,
    effect: 'These values override what workers declare. An empty field stays as it is, and 0 means no limit.',
    input: Object.entries(amounts).map(([name, label]) => field(label, name, '', { type: 'number', min: '0', step: 'any' })),
    done: 'The limit is changed.',
  }, values => post(routeOf(limit), {}, numbersIn(values))),
  textOf(limit.overrides) !== '' && action('Reset', 'Done.', async () => post(`${routeOf(limit)}/reset`)),
  action(limit.isPaused ? 'Resume' : 'Pause', 'Done.', async () => post(`${routeOf(limit)}/${limit.isPaused ? 'resume' : 'pause'}`)));

export const limitTable = limits => table([
  ['Work', each => [`${each.kind} `, visible(each.name), each.isPaused && badge('paused')], 'text'],
  ['Limit', each => visible(textOf(each.effective)), 'text main'],
  ['Running', each => number(each.running), 'number'],
  ['Waiting', each => number(each.waiting), 'number'],
  ['Actions', buttons],
], limits, each => `${each.kind} ${each.name}`);
