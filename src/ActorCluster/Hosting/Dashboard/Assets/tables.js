// The tables and projections of applications, in their local files or their own databases.

import { action, confirmed, reasonField } from './actions.js';
import { get, path, post, remove } from './api.js';
import { h } from './dom.js';
import { counted, duration, number, visible } from './format.js';
import { streamLink, topicLink } from './links.js';
import { badge, bar, code, empty, facts, folded, heading, table } from './parts.js';

const tones = { following: 'good', checking: 'busy', failing: 'bad', silent: 'bad' };

const effects = {
  table: 'The application writes every row again in the background. Queries see the old rows meanwhile.',
  projection: 'The application empties the projection’s tables and applies all events again. Queries see incomplete rows meanwhile.',
};

function buttons({ id, name, kind, topic, state, parked }, hasNamesake) {
  const own = path`v1/topics/${topic}/tables/${hasNamesake ? id : name}`;
  return [
    parked > 0 && action('Retry parked streams', 'The retry is requested.', () => post(`${own}/retry`)),
    confirmed('Rebuild', {
      question: `Rebuild ${visible(name)}?`,
      effect: effects[kind],
      input: reasonField(),
      yes: `Rebuild the ${kind}`,
      no: 'Keep its rows',
      done: 'The rebuild is requested.',
    }, ({ reason }) => post(`${own}/rebuild`, { reason })),
    state === 'silent' && confirmed('Forget', {
      question: `Forget ${visible(name)}?`,
      effect: 'Its last report and its waiting requests are dropped. It returns when its application reports again.',
      yes: `Forget the ${kind}`,
      no: 'Keep expecting it',
      done: `The ${kind} is forgotten.`,
    }, () => remove(own)),
  ];
}

const note = (key, tone, content) => h('p', { 'class': `note ${tone}`, 'data-key': key }, content);

function notes({ state, error, requests, reportAgeMs }) {
  return [
    state === 'silent' && note('silent', 'bad',
      `Its application has stopped, or cannot reach the cluster. The last report is ${duration(reportAgeMs)} old.`),
    state === 'failing' && note('error', 'bad', visible(error ?? 'Only an administrator sees why it fails.')),
    requests.map(request => note(request, 'busy', `A ${request} is requested, and waits for the application.`)),
  ];
}

const parkedList = ({ topic, parked, parkedStreams }) => parkedStreams.length > 0 && [
  h('p', {}, 'The rows of these streams are missing or outdated:'),
  table([
    ['Parked stream', each => streamLink(topic, each.key)],
    ['Error', each => each.error ? folded(each.error) : 'Only an administrator sees the error.', 'text'],
  ], parkedStreams, each => each.key),
  parked > parkedStreams.length && h('p', {}, h('small', {}, `${counted(parked - parkedStreams.length, 'more stream')} not shown.`)),
];

function card(each, _, all) {
  const hasNamesake = all.some(other => other !== each && other.name === each.name);
  return h('section', { 'aria-label': each.name, 'data-key': each.id },
    h('h2', {}, visible(each.name)),
    notes(each),
    facts({
      'State': badge(each.state, tones[each.state] ?? 'plain'),
      'Checked': each.progress === null ? undefined : [`${Math.floor(100 * each.progress)}%`, bar(0, each.progress, 'busy')],
      'Topic': topicLink(each.topic),
      'Kind': [`${each.kind} of `, code(each.context)],
      'Local file of': each.instance ? code(visible(each.instance)) : undefined,
      'ID': hasNamesake ? code(each.id) : undefined,
      'Position': number(each.position),
      'Lag': number(each.lag),
      'Parked streams': each.kind === 'table' ? number(each.parked) : undefined,
      'Reported': `${number(Math.floor(each.reportAgeMs / 1000))} s ago`,
    }),
    parkedList(each),
    h('p', { class: 'buttons' }, buttons(each, hasNamesake)));
}

export const tables = {
  tab: 'Tables',
  head: () => heading('Tables'),
  load: () => get('v1/tables'),
  body: ({ tables: all }) => all.length === 0 ? empty('No application has reported a table or a projection.') : all.map(card),
};
