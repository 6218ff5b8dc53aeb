// The open dead letters of one group, and the buttons that redrive or discard them.

import { confirmed, pending, reasonField } from './actions.js';
import { get, path, post } from './api.js';
import { h } from './dom.js';
import { counted, distinct, number, time, visible } from './format.js';
import { eventLink, streamLink, topicLink } from './links.js';
import { badge, folded, heading, link, pager, table } from './parts.js';
import { value } from './values.js';

/** The count in a list of groups, which leads to the letters. */
export const deadLetterLink = (topic, group, count) =>
  count > 0 ? link([badge(number(count), 'bad'), ' show'], 'dead-letters', { topic, group }) : '0';

function reportOfRedrive({ count, gone }) {
  const done = `${counted(count, 'dead letter is', 'dead letters are')} back in the group.`;
  return gone ? pending(`${done} ${counted(gone, 'is', 'are')} gone from both the topic and the dead-letter topic.`) : done;
}

/** Without an offset, the button is for all dead letters of the group. */
export function redriveButton(topic, group, offset) {
  return confirmed(offset ? 'Redrive' : 'Redrive all', {
    question: offset ? `Redrive event #${offset} to ${visible(group)}?` : `Redrive the dead letters of ${visible(group)}?`,
    effect: offset ? 'The group gets this one event again. Its other dead letters stay.' : 'The group gets these events again.',
    input: reasonField(),
    yes: offset ? 'Redrive the event' : 'Redrive them',
    no: offset ? 'Keep the dead letter' : 'Keep them',
    done: reportOfRedrive,
  }, ({ reason }) => post(path`v1/topics/${topic}/groups/${group}/redrive`, { reason }, { offsets: offset && [offset] }));
}

export function discardButton(topic, group, offset) {
  return confirmed(offset ? 'Discard' : 'Discard all', {
    question: offset ? `Discard event #${offset} for ${visible(group)}?` : `Discard the dead letters of ${visible(group)}?`,
    effect: 'The group never handles a discarded event, and goes on with its key. A copy stays in the dead-letter topic.',
    input: reasonField(),
    yes: offset ? 'Discard the event' : 'Discard them',
    no: offset ? 'Keep the dead letter' : 'Keep them',
    done: ({ count, gone = 0 }) => `${counted(count + gone, 'dead letter is', 'dead letters are')} discarded.`,
  }, ({ reason }) => post(path`v1/topics/${topic}/groups/${group}/redrive`, { reason }, { offsets: offset && [offset], discard: true }));
}

const letterTable = (letters, { topic, group }, isIndexed) => table([
  ['Event', each => eventLink(topic, each.offset, `#${each.offset}`)],
  ['Given up', each => each.at && time(each.at)],
  ['Type', each => each.type && folded(each.type), 'text'],
  ['Key', each => [
    each.key && (isIndexed ? streamLink(topic, each.key) : folded(distinct(each.key))),
    each.holdsKey && h('div', {}, badge('holds its key', 'bad')),
  ], 'text'],
  ['Data', each => [each.data && value(each.data), each.reason && h('div', { class: 'error' }, folded(each.reason))], 'text main'],
  ['Actions', each => [redriveButton(topic, group, each.offset), discardButton(topic, group, each.offset)], 'actions'],
], letters, each => each.offset, 'No dead letter is open.');

export const deadLetters = {
  tab: 'Topics',
  title: (_, { group }) => group,
  head: ({ topic = '', group = '' }, page) => heading(`Dead letters of ${visible(group)}`, h('span', {}, 'in ', topicLink(topic)),
    page?.count > 0 && h('div', { class: 'buttons' }, redriveButton(topic, group), discardButton(topic, group))),
  async load({ topic, group, after }) {
    const [page, { options }] =
      await Promise.all([get(path`v1/topics/${topic}/groups/${group}/dead-letters`, { after }), get(path`v1/topics/${topic}`)]);
    return { ...page, isIndexed: options.indexByKey };
  },
  body: ({ deadLetters: letters, count, next, isIndexed }, values) => [
    count > 0 && h('p', { 'data-key': 'count' }, `${counted(count, 'dead letter is', 'dead letters are')} open.`),
    letterTable(letters, values, isIndexed),
    pager(
      values.after && link('First', 'dead-letters', { ...values, after: null }),
      next && link('More', 'dead-letters', { ...values, after: next })),
  ],
};
