// A workflow's commit as a list of its conditions and writes, decoded and linked.

import { parse } from './api.js';
import { h } from './dom.js';
import { counted, distinct, duration, shorten, time, visible } from './format.js';
import { binaryKeyLink, eventLink, instanceLink, keyLink, streamLink, topicLink } from './links.js';
import { code } from './parts.js';
import { dataOf, fields, fromBase64, value } from './values.js';

const eventsShown = 20;
const comparisons = { version: 'has version', modRevision: 'was changed at revision', createRevision: 'was created at revision' };

const isGiven = field => (field ?? null) !== null;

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

const streamLine = (topic, key) => ['stream', [streamLink(topic, key), ' in ', topicLink(topic)]];

function batchLines({ topic, events, expectedVersions, expectedLastOffset, deliverAt, delayMs }, stored, isApplied) {
  const delay = deliverAt ? ` at ${time(deliverAt)}` : delayMs > 0 && ` after ${duration(delayMs)}`;
  // A delayed event has no offset yet, and a duplicate gets none.
  const hasOffsets = !delay && stored?.firstOffset > 0 && stored.lastOffset - stored.firstOffset + 1 === events.length;
  const streams = Object.keys(expectedVersions ?? {});
  const label = isApplied ? 'event' : 'unstored event';
  const eventLine = (event, i) => [label, [
    event.type ? h('b', {}, visible(shorten(event.type))) : null,
    !(streams.length === 1 && streams[0] === event.key)
      && [' to ', topicLink(topic), event.key ? [', key ', code(shorten(distinct(event.key)))] : null],
    delay,
    hasOffsets && [', ', eventLink(topic, stored.firstOffset + i)],
    dataOf(event) !== '{}' && h('div', {}, fields(dataOf(event))),
  ]];
  return [
    ...streams.slice(0, eventsShown).map(key => streamLine(topic, key)),
    ...isGiven(expectedLastOffset) ? [['if', [topicLink(topic), ` ends at offset ${JSON.stringify(expectedLastOffset)}`]]] : [],
    ...events.slice(0, eventsShown).map(eventLine),
    ...events.length > eventsShown ? [[label, counted(events.length - eventsShown, 'more event')]] : [],
  ];
}

/** The .NET SDK sends an activity's input as the only item of an array. */
const bodyOf = input => [parse(input)].flat()[0];

/** Pairs of a label and its content. Null if the input is not a commit: a worker can send any text. */
export function commitLines(input, response, isApplied) {
  try {
    const { conditions, streamConditions, put, delete: deletes, publish, startWorkflows, raiseEvents, cancelWorkflows } = bodyOf(input);
    const batches = response ? parse(response).batches : [];
    const isOnlyRead = ({ topic, key }) => !publish?.some(batch => batch.topic === topic && batch.events.some(each => each.key === key));
    return [
      ...(conditions ?? []).map(each => ['if', [keyOf(each), ' ', demandOf(each)]]),
      ...(streamConditions ?? []).filter(isOnlyRead).slice(0, eventsShown)
        .map(({ topic, key }) => ['stream', [streamLine(topic, key)[1], ', unchanged']]),
      ...(put ?? []).map(each => ['put', [keyOf(each), ' = ', valueOf(each)]]),
      ...(deletes ?? []).map(each => ['delete', keyOf(each)]),
      ...(publish ?? []).flatMap((batch, i) => batchLines(batch, batches[i], isApplied)),
      ...(startWorkflows ?? []).map(({ name, id }) => ['start', [visible(name), id && [' ', instanceLink(id)]]]),
      ...(raiseEvents ?? []).map(({ name, id }) => ['signal', [visible(name), ' to ', instanceLink(id)]]),
      ...(cancelWorkflows ?? []).map(({ id }) => ['cancel', instanceLink(id)]),
    ];
  } catch {
    return null;
  }
}
