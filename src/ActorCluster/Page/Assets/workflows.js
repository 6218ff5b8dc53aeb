// The list of workflow instances, and the workers with the parked work and the subscriptions.

import { get } from './api.js';
import { h } from './dom.js';
import { number, shorten, time, visible } from './format.js';
import { address, badge, field, folded, heading, link, pager, search, section, table } from './parts.js';
import { parkedTable } from './workflow.js';

const statuses = ['pending', 'running', 'suspended', 'completed', 'failed', 'terminated'];

const problem = ({ failure, parked }) => failure ? visible(shorten(`${failure.type}: ${failure.message}`)) : parked > 0 && badge('parked');

export const workflows = {
  tab: 'Workflows',
  head: ({ status, prefix, name }) => [
    heading('Workflows', link('Workers, parked work and subscriptions', 'workers'),
      search('workflows', { status }, 'Show', field('ID begins with', 'prefix', prefix), field('Workflow', 'name', name))),
    h('p', { class: 'filters' }, [undefined, ...statuses].map(each =>
      h('a', { 'href': address('workflows', { status: each, prefix, name }), 'aria-current': each === status }, each ?? 'all'))),
  ],
  load: ({ status, prefix, name, after }) => get('v1/workflows', { status, prefix, name: name?.trim(), after, limit: 50 }),
  body: (page, values) => [
    table([
      ['Instance', each => link(visible(each.id), 'workflow', { id: each.id }), 'text'],
      ['Workflow', each => visible(each.name), 'text'],
      ['Status', each => badge(each.status)],
      ['Created', each => time(each.createdAt)],
      ['Updated', each => time(each.updatedAt)],
      ['Problem', problem, 'text main'],
    ], page.workflows, each => each.id, page.next ? 'No instance matches so far.' : 'No instance matches.'),
    pager(
      values.after && link('First', 'workflows', { ...values, after: null }),
      page.next && link('More', 'workflows', { ...values, after: page.next })),
  ],
};

const held = title => [title, each => `${number(each[title.toLowerCase()])} of ${number(each[`max${title}`])}`, 'number'];

export const workers = {
  tab: 'Workflows',
  head: () => heading('Workers'),
  load: async () => Object.assign({}, ...await Promise.all(
    [get('v1/workers'), get('v1/parked-work', { limit: 50 }), get('v1/workflow-subscriptions')])),
  body: ({ workers: connected, queued, unserved, items, subscriptions }) => [
    queued > 0 && h('p', { 'class': 'note warn', 'data-key': 'queued' }, `Items that wait for a worker: ${number(queued)}`),
    unserved.length > 0 && h('p', { 'class': 'note warn', 'data-key': 'unserved' },
      `No worker accepts: ${visible(unserved.map(each => each.version ? `${each.name} (${each.version})` : each.name).join(', '))}`),
    table([
      ['Address', each => visible(each.address), 'text'],
      ['Node', each => each.node],
      ['User', each => each.user && visible(each.user)],
      ['Connected', each => time(each.connectedAt)],
      ...['Turns', 'Activities', 'Entities'].map(held),
      ['Accepts', each => each.accepts.length === 0 ? 'all' : folded(each.accepts.join(', ')), 'text main'],
    ], connected, null, 'No worker is connected.'),
    section('Parked work', parkedTable(items)),
    section('Subscriptions', table([
      ['Topic', each => link(each.topic, 'topic', { name: each.topic }), 'text'],
      ['Group', each => each.group, 'text'],
      ['Action', each => each.action],
      ['Workflow', each => link(visible(each.workflow), 'workflows', { name: each.workflow }), 'text'],
      ['Event type', each => visible(each.eventType ?? 'all'), 'text main'],
    ], subscriptions, each => `${each.topic} ${each.group}`, 'No topic starts or signals a workflow.')),
  ],
};
