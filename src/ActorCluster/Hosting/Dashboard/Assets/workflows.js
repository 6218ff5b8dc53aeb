// The list of workflow instances, and the workers with the parked work and the subscriptions.

import { confirmed, pending, reasonField, unchanged } from './actions.js';
import { get, post } from './api.js';
import { countOf } from './cluster.js';
import { h } from './dom.js';
import { duration, number, shorten, time, visible } from './format.js';
import { limitTable } from './limits.js';
import { badge, choices, field, folded, heading, link, pager, search, section, table } from './parts.js';
import { parkedTable, problems, summary } from './waits.js';

const statuses = ['pending', 'running', 'suspended', 'completed', 'failed', 'terminated'];
const pageSize = 50;

/** A node ends a page after a while, however few instances match. The list asks for so many before it offers "More". */
const maxRequests = 10;

const bulkEffects = {
  Retry: 'Their parked, failing and mismatched work gets a new attempt; with an activity in the filter, also its running attempts.',
  Rewind: 'What made them fail runs again.',
  Dismiss: 'They stay failed, and cause no more warnings.',
  Cancel: 'Their compensations run, and then they end. So do their children.',
  Terminate: 'They end at once. No compensation runs, and their children go on.',
};

const filterOf = ({ status, problem, prefix, name, activity, tag, waited }) =>
  ({ status, problem, prefix, name: name?.trim(), activity: activity?.trim(), tag, waited });

/** Goes through all pages of a change while `element` is shown, and keeps the count in it. Returns the counts. */
async function changeAll(verb, query, element, words) {
  let [changed, matched, after, delay] = [0, 0, null, null];
  do {
    const page = await post(`v1/workflow-changes/${verb.toLowerCase()}`, { ...query, after, limit: 500 });
    changed += page.workflows.filter(each => each.isChanged).length;
    matched += page.workflows.length;
    delay ??= page.workflows.find(each => each.delay)?.delay;
    after = page.next;
    element.textContent = `${words} ${number(changed)} of ${number(matched)} matching instances${after ? ' so far…' : '.'}`;
  } while (after && element.isConnected);
  return { changed, matched, delay, isStopped: Boolean(after) };
}

function reportOfAll({ changed, matched, delay, isStopped }) {
  const done = `Changed ${number(changed)} of ${number(matched)} matching instances.`;
  if (isStopped) {
    return pending(`${done} The others were not reached, because the dialog was closed.`);
  }
  if (changed === 0) {
    return unchanged(matched === 0 ? 'no instance matches any more' : 'it applies to none of the matching instances');
  }
  return delay ? pending(`${done} At least one ${delay}.`) : done;
}

/** Its dialog shows a dry run. */
function bulkButton(verb, filter) {
  const [preview, progress] = [h('b', {}, 'Counting…'), h('span')];
  const button = confirmed(`${verb} all`, {
    question: `${verb} all matching instances?`,
    effect: [bulkEffects[verb], ' ', preview],
    input: [reasonField(), progress],
    yes: `${verb} the workflows`,
    no: ['Cancel', 'Terminate'].includes(verb) ? 'Keep them running' : 'Leave them',
    done: reportOfAll,
  }, ({ reason }) => changeAll(verb, { ...filter, reason }, progress, 'Changed'));
  const open = button.onclick;
  button.onclick = () => {
    open();
    changeAll(verb, { ...filter, dryRun: true }, preview, 'This would change').catch(error => { preview.textContent = error.message; });
  };
  return button;
}

function bulkButtons(filter) {
  const verbs = { failed: ['Rewind', 'Dismiss'], completed: [], terminated: [] }[filter.problem === 'failed' ? 'failed' : filter.status]
    ?? ['Retry', 'Cancel', 'Terminate'];
  return Object.values(filter).some(Boolean) && verbs.map(verb => bulkButton(verb, filter));
}

const stateOf = ({ failure, waits, waitCount }) => failure && waits.length === 0
  ? h('span', { class: 'error' }, visible(shorten(`${failure.type}: ${failure.message}`)))
  : summary(waits, waitCount);

