// One step of a workflow. The node finds the steps in the history, and names them.

import { commitLines } from './commit.js';
import { h } from './dom.js';
import { counted, duration, time, visible } from './format.js';
import { instanceLink } from './links.js';
import { badge, bar, folded, link, toneOf } from './parts.js';
import { fields } from './values.js';

const openOutcomes = ['waiting', 'retrying'];
const kinds = { child: 'child workflow', signal: 'signal', send: 'signal', entity: 'entity', own: 'internal' };
const joints = { send: ' to ', entity: ' of ', lock: ' of ' };

export const outcomeText = outcome => outcome === 'timedout' ? 'timed out' : outcome;

function titleOf({ kind, name, targets, topic, key, dueAt }) {
  if (kind === 'timer') {
    return `timer until ${time(dueAt)}`;
  }
  if (kind === 'child') {
    return link(visible(name), 'workflow', { id: targets[0] });
  }
  if (kind === 'wait') {
    return link(visible(name), 'stream', { name: topic, key });
  }
  return [visible(name), joints[kind] && targets.map((id, i) => [i === 0 ? joints[kind] : ', ', instanceLink(id)])];
}

const line = (label, content) => content && h('div', { class: 'line' }, h('small', {}, label), h('div', {}, content));

const operatorLine = ({ outcome, operator, reason }) => (outcome === 'skipped' || operator || reason) && line('operator', [
  `${outcome === 'skipped' ? 'Skipped' : 'Failed'} by ${visible(operator ?? 'an operator')}`, reason && [': ', h('q', {}, visible(reason))],
]);

const earlierLines = ({ attempts, earlier }) => attempts > 1 && h('details', { 'data-key': 'earlier' },
  h('summary', {}, h('small', {}, counted(attempts - 1, 'earlier attempt'))),
  attempts - 1 > earlier.length && h('small', {}, `The last ${earlier.length} are shown.`),
  earlier.map(({ at, error, target }) => line(time(at), [folded(error), target && h('div', {}, instanceLink(target))])));

function detailsOf(step) {
  const { kind, outcome, input, result, error, commit, committed, dueAt } = step;
  const isOfCode = kind !== 'operator' && kind !== 'signal';
  return [
    operatorLine(step),
    line(isOfCode ? 'input' : kind === 'signal' ? 'data' : 'reason', input && fields(input)),
    commit && (commitLines(commit, committed, outcome === 'completed') ?? [['input', fields(commit)]]).map(each => line(...each)),
    line(outcome === 'skipped' ? 'given result' : 'result', result && fields(result)),
    line(outcome === 'refused' ? 'refusal' : 'error', error && h('span', { class: 'error' }, folded(error))),
    line('next attempt', outcome === 'retrying' && dueAt && time(dueAt)),
    earlierLines(step),
  ];
}

/** While a step is open, its latest attempt may not have begun. So only those that have failed are counted. */
function attemptsOf({ outcome, attempts, dueAt }) {
  if (outcome === 'retrying') {
    return counted(dueAt ? attempts : attempts - 1, 'failed attempt');
  }
  return attempts > 1 && (outcome === 'skipped' ? counted(attempts - 1, 'failed attempt') : counted(attempts, 'attempt'));
}

/** `began` and `end` are the times of the instance. */
export function stepItem(step, began, end) {
  const { number, kind, outcome, startedAt, endedAt, isCompensation } = step;
  const from = Date.parse(startedAt);
  const to = endedAt ? Date.parse(endedAt) : openOutcomes.includes(outcome) ? end : undefined;
  const share = at => 0.99 * (at - began) / Math.max(1, end - began);
  const attempts = attemptsOf(step);
  return h('li', { 'class': toneOf(outcome), 'data-key': `step ${number}` },
    h('div', { class: 'heading' },
      kinds[kind] && h('span', { class: 'kind' }, kinds[kind]),
      h('h3', {}, titleOf(step)),
      badge(kind === 'signal' ? 'received' : outcomeText(outcome), toneOf(outcome)),
      attempts && badge(attempts, 'warn'),
      isCompensation && badge('compensation'),
      h('small', {}, time(from), to !== undefined && ` · ${duration(Math.max(0, to - from))}`),
      to !== undefined && bar(share(from), share(to) + 0.01, toneOf(outcome))),
    detailsOf(step));
}
