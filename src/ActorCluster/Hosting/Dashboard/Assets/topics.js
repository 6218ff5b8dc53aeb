import { confirmed } from './actions.js';
import { get, path, post } from './api.js';
import { deadLetterLink, discardButton, redriveButton } from './deadletters.js';
import { h } from './dom.js';
import { isSearch, loadNewest, newestEvents, searchForm, searchResults } from './events.js';
import { bytes, number, shorten, time } from './format.js';
import { eventLink } from './links.js';
import { badge, facts, field, folded, heading, link, pager, search, section, table } from './parts.js';

const pageSize = 50;

const deadLetters = count => count > 0 ? badge(number(count), 'bad') : '0';

export const topics = {
  tab: 'Topics',
  head: ({ prefix }) =>
    heading('Topics', link('Consumer groups', 'groups'), search('topics', {}, 'Show', field('Prefix', 'prefix', prefix))),
  load: ({ prefix, from }) => get('ui/api/topics', { prefix: prefix?.trim(), from }),
  body: (page, { prefix, from }) => [
    table([
      ['Topic', each => link(each.topic, 'topic', { name: each.topic }), 'text'],
      ['Events', each => number(each.events), 'number'],
      ['Size', each => bytes(each.bytes), 'number'],
      ['Groups', each => number(each.groups), 'number'],
      ['Largest lag', each => number(each.lag), 'number'],
      ['Dead letters', each => deadLetters(each.deadLetters), 'number'],
    ], page.topics, each => each.topic, prefix ? 'No topic has this prefix.' : 'There are no topics yet. The first event makes one.'),
    pager(from && link('First page', 'topics', { prefix }), page.next && link('Next page', 'topics', { prefix, from: page.next })),
  ],
};

const pauseButton = (name, { group, paused }) => confirmed(paused ? 'Resume' : 'Pause', {
  question: `${paused ? 'Resume' : 'Pause'} group ${group}?`,
  effect: paused ? 'The group gets events again.' : 'The group gets no events until it is resumed.',
  yes: paused ? 'Resume the group' : 'Pause the group',
  no: paused ? 'Keep it paused' : 'Keep it running',
  done: `The group is ${paused ? 'resumed' : 'paused'}.`,
}, () => post(path`v1/topics/${name}/groups/${group}/` + (paused ? 'resume' : 'pause'), {}, ''));

const filterParts = ({ types, keyPrefix, where }) =>
  [types.length > 0 && `type ${types.join(' or ')}`, keyPrefix !== '' && `key ${keyPrefix}*`, ...where].filter(Boolean);

const failure = (name, { offset, failures, reason, retryAt }) => [
  eventLink(name, offset),
  `, ${failures === 1 ? 'once' : `${number(failures)} times`}${retryAt ? `, again at ${time(retryAt)}` : ''}`,
  reason !== '' && h('div', {}, folded(reason)),
];

const groupTable = (name, groups) => table([
  ['Group', each => [each.group, each.kafka && [' ', badge('Kafka')], each.paused && [' ', badge('paused', 'bad')]], 'text'],
  ...groups.some(each => each.options.filter)
    ? [['Filter', each => each.options.filter ? filterParts(each.options.filter).map(part => h('div', {}, folded(part))) : '–', 'text']]
    : [],
  ['Members', each => shorten(each.members.map(one => one.member).join(', ')) || (each.delivery?.member ?? '–'), 'text'],
  ['Position', each => number(each.position), 'number'],
  ['Lag', each => number(each.lag), 'number'],
  ['Dead letters', each => deadLetterLink(name, each.group, each.deadLetters), 'number'],
  ...groups.some(each => each.waiting) ? [['Waiting behind', each => number(each.waiting ?? 0), 'number']] : [],
  ...groups.some(each => each.expired) ? [['Expired', each => number(each.expired ?? 0), 'number']] : [],
  ...groups.some(each => each.failing) ? [['Failing', each => each.failing ? failure(name, each.failing) : '–', 'text']] : [],
  ['Actions', each => [
    !each.kafka && pauseButton(name, each), each.deadLetters > 0 && [redriveButton(name, each.group), discardButton(name, each.group)],
  ], 'actions'],
], groups, each => each.group, 'No consumer group reads this topic.');

export const topic = {
  tab: 'Topics',
  head: values => [heading(values.name), isSearch(values) && searchForm(values)],
  async load(values) {
    const { name, after } = values;
    const [status, { groups, next }] =
      await Promise.all([get(path`v1/topics/${name}`), get(path`v1/topics/${name}/groups`, { after, limit: pageSize })]);
    // A spread topic has groups, but no events of its own.
    const newest = await loadNewest(values)?.catch(error => ({ events: [], warnings: [], error }));
    return { status, groups, next, newest };
  },
  body: ({ status, groups, next, newest }, values) => [
    !newest && h('div', { class: 'results' }, searchResults(values, status.options.indexByKey)),
    h('div', { class: 'card' }, facts({
      'Events': number(status.events),
      'First offset': number(status.firstOffset),
      'Last offset': number(status.lastOffset),
      'Size': bytes(status.bytes),
      ...status.partitions ? { 'Kafka partitions': number(status.partitions) } : {},
      ...status.delayed ? { 'Delayed events': number(status.delayed) } : {},
    })),
    (groups.length > 0 || values.after) && section('Consumer groups', groupTable(values.name, groups), pager(
      values.after && link('First groups', 'topic', { ...values, after: null }),
      next && link('More groups', 'topic', { ...values, after: next }))),
    newest && newestEvents(values.name, newest, status),
  ],
};
