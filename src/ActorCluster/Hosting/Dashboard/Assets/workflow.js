// One workflow instance as a timeline, with what a person can do to it.

import { action, confirmed } from './actions.js';
import { get, path, remove } from './api.js';
import { h } from './dom.js';
import { causesOf, startedBy } from './explain.js';
import { bytes, duration, number, time, visible } from './format.js';
import { address, badge, block, facts, field, heading, link, pager, section } from './parts.js';
import { stepItem } from './step.js';
import { stepsOf } from './steps.js';
import { valueBlock } from './values.js';
import { change, waitTable } from './waits.js';

const stepsShown = 200;
const ended = ['completed', 'failed', 'terminated'];

const withReason = (id, label, effect, done) => confirmed(
  label, { question: `${label} ${id}?`, effect, input: field('Reason', 'reason'), done },
  ({ reason }) => change(id, label.toLowerCase(), { reason }));

const signalButton = id => confirmed('Signal', {
  question: `Raise an event in ${id}?`,
  effect: 'The instance gets it now, or when it next waits for an event of this name.',
  input: [field('Name', 'name', '', { required: true }), field('Data, if any (JSON)', 'data')],
  done: 'The event is raised.',
}, ({ name, data }) => change(id, 'signal', { name }, data));

const purgeButton = id => confirmed('Purge', {
  question: `Purge ${id}?`,
  effect: 'Its history is deleted, and its ID is free again.',
  done: `${id} is purged.`,
}, () => remove(path`v1/workflows/${id}`).then(() => { location.hash = address('workflows'); }));

const restartButton = id => confirmed('Restart', {
  question: `Restart ${id}?`,
  effect: 'All its steps run again, with the same input. Its history is deleted.',
  done: `${id} is restarted.`,
}, () => change(id, 'restart'));

const buttons = ({ id, status, isCanceling }) => ended.includes(status)
  ? [status === 'failed' && withReason(id, 'Rewind', 'What made it fail runs again.', `${id} goes on.`), restartButton(id), purgeButton(id)]
  : [
    signalButton(id),
    action(status === 'suspended' ? 'Resume' : 'Suspend', 'Done.', async () => change(id, status === 'suspended' ? 'resume' : 'suspend')),
    !isCanceling && withReason(id, 'Cancel', 'Its compensations run, and then it ends. So do its children.', `${id} is canceled.`),
    withReason(id, 'Terminate', 'It ends at once. No compensation runs, and its children go on.', `${id} is terminated.`),
  ];

export const workflow = {
  tab: 'Workflows',
  head: () => null,
  async load({ id, after }) {
    const [found, history, causes] = await Promise.all([
      get(path`v1/workflows/${id}`), get(path`v1/workflows/${id}/history`, { after }), causesOf(id),
    ]);
    return { found, history, causes };
  },
  body({ found, history, causes }, values) {
    const isEnded = ended.includes(found.status);
    const [began, end] = [Date.parse(found.createdAt), Math.max(Date.parse(found.updatedAt), isEnded ? 0 : Date.now())];
    const [steps, from] = [stepsOf(history.events), Number(values.from) || 0];
    return [
      heading(visible(found.id), badge(found.status), found.isCanceling && badge('canceled'),
        h('div', { class: 'buttons' }, buttons(found))),
      found.failure && h('p', { class: 'note bad' }, visible(`${found.failure.type}: ${found.failure.message}`)),
      h('div', { class: 'card' }, facts({
        'Workflow': link(visible(found.name), 'workflows', { name: found.name }),
        'Version': found.version ? visible(found.version) : undefined,
        'Task hub': found.taskHub ? visible(found.taskHub) : undefined,
        'Tags': found.tags ? visible(Object.entries(found.tags).map(tag => tag.join('=')).join(', ')) : undefined,
        'Created': time(began),
        'Duration': duration(end - began),
        'History': `${number(found.historyEvents)} events, ${bytes(found.historyBytes)}`,
        'Parent': found.parent ? link(visible(found.parent), 'workflow', { id: found.parent }) : undefined,
        'Started by': causes ? startedBy(found.id, causes) : undefined,
      })),
      found.waits.length > 0 && section('Waits for', waitTable(found.id, found.waits),
        found.waitCount > found.waits.length && h('p', {}, `And ${number(found.waitCount - found.waits.length)} more.`)),
      found.afterCancel && section('After the cancel',
        h('div', { class: 'card' }, found.afterCancel.map(step => h('div', {}, visible(step))))),
      found.droppedSignals && section('Dropped signals',
        h('div', { class: 'card' }, found.droppedSignals.map(signal => h('div', {}, visible(signal))))),
      found.customStatus && section('Custom status', valueBlock(found.customStatus)),
      steps.length > 0 && section('Timeline', h('ol', { class: 'card timeline' },
        steps.slice(from, from + stepsShown).map(step => stepItem(step, began, end, isEnded || Boolean(history.next))))),
      pager(
        (from > 0 || values.after) && link('First', 'workflow', { id: found.id }),
        from + stepsShown < steps.length
          ? link('Later', 'workflow', { ...values, from: from + stepsShown })
          : history.next && link('Later', 'workflow', { id: found.id, after: history.next })),
      found.input && section('Input', valueBlock(found.input)),
      found.output && section('Output', valueBlock(found.output)),
      found.failure?.stackTrace && section('Stack trace', block(found.failure.stackTrace)),
    ];
  },
};
