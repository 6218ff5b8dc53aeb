// The audit trail of the space, the newest record first.

import { get } from './api.js';
import { h } from './dom.js';
import { number, time, visible } from './format.js';
import { address, badge, code, field, heading, link, pager, search, table } from './parts.js';

const tones = { succeeded: 'good', denied: 'bad', failed: 'warn', unknown: 'busy' };

/** Users may choose their own names at a provider, so the subject is always shown. */
const userOf = ({ user, userName }) =>
  [link(visible(userName || user), 'audit', { user }), userName ? h('div', {}, h('small', {}, visible(user))) : null];

/** The operator's words are quoted, unlike the cause of a failure. */
const reasonsOf = ({ operatorReason, reason }) =>
  [operatorReason ? h('div', {}, h('q', {}, visible(operatorReason))) : null, reason ? h('div', {}, visible(reason)) : null];

export const audit = {
  tab: 'Audit',
  isStill: true,
  head: values => [
    heading('Audit trail', search('audit', { outcome: values.outcome }, 'Search',
      field('User', 'user', values.user),
      field('Action', 'action', values.action, { placeholder: 'topic.delete' }),
      field('Text', 'text', values.text),
      field('Since', 'since', values.since, { placeholder: '2h' }),
      field('Until', 'until', values.until))),
    h('p', { class: 'filters' }, [undefined, ...Object.keys(tones)].map(outcome => h('a', {
      'href': address('audit', { ...values, outcome, after: null }),
      'aria-current': outcome === values.outcome,
    }, outcome ?? 'all'))),
  ],
  load: ({ user, action, outcome, text, since, until, after }) =>
    get('v1/audit', { user, action, outcome, text, since, until, after, limit: 50 }),
  body: (page, values) => [
    table([
      ['Time', each => time(each.at)],
      ['User', userOf, 'text roomy'],
      ['Action', each => link(each.action, 'audit', { action: each.action })],
      ['Target', each => [visible(each.target), each.details ? h('div', {}, code(each.details)) : null], 'text roomy'],
      ['Outcome', each => [badge(each.outcome, tones[each.outcome]), each.count > 1 && ` × ${number(each.count)}`]],
      ['Reason', reasonsOf, 'text prose'],
      ['From', each => `${each.address} ${each.protocol}`],
      ['Node', each => each.node],
    ], page.records, null, page.next ? 'No record matches so far.' : 'No record matches.'),
    pager(
      values.after && link('Newest', 'audit', { ...values, after: null }),
      page.next && link('Older', 'audit', { ...values, after: page.next })),
  ],
};
