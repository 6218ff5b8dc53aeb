import { action, confirmed } from './actions.js';
import { post } from './api.js';
import { h } from './dom.js';
import { number } from './format.js';
import { badge, code, folded, heading, table } from './parts.js';

const reportOf = ({ state }) => `The breaker is ${state}.`;

const buttons = ({ node, name, state }) => [
  state !== 'closed' && action('Reset', reportOf, () => post('ui/api/breakers/reset', {}, { node, name })),
  state !== 'isolated' && confirmed('Isolate', {
    question: `Isolate ${name} at ${node}?`,
    effect: 'That node refuses all calls to this service until the breaker is reset, or the node restarts.',
    yes: 'Isolate the breaker',
    no: 'Leave it',
    done: reportOf,
  }, () => post('ui/api/breakers/isolate', {}, { node, name })),
];

export const breakers = {
  tab: 'Breakers',
  head: () => heading('Circuit breakers'),
  body({ members }) {
    const all = members.flatMap(member => member.report?.breakers.map(breaker => ({ node: member.name, ...breaker })) ?? [])
      .sort((a, b) => (a.state === 'closed') - (b.state === 'closed') || a.name.localeCompare(b.name));
    const silent = members.filter(member => !member.report).map(member => member.name).join(', ');
    const list = table([
      ['Breaker', each => code(each.name), 'text'],
      ['Node', each => each.node],
      ['State', each => badge(each.state)],
      ...['Active', 'Succeeded', 'Failed', 'Refused'].map(title => [title, each => number(each[title.toLowerCase()]), 'number']),
      ['Last opened by', each => each.reason && folded(each.reason), 'text'],
      ['Actions', buttons, 'actions'],
    ], all, each => `${each.node} ${each.name}`, 'There are no breakers to show. One appears with the first call that names it.');
    return [
      silent !== '' && h('p', { 'class': 'note warn', 'data-key': 'silent' }, `Breakers may be missing: no answer from ${silent}.`),
      list,
    ];
  },
};
