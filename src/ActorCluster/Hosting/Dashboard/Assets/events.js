// The events of a topic: the newest ones, a search, or a filtered live tail.

import { get, path } from './api.js';
import { h } from './dom.js';
import { distinct, number, shorten, time } from './format.js';
import { eventLink, streamLink } from './links.js';
import { badge, bar, code, field, folded, json, link, pager, search, section, table } from './parts.js';
import { scanButton, scanNotes, scanOf } from './scan.js';
import { dataOf, readable } from './values.js';

const pageSize = 50;
const tailRows = 100;
const criteria = ['text', 'key', 'type', 'where', 'since', 'until', 'to', 'order'];
const unitsMs = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

export const isSearch = values => criteria.some(name => values[name]);

/** An imported event shows when it first happened. */
function timeOf({ at, headers }) {
  const original = headers?.['actorcluster-original-at'];
  return Date.parse(original) ? [time(original), ' ', h('small', { title: at }, 'imported')] : time(at);
}

/** The copy of a dead letter stays after a redrive or a discard, and is then among the `settled` offsets. */
const deadLetterNote = ({ offset, headers }, settled) => settled?.includes(offset)
  ? badge('no longer a dead letter')
  : headers?.['dead-letter-reason'] && h('div', { class: 'error' }, folded(headers['dead-letter-reason']));

export const eventTable = (topic, events, { isIndexed, settled, showsKey = true, ifEmpty = 'There are no events here.' } = {}) => table([
  ...events.some(each => each.version) ? [['Version', each => number(each.version), 'number']] : [],
  ['Offset', each => eventLink(topic, each.offset, `#${each.offset}`), 'number'],
  ...events.some(each => each.kafka) ? [['Partition', ({ kafka }) => kafka ? `${kafka.partition} @ ${kafka.offset}` : '–']] : [],
  ['Time', timeOf],
  ['Type', each => folded(each.type), 'text'],
  ...showsKey ? [['Key', each => isIndexed && each.key !== '' ? streamLink(topic, each.key) : folded(distinct(each.key)), 'text']] : [],
  ['Data', each => [
    h('details', {}, h('summary', {}, code(shorten(readable(dataOf(each))))), json(each)),
    deadLetterNote(each, settled),
  ], 'text main'],
], events, each => each.offset, ifEmpty);

/** Reads "15m" as so long ago, and "12:00" as today. A time without a zone is in the browser's, like the times that are shown. */
function instantOf(text, now) {
  const [, amount, unit] = text.match(/^(\d+) ?([smhd])$/) ?? [];
  let instant = new Date(NaN);
  if (unit) {
    instant = new Date(now - amount * unitsMs[unit]);
  } else if (/^\d\d?:\d\d/.test(text)) {
    instant = new Date(`${new Date(now).toDateString()} ${text}`);
  } else if (/^\d{4}-\d\d-\d\d/.test(text)) {
    instant = new Date(text.includes(':') ? text.replace(' ', 'T') : `${text}T00:00`);
  }
  if (Number.isNaN(instant.getTime())) {
    throw new Error(`"${text}" is not a time. Write 15m, 12:00 or 2030-01-31 12:00.`);
  }
  return instant.toISOString();
}

/** Splits at each "and" outside of quotes. */
function conditionsOf(text) {
  const conditions = [''];
  for (const [token, and] of text.matchAll(/'[^']*'|"[^"]*"|(\s+and\s+)|./gis)) {
    if (and) {
      conditions.push('');
    } else {
      conditions[conditions.length - 1] += token;
    }
  }
  return conditions;
}

function planOf({ name, text, key, type, where, since, until, to, order, clock }) {
  const now = Date.now();
  const isLive = order === 'live';
  const step = async (cursor, signal) => get(path`v1/topics/${name}/search`, {
    text, key, type, cursor,
    where: where && conditionsOf(where),
    since: since && instantOf(since.trim(), now),
    until: until && instantOf(until.trim(), now),
    to: to?.replaceAll(',', ''),
    producerTime: clock === 'producer',
    ...isLive ? { follow: true, waitMs: 5000, max: 500 } : { backwards: order !== 'oldest', max: pageSize },
  }, { signal });
  return isLive ? { step, tailRows } : { step, maxRows: pageSize };
}

const select = (label, name, chosen = '', options) => h('label', {}, label, h('select', { name },
  Object.entries(options).map(([value, text]) => h('option', { value, selected: value === chosen }, text))));

export const searchForm = values => h('div', { class: 'card criteria' }, search('topic', { name: values.name }, 'Search',
  field('Contains', 'text', values.text, { placeholder: 'any text' }),
  field('Key', 'key', values.key),
  field('Type', 'type', values.type, { placeholder: 'order.*' }),
  field('Where', 'where', values.where, { placeholder: "$.total >= 100 and @headers.region = 'eu'" }),
  field('Since', 'since', values.since, { placeholder: '15m' }),
  field('Until', 'until', values.until, { placeholder: '2030-01-31 12:00' }),
  select('Time of', 'clock', values.clock, { '': 'Publishing', 'producer': 'Kafka producer' }),
  field('Up to offset', 'to', values.to, { inputmode: 'numeric' }),
  select('Show', 'order', values.order, { '': 'Newest first', 'oldest': 'Oldest first', 'live': 'Live tail' })));

function progressText({ found, scanned, last, isDone, isRunning }, isLive) {
  const matches = `${number(found)} found`;
  if (isLive) {
    const behind = last?.remaining > 0 ? `, ${number(last.remaining)} behind` : '';
    const dropped = found > tailRows ? ` The newest ${tailRows} are shown.` : '';
    return `${isRunning ? 'Following' : 'Stopped'}: ${matches} in ${number(scanned)} events${behind}.${dropped}`;
  }
  return isDone
    ? `Done: ${matches} in ${number(scanned)} events.`
    : `${isRunning ? 'Searching' : 'Stopped'}: ${matches} in ${number(scanned)} of ${number(scanned + (last?.remaining ?? 0))} events.`;
}

export function searchResults(values, isIndexed) {
  const scan = scanOf('events', planOf(values));
  const isLive = values.order === 'live';
  const done = scan.last && scan.scanned / (scan.scanned + scan.last.remaining);
  return [
    scanNotes(scan),
    scan.last && [
      h('div', { class: 'progress' },
        h('span', {}, progressText(scan, isLive)),
        !isLive && !scan.isDone && bar(0, done, 'busy'),
        scanButton(scan),
        link('Clear', 'topic', { name: values.name })),
      eventTable(values.name, scan.rows,
        { isIndexed, settled: scan.settled, ifEmpty: scan.isDone ? 'No event matches.' : 'No event has matched so far.' }),
    ],
  ];
}

/** The newest page is read anew at each refresh, so an erased event does not stay. A search runs by itself. */
export const loadNewest = values => isSearch(values) ? null
  : get(path`v1/topics/${values.name}/search`, { backwards: true, max: pageSize });

export function newestEvents(name, page, status) {
  const older = page.events.length > 0 ? page.events.at(-1).offset - 1 : status.lastOffset;
  return section('Live tail',
    searchForm({ name }),
    scanNotes(page),
    eventTable(name, page.events, { isIndexed: status.options.indexByKey, settled: page.settled }),
    pager(page.cursor && link('Older', 'topic', { name, to: older })));
}
