// The buttons that change a workflow instance as a whole, and their reports.

import { action, confirmed, pending, reasonField, unchanged } from './actions.js';
import { path, post, remove } from './api.js';
import { visible } from './format.js';
import { address, field } from './parts.js';

export const change = (id, verb, query, body) => post(path`v1/workflows/${id}/${verb}`, query, body);

/** `why` says what it means if the node has changed nothing. */
export const reportOf = (done, why) => ({ changed, delay, outcome }) =>
  changed === 0 ? unchanged(why)
  : delay ? pending(`${delay.replace(/^./, first => first.toUpperCase())}.`)
  : outcome ? `${done.replace(/\.$/, '')}: ${outcome}.`
  : done;

export const movedOn = 'the workflow has moved on';

const withReason = (id, label, texts) => confirmed(
  label, { question: `${label} ${visible(id)}?`, input: reasonField(), ...texts },
  ({ reason }) => change(id, label.toLowerCase(), { reason }));

export const cancelButton = id => withReason(id, 'Cancel', {
  effect: 'Its compensations run, and then it ends. So do its children.',
  yes: 'Cancel the workflow',
  no: 'Keep it running',
  done: reportOf(`${id} is canceled, and ends after its compensations.`, 'the workflow has ended, or was canceled already'),
});

export const terminateButton = id => withReason(id, 'Terminate', {
  effect: 'It ends at once. No compensation runs, and its children go on.',
  yes: 'Terminate the workflow',
  no: 'Keep it running',
  done: reportOf(`${id} is terminated.`, 'the workflow had ended already'),
});

export const rewindButton = id => withReason(id, 'Rewind', {
  effect: 'The step that made it fail runs again.',
  yes: 'Rewind the workflow',
  no: 'Leave it failed',
  done: reportOf(`${id} is rewound.`, movedOn),
});

export const dismissButton = id => withReason(id, 'Dismiss', {
  question: `Dismiss the failure of ${visible(id)}?`,
  effect: 'The instance stays failed, and causes no more warnings.',
  yes: 'Dismiss the failure',
  no: 'Keep the warning',
  done: reportOf(`The failure of ${id} is dismissed.`, 'the workflow has no open failure'),
});

/** `choice` names the task or the activity; without both, the node retries the parked work. */
export const retryStepButton = (label, id, name, choice) => confirmed(label, {
  question: `Retry ${visible(name)}?`,
  effect: 'The next attempt is queued now. An attempt that still runs may have its effect as well.',
  input: reasonField(),
  yes: 'Retry the step',
  no: 'Keep waiting',
  done: reportOf('A new attempt is queued.', movedOn),
}, ({ reason }) => change(id, 'retry', { ...choice, reason }));

export const suspendButton = id =>
  action('Suspend', reportOf(`${id} is suspended.`, 'the workflow has ended, or was suspended already'), async () => change(id, 'suspend'));

export const resumeButton = id =>
  action('Resume', reportOf(`${id} is resumed.`, 'the workflow was not suspended'), async () => change(id, 'resume'));

export const signalButton = id => confirmed('Signal', {
  question: `Send a signal to ${visible(id)}?`,
  effect: 'The instance gets it now, or when it next waits for a signal of this name.',
  input: [field('Name', 'name', '', { required: true }), field('Data, if any (JSON)', 'data')],
  yes: 'Send the signal',
  no: 'Send nothing',
  done: reportOf('The signal is sent.', 'the workflow has ended'),
}, ({ name, data }) => change(id, 'signal', { name }, data));

export const purgeButton = id => confirmed('Purge', {
  question: `Purge ${visible(id)}?`,
  effect: 'Its history is deleted, and its ID is free again.',
  yes: 'Purge the workflow',
  no: 'Keep it',
  done: reportOf(`${id} is purged.`, 'the workflow was purged already'),
}, async () => {
  const response = await remove(path`v1/workflows/${id}`);
  location.hash = address('workflows');
  return response;
});

export const restartButton = id => confirmed('Restart', {
  question: `Restart ${visible(id)}?`,
  effect: 'All its steps run again, with the same input. Its history is deleted.',
  yes: 'Restart the workflow',
  no: 'Keep it as it is',
  done: `${id} is restarted.`,
}, () => change(id, 'restart'));
