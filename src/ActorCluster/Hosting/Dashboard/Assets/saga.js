// One saga as a timeline, with what a person can do to it.

import { action, confirmed } from './actions.js';
import { get, path, post } from './api.js';
import { h } from './dom.js';
import { duration, time, visible } from './format.js';
import { badge, bar, earlierAttempts, facts, field, folded, heading, json, link, section, toneOf } from './parts.js';
import { value } from './values.js';

const latestTime = Date.UTC(9999, 0);

export const retryButton = ({ id }) =>
  action('Retry', ({ status }) => `${id} is tried again, and is ${status}.`, async () => post(path`v1/sagas/${id}/retry`));

export function waitText({ waiting, subject, attempt, dueUnixMs }) {
  const due = typeof dueUnixMs === 'number' && dueUnixMs > Date.now() && dueUnixMs < latestTime ? time(dueUnixMs) : null;
  return waiting
    ? ['waits for', waiting, subject, due && `until ${due}`].filter(Boolean).join(' ')
    : `attempt ${attempt}${due ? ` at ${due}` : ''}`;
}

const skipButton = ({ id }, { step, compensating }) => confirmed('Skip', {
  question: `Skip ${compensating ? 'the undoing of ' : ''}${step}?`,
  effect: `${id} goes on as if this step was ${compensating ? 'undone' : 'done'}. Do that by hand first.`,
  input: !compensating && field('Its answer, if later steps need one (JSON)', 'output'),
  yes: 'Skip the step',
  no: 'Keep trying',
  done: ({ status }) => `${step} is skipped, and ${id} is ${status}.`,
}, ({ output }) => post(path`v1/sagas/${id}/skip`, { step, action: !compensating }, output));

const signalButton = ({ id }, name) => confirmed('Signal', {
  question: `Send the signal ${name}?`,
  effect: `${id} stops waiting and goes on.`,
  input: field('Data, if any (JSON)', 'data'),
  yes: 'Send the signal',
  no: 'Keep waiting',
  done: 'The signal is sent.',
}, ({ data }) => post(path`v1/sagas/${id}/signal`, { name }, data));

const cancelButton = ({ id }) => confirmed('Cancel saga', {
  question: `Cancel ${id}?`,
  effect: 'The steps that it has done are undone, the last one first.',
  input: field('Reason', 'reason'),
  yes: 'Cancel the saga',
  no: 'Keep it running',
  done: ({ status }) => `${id} is canceled, and is ${status}.`,
}, ({ reason }) => post(path`v1/sagas/${id}/cancel`, { reason }));

/** One phase for each action and each compensation, in the order in which they first appear; then the steps that are still to come. */
function phasesOf(saga) {
  const phases = new Map();
  let before = saga.startedUnixMs;
  function phaseOf({ step, compensating = false }) {
    const key = `${compensating} ${step}`;
    if (!phases.has(key)) {
      phases.set(key, { key, step, compensating, from: before, entries: [] });
    }
    return phases.get(key);
  }
  for (const entry of saga.history) {
    phaseOf(entry).entries.push(entry);
    before = entry.atUnixMs;
  }
  saga.next?.forEach(open => { phaseOf(open).open = open; });
  if (saga.status === 'stuck') {
    phaseOf(saga.history.findLast(entry => entry.step === saga.step) ?? saga).isStuck = true;
  }
  saga.steps.forEach(step => phaseOf({ step }));
  return [...phases.values()];
}

function attempt(saga, entry) {
  const isAnswered = entry.outcome === 'succeeded' && !entry.compensating && Object.hasOwn(saga.outputs, entry.step);
  const answer = isAnswered ? saga.outputs[entry.step] : null;
  return h('div', { class: 'attempt' },
    h('small', {}, `${time(entry.atUnixMs)} · attempt ${entry.attempt} · ${entry.outcome}`),
    h('div', {}, entry.error && h('div', {}, folded(entry.error)), answer !== null && value(JSON.stringify(answer))));
}

function timelineItem(saga, phase, end) {
  const { key, step, compensating, from, entries, open, isStuck } = phase;
  const state = isStuck ? 'stuck' : open ? (open.waiting ? 'waiting' : 'running') : entries.at(-1)?.outcome ?? 'not begun';
  const to = open ? end : entries.at(-1)?.atUnixMs;
  const share = at => 0.99 * (at - saga.startedUnixMs) / Math.max(1, end - saga.startedUnixMs);
  const earlier = entries.slice(0, -1).filter(entry => entry.outcome !== 'waiting');
  return h('li', { 'class': toneOf(state), 'data-key': key },
    h('div', { class: 'heading' }, h('h3', {}, compensating ? `undo ${step}` : step), badge(state),
      open?.waiting === 'signal' && signalButton(saga, open.subject),
      (open || isStuck) && skipButton(saga, phase),
      to !== undefined && [h('small', {}, duration(Math.max(0, to - from))), bar(share(from), share(to) + 0.01, toneOf(state))]),
    earlierAttempts(earlier, entry => attempt(saga, entry)),
    entries.slice(-1).map(entry => attempt(saga, entry)),
    open && h('small', {}, waitText(open)));
}

export const saga = {
  tab: 'Sagas',
  head: () => null,
  load: ({ id }) => get(path`v1/sagas/${id}`),
  body(found) {
    const end = Math.max(found.changedUnixMs, found.next ? Date.now() : 0);
    const waitsForAttempt = found.next?.some(open => open.waiting ? ['start', 'person'].includes(open.waiting) : open.dueUnixMs > end);
    const problem = found.stuck ?? found.error;
    return [
      heading(found.id, badge(found.status), h('div', { class: 'buttons' },
        (found.status === 'stuck' || waitsForAttempt) && retryButton(found),
        (found.status === 'running' || (found.status === 'stuck' && !found.error)) && cancelButton(found))),
      problem && h('p', { class: `note ${found.stuck ? 'bad' : 'warn'}` }, visible(problem)),
      h('div', { class: 'card' }, facts({
        'Definition': link(found.definition, 'sagas', { definition: found.definition }),
        'Version': found.version,
        'Started': time(found.startedUnixMs),
        'Last moved': time(found.changedUnixMs),
        'Duration': duration(end - found.startedUnixMs),
        'Parent': found.parent && link(found.parent, 'saga', { id: found.parent }),
        'Children': found.children?.map(id => [link(id, 'saga', { id }), ' ']),
      })),
      section('Timeline', h('ol', { class: 'card timeline' }, phasesOf(found).map(phase => timelineItem(found, phase, end)))),
      section('Input', json(found.input)),
    ];
  },
};
