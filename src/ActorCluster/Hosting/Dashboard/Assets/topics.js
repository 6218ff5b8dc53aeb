import { confirmed } from './actions.js';
import { get, path, post, queryString, remove } from './api.js';
import { h } from './dom.js';
import { bytes, distinct, number, shorten, time } from './format.js';
import { badge, code, facts, field, folded, heading, json, link, pager, search, section, table } from './parts.js';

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

/** The events up to an offset. Only those not yet known are read, and a busy topic costs no more than one page a refresh. */
async function eventsUpTo(status, last, known) {
  const first = Math.max(status.firstOffset, last - pageSize + 1);
  const events = known.filter(event => event.offset >= first && event.offset <= last);
  let next = events.length > 0 ? events.at(-1).offset + 1 : first;
  while (next <= last) {
    // Retention may remove the first event meanwhile. A read without an offset begins with what is left.
    const from = next > status.firstOffset ? next : null;
    const page = await get(path`v1/topics/${status.topic}/events`, { from, max: last - next + 1 });
    events.push(...page.events.filter(event => event.offset <= last));
    if (page.nextOffset <= next) {
      break;
    }
    next = page.nextOffset;
  }
  return events;
}

function groupButtons(name, { group }) {
  const redrive = discard => () => post(path`v1/topics/${name}/groups/${group}/redrive`, {}, { discard });
  return [
    confirmed('Redrive', {
      question: `Redrive the dead letters of ${group}?`,
      effect: 'The group gets these events again.',
      done: 'The dead letters are back in their group.',
    }, redrive(false)),
    confirmed('Discard', {
      question: `Discard the dead letters of ${group}?`,
      effect: 'They can no longer be redriven. Their copies stay in the dead-letter topic.',
      done: 'The dead letters are discarded.',
    }, redrive(true)),
  ];
}

const pauseButton = (name, { group, paused }) => confirmed(paused ? 'Resume' : 'Pause', {
  question: `${paused ? 'Resume' : 'Pause'} group ${group}?`,
  effect: paused ? 'The group gets events again.' : 'The group gets no events until it is resumed.',
  done: `The group is ${paused ? 'resumed' : 'paused'}.`,
}, () => post(path`v1/topics/${name}/groups/${group}/` + (paused ? 'resume' : 'pause'), {}, ''));

const filterParts = ({ types, keyPrefix, where }) =>
  [types.length > 0 && `type ${types.join(' or ')}`, keyPrefix !== '' && `key ${keyPrefix}*`, ...where].filter(Boolean);

const failure = ({ offset, failures, reason, retryAt }) => [
  `offset ${number(offset)}, ${failures === 1 ? 'once' : `${number(failures)} times`}${retryAt ? `, again at ${time(retryAt)}` : ''}`,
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
  ['Dead letters', each => each.deadLetters > 0
    ? link([deadLetters(each.deadLetters), ' show'], 'topic', { name: each.options.deadLetterTopic })
    : '0', 'number'],
  ...groups.some(each => each.expired) ? [['Expired', each => number(each.expired ?? 0), 'number']] : [],
  ...groups.some(each => each.failing) ? [['Failing', each => each.failing ? failure(each.failing) : '–', 'text']] : [],
  ['Actions', each => [!each.kafka && pauseButton(name, each), each.deadLetters > 0 && groupButtons(name, each)], 'actions'],
], groups, each => each.group, 'No consumer group reads this topic.');

const eventTable = (events, indexedTopic) => table([
  ...events.some(each => each.version) ? [['Version', each => number(each.version), 'number']] : [],
  ['Offset', each => number(each.offset), 'number'],
  ['Time', each => time(each.at)],
  ['Type', each => folded(each.type), 'text'],
  ['Key', each => indexedTopic && each.key !== ''
    ? link(shorten(distinct(each.key)), 'stream', { name: indexedTopic, key: each.key })
    : folded(distinct(each.key)), 'text'],
  ['Data', each => [
    h('details', {}, h('summary', {}, code(shorten(JSON.stringify(each.data)))), json(each)),
    each.headers?.['dead-letter-reason'] && h('div', { class: 'error' }, folded(each.headers['dead-letter-reason'])),
  ], 'text main'],
], events.toReversed(), each => each.offset, 'There are no events here.');

export const topic = {
  tab: 'Topics',
  head: ({ name, to }) => heading(name, search('topic', { name }, 'Show', field('Up to offset', 'to', to, { inputmode: 'numeric' }))),
  async load({ name, to, after }, earlier) {
    const upTo = to ? Number(to.replaceAll(',', '')) : Number.MAX_SAFE_INTEGER;
    if (!Number.isInteger(upTo)) {
      throw new Error(`The offset is "${to}"; it must be a whole number.`);
    }
    const [status, { groups, next }] =
      await Promise.all([get(path`v1/topics/${name}`), get(path`v1/topics/${name}/groups`, { after, limit: pageSize })]);
    // An erased event must not stay on the page.
    const known = earlier?.status.lastOffset <= status.lastOffset && !status.options.indexByKey ? earlier.events : [];
    return { status, groups, next, events: await eventsUpTo(status, Math.min(upTo, status.lastOffset), known) };
  },
  body: ({ status, groups, next, events }, { name, to, after }) => [
    h('div', { class: 'card' }, facts({
      'Events': number(status.events),
      'First offset': number(status.firstOffset),
      'Last offset': number(status.lastOffset),
      'Size': bytes(status.bytes),
      ...status.partitions ? { 'Kafka partitions': number(status.partitions) } : {},
      ...status.delayed ? { 'Delayed events': number(status.delayed) } : {},
    })),
    status.options.indexByKey && section('Streams', search('stream', { name }, 'Show stream', field('Key', 'key', ''))),
    section('Consumer groups', groupTable(name, groups), pager(
      after && link('First groups', 'topic', { name, to }),
      next && link('More groups', 'topic', { name, to, after: next }))),
    section(to ? 'Events' : 'Live tail', eventTable(events, status.options.indexByKey && name), pager(
      to && link('Live tail', 'topic', { name }),
      events[0]?.offset > status.firstOffset && link('Older', 'topic', { name, to: events[0].offset - 1 }))),
  ],
};

export const stream = {
  tab: 'Topics',
  head: ({ name, key }) => heading(name, search('stream', { name }, 'Show', field('Key', 'key', key))),
  load: ({ name, key, from }) => get(path`v1/topics/${name}/stream`, { key, from, backwards: true, max: pageSize }),
  body: (page, { name, key, from }) => [
    h('div', { class: 'card' }, facts({ 'Topic': link(name, 'topic', { name }), 'Version': number(page.version) })),
    page.events.length > 0 && confirmed('Erase', {
      question: `Erase all events of the key ${shorten(key)}?`,
      effect: 'They are removed for good, with their snapshots and dead letters. Read models and backups keep what they have.',
      done: 'The events are erased.',
    }, () => remove(path`v1/topics/${name}/stream` + queryString({ key }))),
    section('Events', eventTable(page.events.toReversed()), pager(
      from && link('Newest', 'stream', { name, key }),
      page.nextVersion && link('Older', 'stream', { name, key, from: page.nextVersion }))),
  ],
};
