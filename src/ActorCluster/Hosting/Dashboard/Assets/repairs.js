// The buttons of a failed item in a timeline. The node names the repairs that apply, and that the user may make.

import { confirmed, reasonField } from './actions.js';
import { path, post } from './api.js';
import { visible } from './format.js';
import { change } from './waits.js';

async function redrive({ topic, id }, { offset }, reason) {
  const { count } = await post(path`v1/topics/${topic}/groups/${id}/redrive`, { reason }, { offsets: [offset] });
  if (count === 0) {
    throw new Error('Neither the topic nor the dead-letter topic has this event any more.');
  }
}

async function changeWorkflow({ id }, { action, task, activity }, reason) {
  const { changed } = await change(id, action, { task, activity, reason });
  if (changed === 0) {
    throw new Error('Nothing was changed, because the workflow has moved on.');
  }
}

const retryTable = ({ topic }, { table, offset }, reason) => post(path`v1/topics/${topic}/tables/${table}/retry`, { offset, reason });

const plans = {
  'group redrive': {
    label: 'Redrive',
    question: name => `Redrive this event to ${name}?`,
    effect: 'The group gets this one event again. Its other dead letters stay.',
    done: 'The event is back in its group.',
    send: redrive,
  },
  'table retry': {
    label: 'Retry now',
    question: name => `Retry the parked rows of ${name}?`,
    effect: 'The application tries all parked streams of this table again, within a few seconds.',
    done: 'The retry is requested.',
    send: retryTable,
  },
  'workflow retry': {
    label: 'Retry now',
    question: name => `Retry the failing step of ${name}?`,
    effect: 'A new attempt begins now. An attempt that still runs may have its effect as well.',
    done: 'A new attempt begins.',
    send: changeWorkflow,
  },
  'workflow rewind': {
    label: 'Rewind',
    question: name => `Rewind ${name}?`,
    effect: 'The step that made it fail runs again.',
    done: 'The workflow goes on.',
    send: changeWorkflow,
  },
  'workflow cancel': {
    label: 'Cancel',
    question: name => `Cancel ${name}?`,
    effect: 'Its compensations run, and then it ends. So do its children.',
    done: 'The workflow is canceled.',
    send: changeWorkflow,
  },
};

export const repairButtons = item => item.repairs.map(repair => {
  const { label, question, effect, done, send } = plans[`${item.kind} ${repair.action}`];
  return confirmed(
    label, { question: question(visible(item.title)), effect, input: reasonField(), done }, ({ reason }) => send(item, repair, reason));
});
