// The search box, and its results: one search for each kind of thing.

import { get } from './api.js';
import { h } from './dom.js';
import { distinct, number, time, visible } from './format.js';
import { binaryKeyLink, eventLink, instanceLink, streamLink, topicLink } from './links.js';
import { badge, choices, empty, folded, heading, link, search, section, table } from './parts.js';
import { scanButton, scanNotes, scanOf } from './scan.js';
import { fromBase64, value } from './values.js';

const shownRows = 15;

const reasonOf = ({ reason }) => reason && h('div', { class: 'error' }, folded(reason));

const eventColumns = [
  ['Event', each => eventLink(each.topic, each.offset, `${each.topic} #${each.offset}`), 'text'],
  ['Time', each => time(each.atUnixMs)],
  ['Type', each => folded(each.type), 'text'],
  ['Key', each => folded(distinct(each.key)), 'text'],
  ['Data', each => [
    value(each.data), each.failedIn.map(group => [' ', badge(`failed in ${group}`, 'bad')]),
    each.isFormerDeadLetter && [' ', badge('no longer a dead letter')], reasonOf(each),
  ], 'text main'],
];

const instanceColumns = linkTo => [
  ['ID', each => linkTo(each.id), 'text'],
  ['Started', each => time(each.atUnixMs)],
  ['Name', each => visible(each.name), 'text'],
  ['Status', each => [badge(each.status), reasonOf(each)], 'text main'],
];

const workflowColumns = [...instanceColumns(instanceLink), ['Timeline', each => link('Show', 'explain', { workflow: each.id })]];

const hasFailed = event => Math.sign(event.failedIn.length);

const failedThenNewest = (a, b) => b.isExact - a.isExact || hasFailed(b) - hasFailed(a) || b.atUnixMs - a.atUnixMs;

const ofTopics = 'Only in the topics that you may read.';
const onlyExact = 'Only the exact ID, because you may not list all.';

const kinds = [
  { among: 'dead-letters', title: 'Dead letters', columns: eventColumns, order: failedThenNewest, ifRestricted: ofTopics },
  { among: 'workflows', title: 'Workflows', columns: workflowColumns, ifRestricted: onlyExact },
  { among: 'sagas', title: 'Sagas', columns: instanceColumns(id => link(visible(id), 'saga', { id })), ifRestricted: onlyExact },
  { among: 'events', title: 'Events', columns: eventColumns, order: failedThenNewest, ifRestricted: ofTopics },
  {
    among: 'streams',
    title: 'Streams',
    columns: [
      ['Key', each => streamLink(each.topic, each.key), 'text'],
      ['Topic', each => topicLink(each.topic), 'text'],
      ['Version', each => number(each.version), 'number'],
    ],
    ifRestricted: ofTopics,
  },
  {
    among: 'entities',
    title: 'Entities',
    columns: [['ID', each => instanceLink(each.id), 'text'], ['Changed', each => time(each.atUnixMs)]],
    ifRestricted: onlyExact,
  },
  {
    among: 'keys',
    title: 'Keys',
    columns: [['Key', each => binaryKeyLink(each.key), 'text'], ['Value', each => value(each.value), 'text main']],
    ifRestricted: 'Only the keys that you may read.',
  },
];

const namesOf = {
  streams: each => [each.key, 'stream', [streamLink(each.topic, each.key), ' in ', topicLink(each.topic)]],
  workflows: each => [each.id, 'workflow', [instanceLink(each.id), ' ', badge(each.status)]],
  sagas: each => [each.id, 'saga', [link(visible(each.id), 'saga', { id: each.id }), ' ', badge(each.status)]],
  entities: each => [each.id, 'entity', instanceLink(each.id)],
  keys: each => [fromBase64(each.key), 'key', binaryKeyLink(each.key)],
};

/** The things whose whole key or ID is the text, streams first. */
function exactHits(searches, text) {
  const rows = Object.entries(namesOf).flatMap(([among, nameOf]) => searches.find(each => each.among === among).scan.rows.map(nameOf))
    .filter(([name]) => name === text);
  return rows.length > 0 && section('Exact matches',
    table([['Kind', ([, kind]) => kind], ['Name', ([, , content]) => content, 'text main']], rows));
}

function hits({ title, columns, order, scan }, text) {
  const rows = order ? scan.rows.map(row => ({ ...row, isExact: row.key === text })).toSorted(order) : scan.rows;
  const more = rows.slice(shownRows);
  return rows.length > 0 && section(title, table(columns, rows.slice(0, shownRows)),
    more.length > 0 && h('details', { class: 'more' }, h('summary', {}, `${number(more.length)} more`), table(columns, more)));
}

const backTo = ({ reachedUnixMs }) => reachedUnixMs ? ` back to ${time(reachedUnixMs)}` : '';

const isComplete = scan => scan.isDone && scan.unfinished.length === 0 && scan.warnings.length === 0;

function extent({ scan, ifRestricted }, text) {
  const isRestricted = scan.last?.isRestricted;
  return [
    scan.isRunning && 'Searching… ',
    !scan.isRunning && !scan.isDone && `Not finished${scan.last?.reachedUnixMs ? `: searched${backTo(scan.last)}` : ''}. `,
    isRestricted ? `${ifRestricted} ` : isComplete(scan) && 'All.',
    scanButton(scan),
    scan.unfinished.map(each => h('div', {}, `${each.topic}: the newest events${backTo(each)}. `,
      link(`Search ${number(each.remaining)} older`, 'topic', { name: each.topic, text, to: each.to }))),
    scanNotes(scan),
  ];
}

function results(q, partial) {
  const searches = kinds.map(kind => {
    const step = (cursor, signal) => get('ui/api/find', { q, partial, cursor, among: kind.among }, { signal });
    return { ...kind, scan: scanOf(kind.among, { step, maxRows: 200, maxSteps: 20 }) };
  });
  const isAllSearched = searches.every(({ scan }) => isComplete(scan));
  return [
    searches.every(({ scan }) => scan.found === 0) && empty(isAllSearched ? 'Nothing was found.' : 'Nothing was found so far.'),
    exactHits(searches, q),
    searches.map(each => hits(each, q)),
    section('How far it has looked', table([
      ['Among', each => each.title],
      ['Result', ({ scan }) => `${number(scan.found)} found in ${number(scan.scanned)}`],
      ['Extent', each => extent(each, q), 'text main'],
    ], searches, each => each.among)),
  ];
}

export const findBox = (text = '') => search('find', {}, 'Find', h('input', {
  'name': 'q', 'value': text, 'aria-label': 'Find an ID', 'placeholder': 'Find an ID', 'required': true,
  'autocomplete': 'off', 'autocapitalize': 'off', 'spellcheck': 'false',
}));

export const find = {
  tab: 'Find',
  isStill: true,
  head: values => heading(`Results for “${visible(values.q?.trim() ?? '')}”`, h('div', { class: 'filters buttons' },
    choices('find', values, 'partial', [undefined, 'true'], word => word ? 'Any part' : 'Whole words'))),
  load: ({ q = '' }) => ({ q: q.trim() }),
  body: ({ q }, { partial }) => q ? results(q, partial) : empty('Type an ID into the search box.'),
};
