// The causes and effects of an event or a workflow, as one tree.

import { get, path } from './api.js';
import { h } from './dom.js';
import { distinct, shorten, time, visible } from './format.js';
import { binaryKeyLink, eventLink, topicLink } from './links.js';
import { badge, code, heading, link, toneOf } from './parts.js';
import { repairButtons } from './repairs.js';
import { outcomeText } from './step.js';
import { value } from './values.js';

const effectsKeptInOrder = 8;
const tones = { done: 'good', retrying: 'warn', dead: 'bad', lost: 'bad', silent: 'bad' };

function titleOf({ kind, title, state, topic, offset, id }) {
  const text = visible(title);
  switch (kind) {
    case 'event':
      return state ? text : eventLink(topic, offset, text);
    case 'group':
    case 'delayed':
      return link(text, 'topic', { name: topic });
    case 'table':
    case 'projection':
      return link(text, 'tables');
    case 'key':
      return binaryKeyLink(id);
    case 'signal':
      return id ? link(text, 'explain', { workflow: id }) : topic ? eventLink(topic, offset, text) : text;
    case 'schedule':
      return link(text, 'schedule', { name: id });
    default:
      return id ? link(text, kind, { id }) : text;
  }
}

const noteOf = ({ kind, note, topic, offset }) => kind === 'group' && offset ? eventLink(topic, offset, note) : visible(note);

const traceOf = ({ traceId, traceUrl }) =>
  h('small', {}, 'trace ', traceUrl ? h('a', { href: traceUrl, target: '_blank', rel: 'noreferrer' }, code(traceId)) : code(traceId));

/** Nests the items by their depth. */
function treeOf(items) {
  const levels = [[]];
  for (const item of items) {
    const effects = [];
    levels[item.depth].push({ item, effects });
    levels[item.depth + 1] = effects;
  }
  return levels[0];
}

const leadsToSubject = ({ item, effects }) => Boolean(item.isSubject) || effects.some(leadsToSubject);

/** The other writes of a large commit would push the subject off the screen. */
const subjectFirst = effects =>
  effects.length > effectsKeptInOrder ? effects.toSorted((a, b) => leadsToSubject(b) - leadsToSubject(a)) : effects;

/** A trace is named where it begins. */
function branch({ item, effects }, traceAbove) {
  const tone = item.kind === 'operator' ? 'other' : tones[item.state] ?? toneOf(item.state);
  return h('li', {},
    h('div', { 'class': `step ${tone}`, 'aria-current': item.isSubject },
      h('div', { class: 'heading' },
        h('span', { class: 'kind' }, item.kind),
        item.title ? h('b', {}, titleOf(item)) : null,
        item.state && badge(outcomeText(item.state), tone),
        item.note && h('span', {}, noteOf(item)),
        item.dueAt && h('span', {}, `due ${time(item.dueAt)}`),
        item.at && h('small', { title: item.at }, time(item.at))),
      item.error && h('div', { class: 'error' }, visible(item.error)),
      item.reason && h('div', {}, h('q', {}, visible(item.reason))),
      item.data && h('div', {}, value(item.data)),
      item.traceId && item.traceId !== traceAbove && h('div', {}, traceOf(item)),
      item.repairs && h('div', { class: 'buttons' }, repairButtons(item)),
      item.hasMore && h('small', {}, 'Further effects may be left out.')),
    effects.length > 0 && h('ol', {}, subjectFirst(effects).map(effect => branch(effect, item.traceId ?? traceAbove))));
}

export const itemList = (items, attributes) => h('ol', { class: 'card causes', ...attributes }, treeOf(items).map(root => branch(root)));

/** The chain of causes that ends with an instance. */
export const causesOf = id => get(path`v1/workflows/${id}/timeline`, { effects: false });

/** Names the nearest cause of an instance, with a link to its whole timeline. */
export function startedBy(id, { items, isRestricted }) {
  const causes = items.slice(0, -1);
  const cause = causes.findLast(({ kind }) => kind !== 'commit' && kind !== 'group');
  const unknown = isRestricted ? 'nothing that you may read' : 'no recorded cause, such as a direct call';
  return [
    cause ? [`${cause.kind} `, titleOf(cause) || cause.state] : causes.length > 0 ? 'a commit' : unknown,
    cause?.kind === 'event' && ` (${visible(cause.note ?? cause.state ?? 'no type')}) in group ${causes.at(-2).title}`,
    ' · ', link('Cause and effect', 'explain', { workflow: id }),
  ];
}

const subjectLink = ({ topic = '', offset = '', workflow }) =>
  workflow ? link(visible(workflow), 'workflow', { id: workflow }) : [topicLink(topic), visible(` #${offset}`)];

const keyOf = timeline => timeline?.key && visible(shorten(distinct(timeline.key)));

export const explain = {
  tab: 'Cause and effect',
  title: keyOf,
  head: (values, timeline) => heading(
    ['What happened to ', keyOf(timeline) ?? subjectLink(values)],
    keyOf(timeline) && h('span', {}, subjectLink(values)),
    !values.workflow && h('div', { class: 'buttons' }, link('Show in the topic', 'topic', { name: values.topic, to: values.offset }))),
  load: ({ topic, offset, workflow }) =>
    get(workflow ? path`v1/workflows/${workflow}/timeline` : path`v1/topics/${topic}/events/${offset}/timeline`),
  body: ({ items, isRestricted, hasEarlierCauses }) => [
    hasEarlierCauses && h('p', { class: 'note plain' }, 'Earlier causes are left out. Open the first event or workflow to see them.'),
    itemList(items, { 'aria-label': 'Cause and effect' }),
    isRestricted && h('p', {}, h('small', {}, 'This shows only what you may read.')),
  ],
};
