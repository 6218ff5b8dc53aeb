// One workflow instance with the steps of its code, and what a person can do to it.

import { get, path } from './api.js';
import {
  cancelButton, purgeButton, restartButton, resumeButton, rewindButton, signalButton, suspendButton, terminateButton,
} from './changes.js';
import { h } from './dom.js';
import { causesOf, startedBy } from './explain.js';
import { bytes, counted, duration, number, time, visible } from './format.js';
import { badge, block, facts, heading, link, pager, section } from './parts.js';
import { stepItem } from './step.js';
import { valueBlock } from './values.js';
import { waitTable } from './waits.js';

const ended = ['completed', 'failed', 'terminated'];

const buttons = ({ id, status, isCanceling }) => ended.includes(status)
  ? [status === 'failed' && rewindButton(id), restartButton(id), purgeButton(id)]
  : [
    signalButton(id), status === 'suspended' ? resumeButton(id) : suspendButton(id), !isCanceling && cancelButton(id), terminateButton(id),
  ];

function stepSection({ steps, next }, values, began, end) {
  const shown = steps.filter(step => values.own || step.kind !== 'own');
  const ownCount = steps.filter(step => step.kind === 'own').length;
  return section('Steps',
    shown.length > 0 && h('ol', { class: 'card timeline' }, shown.map(step => stepItem(step, began, end))),
    pager(
      ownCount > 0 && (values.own
        ? link('Hide internal steps', 'workflow', { ...values, own: null })
        : link(`Show ${counted(ownCount, 'internal step')}`, 'workflow', { ...values, own: true })),
      link('Raw history', 'history', { id: values.id }),
      values.after && link('First', 'workflow', { ...values, after: null }),
      next && link('Later', 'workflow', { ...values, after: next })));
}

export const workflow = {
  tab: 'Workflows',
  head: () => null,
  async load({ id, after }) {
    const [found, page, causes] = await Promise.all([
      get(path`v1/workflows/${id}`), get(path`v1/workflows/${id}/steps`, { after }), causesOf(id),
    ]);
    return { found, page, causes };
  },
  body({ found, page, causes }, values) {
    const isEnded = ended.includes(found.status);
    const [began, end] = [Date.parse(found.createdAt), Math.max(Date.parse(found.updatedAt), isEnded ? 0 : Date.now())];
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
        'Started by': startedBy(found.id, causes),
      })),
      found.waits.length > 0 && section('Waits for', waitTable(found.id, found.waits),
        found.waitCount > found.waits.length && h('p', {}, `And ${number(found.waitCount - found.waits.length)} more.`)),
      found.afterCancel && section('After the cancel',
        h('div', { class: 'card' }, found.afterCancel.map(step => h('div', {}, visible(step))))),
      found.droppedSignals && section('Dropped signals',
        h('div', { class: 'card' }, found.droppedSignals.map(signal => h('div', {}, visible(signal))))),
      found.customStatus && section('Custom status', valueBlock(found.customStatus)),
      stepSection(page, values, began, end),
      found.input && section('Input', valueBlock(found.input)),
      found.output && section('Output', valueBlock(found.output)),
      found.failure?.stackTrace && section('Stack trace', block(found.failure.stackTrace)),
    ];
  },
};
