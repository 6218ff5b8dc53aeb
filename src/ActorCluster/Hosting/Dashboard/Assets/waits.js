// What a workflow instance or an entity waits for, and what a person can do about it. The node makes the text.

import { action, confirmed, reasonField } from './actions.js';
import { change, dismissButton, movedOn, reportOf, retryStepButton } from './changes.js';
import { h } from './dom.js';
import { duration, number, shorten, time, visible } from './format.js';
import { instanceLink, streamLink } from './links.js';
import { badge, field, folded, table } from './parts.js';

export const problems = { parked: 'bad', failed: 'bad', stalled: 'bad', mismatch: 'bad', unserved: 'warn', deadlock: 'bad', retrying: 'warn' };

const ownNames = { '__proto__': null, 'actorcluster.commit': 'the commit', 'actorcluster.stuck': 'a question to an operator' };

const problemOf = ({ problem }) => problem && badge(problem, problems[problem]);

const timeOf = ({ since, until }) =>
  until ? `until ${time(until)}` : since && `for ${duration(Math.max(0, Date.now() - Date.parse(since)))}`;

/** The most serious wait, for a list. */
export const summary = ([wait], count = 1) => wait && [
  problemOf(wait), ' ', visible(shorten(wait.text, 300)),
  h('div', {}, h('small', {}, [timeOf(wait), count > 1 && `and ${number(count - 1)} more`].filter(Boolean).join(', '))),
];

const noneParked = 'no work was parked any more';

const retryButton = id => action('Retry', reportOf(`The work of ${id} is queued again.`, noneParked), async () => change(id, 'retry'));

const skipButton = id => confirmed('Skip', {
  question: `Give up the parked work of ${id}?`,
  effect: 'A stuck compensation or a failed cleanup counts as done, so do that by hand first. An activity or an entity operation fails.',
  input: reasonField(),
  yes: 'Skip the work',
  no: 'Keep it parked',
  done: reportOf('The parked work is skipped.', noneParked),
}, ({ reason }) => change(id, 'skip', { reason }));

const parkedButtons = (id, kind) => [kind !== 'cleanup' && retryButton(id), kind !== 'turn' && skipButton(id)];

const outcomeOf = result => result === ''
  ? 'State the result that the workflow gets: null if its code reads none.'
  : `The workflow gets the result ${visible(shorten(result, 200))}, or a failed attempt if its code expects another type.`;

/** Asks for a skipped activity's result, and says what the workflow's code will see. */
function resultField() {
  const outcome = h('p', { class: 'note warn' }, outcomeOf(''));
  const input = field('Result (JSON)', 'result');
  input.oninput = ({ target }) => outcome.replaceChildren(outcomeOf(target.value.trim()));
  return [input, outcome];
}

/** Each attempt of a retry policy has a new task, which may come while a dialog is open. So the name is used where it is unique. */
function activityButtons(id, { taskId: task, activity, problem }, waits) {
  const choice = problem === 'retrying' && waits.filter(each => each.activity === activity).length === 1 ? { activity } : { task };
  const warning = 'An attempt that still runs may have its effect as well.';
  const isCommit = activity === 'actorcluster.commit';
  const name = visible(ownNames[activity] ?? activity);
  return [
    retryStepButton('Retry', id, name, choice),
    confirmed('Fail', {
      question: `Fail ${name}?`,
      effect: `The workflow gets an error that is not retried. ${warning}`,
      input: reasonField(),
      yes: 'Fail the step',
      no: 'Keep waiting',
      done: reportOf(`${name} has failed.`, movedOn),
    }, ({ reason }) => change(id, 'fail', { ...choice, reason })),
    confirmed('Skip', {
      question: `Skip ${name}?`,
      effect: isCommit ? 'The commit fails, and changes nothing.' : `The workflow stops waiting for the activity. ${warning}`,
      input: [!isCommit && resultField(), reasonField()],
      yes: 'Skip the step',
      no: 'Keep waiting',
      done: reportOf(`${name} is skipped.`, movedOn),
    }, ({ result, reason }) => change(id, 'skip', { ...choice, reason }, result?.trim())),
  ];
}

function buttonsOf(id, wait, waits) {
  if (Number.isInteger(wait.taskId) && wait.activity !== 'actorcluster.stuck') {
    return activityButtons(id, wait, waits);
  }
  if (wait.problem === 'failed') {
    return dismissButton(id);
  }
  // A wait for an entity has that entity's problem, whose page has the buttons.
  return !wait.target && (wait.problem === 'parked' ? parkedButtons(id, wait.kind) : wait.problem === 'mismatch' && retryButton(id));
}

const linksOf = ({ target, lockHolder, topic, key }) => topic
  ? h('div', {}, streamLink(topic, key))
  : [target, lockHolder].filter(Boolean).map(id => h('div', {}, instanceLink(id)));

export const waitTable = (id, waits) => table([
  ['Kind', each => problemOf(each) || badge(each.kind, 'busy')],
  ['What', each => [visible(each.text), linksOf(each)], 'text main'],
  ['Time', timeOf],
  ['Actions', each => buttonsOf(id, each, waits), 'actions'],
], waits);

export const parkedTable = items => table([
  ['Instance', each => instanceLink(each.id), 'text'],
  ['Work', each => ownNames[each.name] ?? `${each.kind} ${visible(each.name)}`, 'text'],
  ['Reason', each => folded(each.reason), 'text main'],
  ['Actions', each => parkedButtons(each.id, each.kind), 'actions'],
], items);
