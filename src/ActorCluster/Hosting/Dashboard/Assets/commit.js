// A workflow's commit as a list of its conditions and writes, decoded and linked.

import { parse } from './api.js';
import { h } from './dom.js';
import { counted, distinct, duration, shorten, time, visible } from './format.js';
import { binaryKeyLink, eventLink, keyLink, streamLink, topicLink } from './links.js';
import { code } from './parts.js';
import { dataOf, fromBase64, value, valueBlock } from './values.js';

const activity = 'actorcluster.commit';
const eventsShown = 20;
const comparisons = { version: 'has version', modRevision: 'was changed at revision', createRevision: 'was created at revision' };

const isGiven = field => (field ?? null) !== null;

export const isCommit = ({ kind, name }) => kind === 'activityScheduled' && (name === activity || name.startsWith(`${activity}:`));

export const commitTitle = ({ name }) => visible(`commit ${name.slice(activity.length + 1)}`.trim());

const keyOf = item => isGiven(item.keyBase64) ? binaryKeyLink(item.keyBase64) : keyLink(item.key);

function valueOf(item) {
  if (isGiven(item.valueBase64)) {
    return value(fromBase64(item.valueBase64));
  }
  return value(typeof item.value === 'string' ? item.value : JSON.stringify(item.value));
}

function demandOf(condition) {
  if (isGiven(condition.exists)) {
    return condition.exists ? 'exists' : 'does not exist';
  }
  const field = Object.keys(comparisons).find(name => isGiven(condition[name]));
  return field ? `${comparisons[field]} ${JSON.stringify(condition[field])}` : ['is ', valueOf(condition)];
}

const streamCondition = ({ topic, key, version }) =>
  ['if', ['stream ', streamLink(topic, key), ' of ', topicLink(topic), ` has version ${JSON.stringify(version)}`]];

function batchLines({ topic, events, expectedVersions, expectedLastOffset, deliverAt, delayMs }, stored) {
  const delay = deliverAt ? ` at ${time(deliverAt)}` : delayMs > 0 && ` after ${duration(delayMs)}`;
  // A delayed event has no offset yet, and a duplicate gets none.
  const hasOffsets = !delay && stored?.firstOffset > 0 && stored.lastOffset - stored.firstOffset + 1 === events.length;
  const eventLine = (event, i) => ['publish', [
    event.type ? [h('b', {}, visible(shorten(event.type))), ' '] : null, 'to ', topicLink(topic), delay,
    event.key ? [', key ', code(shorten(distinct(event.key)))] : null,
    hasOffsets && [', ', eventLink(topic, stored.firstOffset + i)],
    h('div', {}, value(dataOf(event))),
  ]];
  return [
    ...Object.entries(expectedVersions ?? {}).map(([key, version]) => streamCondition({ topic, key, version })),
    ...isGiven(expectedLastOffset) ? [['if', [topicLink(topic), ` ends at offset ${JSON.stringify(expectedLastOffset)}`]]] : [],
    ...events.slice(0, eventsShown).map(eventLine),
    ...events.length > eventsShown ? [['publish', counted(events.length - eventsShown, 'more event')]] : [],
  ];
}

/** The .NET SDK sends an activity's input as the only item of an array. */
const bodyOf = input => [parse(input)].flat()[0];

/** Pairs of a label and its content. Null if the input is not a commit: a worker can send any text. */
export function commitLines(input, result) {
  try {
    const { conditions, streamConditions, put, delete: deletes, publish } = bodyOf(input);
    if (![conditions, streamConditions, put, deletes, publish].some(isGiven)) {
      return null;
    }
    const batches = result ? parse(result).batches : [];
    return [
      ...(conditions ?? []).map(each => ['if', [keyOf(each), ' ', demandOf(each)]]),
      ...(streamConditions ?? []).map(streamCondition),
      ...(put ?? []).map(each => ['put', [keyOf(each), ' = ', valueOf(each)]]),
      ...(deletes ?? []).map(each => ['delete', keyOf(each)]),
      ...(publish ?? []).flatMap((batch, i) => batchLines(batch, batches[i])),
      ['', h('details', {}, h('summary', {}, h('small', {}, 'JSON')), valueBlock(input), result && valueBlock(result))],
    ];
  } catch {
    return null;
  }
}
