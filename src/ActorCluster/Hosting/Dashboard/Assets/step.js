// One step in a workflow's timeline.

import { commitLines, commitTitle, isCommit } from './commit.js';
import { h } from './dom.js';
import { duration, number, time, visible } from './format.js';
import { instanceLink } from './links.js';
import { badge, bar, earlierAttempts, folded, link, toneOf } from './parts.js';
import { beginnings, results } from './steps.js';
import { value } from './values.js';

const words = kind => kind.replace(/[A-Z]/g, letter => ` ${letter.toLowerCase()}`);

function titleOf(event) {
  const { kind, name, target, dueAt, lockSet } = event;
  switch (kind) {
    case 'timerCreated': return `timer until ${time(dueAt)}`;
    case 'childStarted': return link(visible(name), 'workflow', { id: target });
    case 'entityCalled':
    case 'entitySignaled': return [visible(name ?? ''), ' of ', instanceLink(target)];
    case 'eventSent': return [visible(name ?? ''), ' to ', instanceLink(target)];
    case 'lockRequested': return ['lock of', lockSet?.map(id => [' ', instanceLink(id)])];
    case 'lockReleased': return ['lock of ', instanceLink(target)];
    default: return isCommit(event) ? commitTitle(event) : visible(name ?? target ?? 'workflow');
  }
}

const line = (label, content) => h('div', { class: 'attempt' }, h('small', {}, label), h('div', {}, content));

function detail(label, event) {
  const content = event?.failure ? folded(`${event.failure.type}: ${event.failure.message}`) : event?.data && value(event.data);
  return content && line(`${time(event.at)} · ${event.failure ? 'error' : label}`, content);
}

/** A child's attempt has a history of its own. */
const attempt = ({ event, result }) => [detail('error', result), event.kind === 'childStarted' && line('', instanceLink(event.target))];

function detailsOf({ event, result, earlier }) {
  const commit = isCommit(event) && commitLines(event.data, result?.data);
  return [
    commit ? commit.map(([label, content]) => line(label, content)) : detail(event.kind in beginnings ? 'input' : 'data', event),
    earlierAttempts(earlier, attempt),
    !result && detail('error', earlier.at(-1)?.result),
    (!commit || result?.failure) && detail('result', result),
  ];
}

function stateOf({ event, result, earlier }, isOver) {
  if (result) {
    return results[result.kind];
  }
  if (!(event.kind in beginnings)) {
    return words(event.kind);
  }
  return isOver ? 'begun' : earlier.length > 0 ? 'retrying' : beginnings[event.kind];
}

/** `began` and `end` are the times of the instance. `isOver` says that no later result will be shown. */
export function stepItem(step, began, end, isOver) {
  const { event, result, earlier, key } = step;
  const state = stateOf(step, isOver);
  const from = Date.parse((earlier[0] ?? step).event.at);
  const to = result ? Date.parse(result.at) : event.kind in beginnings && !isOver ? end : undefined;
  const share = at => 0.99 * (at - began) / Math.max(1, end - began);
  return h('li', { 'class': toneOf(state), 'data-key': `step ${key}` },
    h('div', { class: 'heading' },
      h('h3', {}, titleOf(event)), badge(state), earlier.length > 0 && badge(`attempt ${number(earlier.length + 1)}`, 'warn'),
      h('small', {}, to === undefined ? time(from) : duration(Math.max(0, to - from))),
      to !== undefined && bar(share(from), share(to) + 0.01, toneOf(state))),
    detailsOf(step));
}
