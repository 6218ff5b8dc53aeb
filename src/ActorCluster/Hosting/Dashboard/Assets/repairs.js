// The buttons of a failed item in a timeline. The node names the repairs that apply, and that the user may make.

import { confirmed, reasonField } from './actions.js';
import { path, post } from './api.js';
import { cancelButton, retryStepButton, rewindButton } from './changes.js';
import { redriveButton } from './deadletters.js';
import { visible } from './format.js';

const retryTableButton = ({ topic, title }, { table, offset }) => confirmed('Retry now', {
  question: `Retry the parked rows of ${visible(title)}?`,
  effect: 'The application tries all parked streams of this table again, within a few seconds.',
  input: reasonField(),
  yes: 'Retry the rows',
  no: 'Leave them',
  done: 'The retry is requested.',
}, ({ reason }) => post(path`v1/topics/${topic}/tables/${table}/retry`, { offset, reason }));

const buttons = {
  'group redrive': ({ topic, id }, { offset }) => redriveButton(topic, id, offset),
  'table retry': retryTableButton,
  'workflow retry': ({ id }, { task, activity }) => retryStepButton('Retry now', id, `the failing step of ${id}`, { task, activity }),
  'workflow rewind': ({ id }) => rewindButton(id),
  'workflow cancel': ({ id }) => cancelButton(id),
};

export const repairButtons = item => item.repairs.map(repair => buttons[`${item.kind} ${repair.action}`](item, repair));
