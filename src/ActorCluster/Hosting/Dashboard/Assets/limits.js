// The limits of activities and workflows, with what an operator can do to them.

import { action, confirmed, unchanged } from './actions.js';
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

const reportOf = (done, why) => ({ isChanged }) => isChanged ? done : unchanged(why);

const buttons = limit => h('div', { class: 'buttons' },
  confirmed('Change', {
    question: `Change the limit of ${limit.name}?`,
    effect: 'These values override what workers declare. An empty field stays as it is, and 0 means no limit.',
    input: Object.entries(amounts).map(([name, label]) => field(label, name, '', { type: 'number', min: '0', step: 'any' })),
    yes: 'Change the limit',
    no: 'Keep it',
    done: reportOf('The limit is changed.', 'it had these values already'),
  }, values => post(routeOf(limit), {}, numbersIn(values))),
  textOf(limit.overrides) !== ''
    && action('Reset', reportOf('The declared values apply.', 'no value was overridden'), async () => post(`${routeOf(limit)}/reset`)),
  limit.isPaused
    ? action('Resume', reportOf(`${limit.name} is resumed.`, 'it was not paused'), async () => post(`${routeOf(limit)}/resume`))
    : action('Pause', reportOf(`${limit.name} is paused.`, 'it was paused already'), async () => post(`${routeOf(limit)}/pause`)));

export const limitTable = limits => table([
  ['Work', each => [`${each.kind} `, visible(each.name), each.isPaused && badge('paused')], 'text'],
  ['Limit', each => visible(textOf(each.effective)), 'text main'],
  ['Running', each => number(each.running), 'number'],
  ['Waiting', each => number(each.waiting), 'number'],
  ['Actions', buttons],
], limits, each => `${each.kind} ${each.name}`);
