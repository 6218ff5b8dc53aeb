// The entities of workflows: their list, and one with its state and lock.

import { get, path } from './api.js';
import { h } from './dom.js';
import { number, time, visible } from './format.js';
import { instanceLink } from './links.js';
import { badge, choices, empty, facts, field, heading, link, pager, search, section, table } from './parts.js';
import { valueBlock } from './values.js';
import { summary, waitTable } from './waits.js';

export const entities = {
  tab: 'Workflows',
  head: ({ prefix, locked }) => [
    heading('Entities', search('entities', { locked }, 'Show', field('ID begins with', 'prefix', prefix, { placeholder: '@name@' }))),
    h('p', { class: 'filters' }, choices('entities', { prefix, locked }, 'locked', [undefined, 'true'], each => each ? 'locked' : 'all')),
  ],
  load: ({ prefix, locked, after }) => get('v1/entities', { prefix, locked, after, limit: 50 }),
  body: (page, values) => [
    table([
      ['Entity', each => instanceLink(each.id), 'text'],
      ['Updated', each => each.updatedAt && time(each.updatedAt)],
      ['Messages', each => number(each.backlog), 'number'],
      ['Locked by', each => each.lockedBy && instanceLink(each.lockedBy), 'text'],
      ['Waits for', each => summary(each.waits), 'text main'],
    ], page.entities, each => each.id, page.next ? 'No entity matches so far.' : 'No entity matches.'),
    pager(
      values.after && link('First', 'entities', { ...values, after: null }),
      page.next && link('More', 'entities', { ...values, after: page.next })),
  ],
};

export const entity = {
  tab: 'Workflows',
  head: () => null,
  load: ({ id }) => get(path`v1/entities/${id}`),
  body: found => [
    heading(visible(found.id), found.isLocked && badge('locked', 'warn')),
    h('div', { class: 'card' }, facts({
      'Updated': found.updatedAt ? time(found.updatedAt) : undefined,
      'Messages that wait': number(found.backlog),
      'Locked by': found.lockedBy ? instanceLink(found.lockedBy) : undefined,
      'Dropped signal': found.droppedSignal ? visible(found.droppedSignal) : undefined,
    })),
    found.waits.length > 0 && section('Waits for', waitTable(found.id, found.waits)),
    section('State', found.hasState ? valueBlock(found.state) : empty('It has no state.')),
  ],
};
