import { get } from './api.js';
import { cluster, countOf } from './cluster.js';
import { h } from './dom.js';
import { shorten, time, visible } from './format.js';
import { badge, choices, field, heading, link, pager, search, table } from './parts.js';
import { retryButton, waitText } from './saga.js';

const statuses = ['stuck', 'running', 'compensating', 'completed', 'compensated'];

const summary = saga => saga.stuck ?? saga.next?.map(open => `${open.step}: ${waitText(open)}`).join('; ') ?? saga.error ?? '';

/** The definitions of a user who may not read all sagas. */
const ownDefinitions = () => cluster.work.value?.definitions ?? [];

export const sagas = {
  tab: 'Sagas',
  head: ({ status, prefix, definition }) => [
    heading('Sagas',
      search('sagas', { status }, 'Show', field('ID begins with', 'prefix', prefix), field('Definition', 'definition', definition))),
    h('p', { class: 'filters' }, choices('sagas', { status, prefix, definition }, 'status', [undefined, ...statuses],
      each => [each ?? 'all', !prefix && !definition && countOf('sagas', each)])),
    ownDefinitions().length > 0 && h('p', { class: 'filters' }, h('small', {}, 'You may read'),
      choices('sagas', { status, prefix, definition: definition || ownDefinitions()[0] }, 'definition', ownDefinitions())),
  ],
  load: ({ status, prefix, definition, after }) =>
    get('v1/sagas', { status, prefix: prefix?.trim(), definition: definition?.trim() || ownDefinitions()[0], after, limit: 50 }),
  body: (page, values) => [
    table([
      ['Saga', each => link(each.id, 'saga', { id: each.id }), 'text'],
      ['Definition', each => each.definition, 'text'],
      ['Status', each => badge(each.status)],
      ['Started', each => time(each.startedUnixMs)],
      ['Step', each => visible(shorten(summary(each))) || null, 'text main'],
      ['Actions', each => each.status === 'stuck' && retryButton(each), 'actions'],
    ], page.sagas, each => each.id, 'No saga matches.'),
    pager(
      values.after && link('Newest', 'sagas', { ...values, after: null }),
      page.next && link('Older', 'sagas', { ...values, after: page.next })),
  ],
};