export const workflows = {
  tab: 'Workflows',
  head(values) {
    const filter = filterOf(values);
    const { status, problem, prefix, name, activity, tag, waited } = filter;
    const isNarrowed = [problem, prefix, name, activity, tag, waited].some(Boolean);
    return [
      heading('Workflows', link('Workers, parked work and subscriptions', 'workers'), '·', link('Entities', 'entities'),
        search('workflows', { status, problem }, 'Show',
          field('ID begins with', 'prefix', prefix), field('Workflow', 'name', name), field('Activity', 'activity', activity),
          field('Tag', 'tag', tag, { placeholder: 'name=value' }), field('Has waited', 'waited', waited, { placeholder: '2h' }))),
      h('p', { class: 'filters' }, choices('workflows', filter, 'status', [undefined, ...statuses],
        each => [each ?? 'all', !isNarrowed && countOf('workflows', each)])),
      h('p', { class: 'filters' }, h('small', {}, 'Problem'),
        choices('workflows', filter, 'problem', [undefined, 'any', ...Object.keys(problems)], each => each ?? 'no filter')),
    ];
  },
  async load(values) {
    const page = { workflows: [], next: values.after };
    let requests = 0;
    do {
      const more = await get('v1/workflows', { ...filterOf(values), after: page.next, limit: pageSize - page.workflows.length });
      page.workflows.push(...more.workflows);
      page.next = more.next;
    } while (page.next && page.workflows.length < pageSize && ++requests < maxRequests);
    return page;
  },
  body: (page, values) => [
    table([
      ['Instance', each => link(visible(each.id), 'workflow', { id: each.id }), 'text'],
      ['Workflow', each => visible(each.name), 'text'],
      ['Status', each => [badge(each.status), each.isCanceling && badge('canceled')]],
      ['Created', each => time(each.createdAt)],
      ['Updated', each => time(each.updatedAt)],
      ['Waits for, or failure', stateOf, 'text main'],
    ], page.workflows, each => each.id, page.next ? 'No instance matches so far.' : 'No instance matches.'),
    pager(
      page.workflows.length > 0 && bulkButtons(filterOf(values)),
      values.after && link('First', 'workflows', { ...values, after: null }),
      page.next && link('More', 'workflows', { ...values, after: page.next })),
  ],
};

const held = title => [title, each => `${number(each[title.toLowerCase()])} of ${number(each[`max${title}`])}`, 'number'];

export const workers = {
  tab: 'Workflows',
  head: () => heading('Workers'),
  load: async () => Object.assign({}, ...await Promise.all(
    [get('v1/workers'), get('v1/parked-work', { limit: 50 }), get('v1/workflow-subscriptions'), get('v1/workflow-limits')])),
  body: ({ workers: connected, queued, queues, items, subscriptions, limits }) => [
    queued > 0 && h('p', { 'class': 'note warn', 'data-key': 'queued' }, `Items that wait for a worker: ${number(queued)}`),
    table([
      ['Address', each => visible(each.address), 'text'],
      ['Node', each => each.node],
      ['User', each => each.user && visible(each.user)],
      ['Connected', each => time(each.connectedAt)],
      ...['Turns', 'Activities', 'Entities'].map(held),
      ['Accepts', each => each.accepts.length === 0 ? 'all' : folded(each.accepts.join(', ')), 'text main'],
    ], connected, null, 'No worker is connected.'),
    queues.length > 0 && section('Queues', table([
      ['Work', each => visible(each.work), 'text main'],
      ['Cause', each => each.isUnserved ? badge('no worker accepts it', 'warn') : 'The workers have no room'],
      ['Oldest item', each => each.since && duration(Math.max(0, Date.now() - Date.parse(each.since))), 'number'],
    ], queues, each => each.work)),
    limits.length > 0 && section('Limits', limitTable(limits)),
    items.length > 0 && section('Parked work', parkedTable(items)),
    subscriptions.length > 0 && section('Subscriptions', table([
      ['Topic', each => link(each.topic, 'topic', { name: each.topic }), 'text'],
      ['Group', each => each.group, 'text'],
      ['Action', each => each.action],
      ['Workflow', each => link(visible(each.workflow), 'workflows', { name: each.workflow }), 'text'],
      ['Event type', each => visible(each.eventType ?? 'all'), 'text main'],
    ], subscriptions, each => `${each.topic} ${each.group}`)),
  ],
};
