// The raw history of a workflow instance, as its workers replay it.

import { get, path } from './api.js';
import { h } from './dom.js';
import { time, visible } from './format.js';
import { instanceLink } from './links.js';
import { badge, folded, heading, link, pager, table } from './parts.js';

const rowsShown = 500;

const contentOf = ({ data, failure, dueAt }) => [
  failure && h('div', { class: 'error' }, folded(`${failure.type}: ${failure.message}`)),
  data && folded(data),
  dueAt && ` due ${time(dueAt)}`,
];

export const history = {
  tab: 'Workflows',
  head: ({ id = '' }) => heading(['Raw history of ', instanceLink(id)]),
  load: ({ id, after }) => get(path`v1/workflows/${id}/history`, { after }),
  body({ events, next }, values) {
    const from = Number(values.from) || 0;
    return [
      table([
        ['Time', each => time(each.at)],
        ['Event', each => [each.kind, each.isSkipped && [' ', badge('skipped')]]],
        ['Task', each => each.taskId, 'number'],
        ['Name', each => visible([each.name, each.target, ...each.lockSet ?? []].filter(Boolean).join(' ')) || null, 'text'],
        ['Data', contentOf, 'text main'],
      ], events.slice(from, from + rowsShown), null, 'The history is empty.'),
      pager(
        (from > 0 || values.after) && link('First', 'history', { id: values.id }),
        from + rowsShown < events.length
          ? link('Later', 'history', { ...values, from: from + rowsShown })
          : next && link('Later', 'history', { id: values.id, after: next })),
    ];
  },
};
