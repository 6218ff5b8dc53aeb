import { get } from './api.js';
import { cluster } from './cluster.js';
import { h } from './dom.js';
import { counted, duration, number } from './format.js';
import { folded, heading, link, search, table } from './parts.js';

const maxRows = 1000;
const builtIn = {
  _sagas: 'All sagas', _workflows: 'All workflows', _schedules: 'All schedules', _topics: 'All topics',
  _groups: 'Consumer groups with their lag', _keys: 'Keys by prefix',
};

function onkeydown(event) {
  if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    event.target.form.requestSubmit();
  }
}

const cell = value => value === null ? h('small', {}, 'NULL') : folded(typeof value === 'string' ? value : JSON.stringify(value));

export const tableLink = name => link(name, 'query', { sql: `SELECT * FROM "${name.replaceAll('"', '""')}" LIMIT 100` });

const tables = ({ readModels, node }) => table([['Table', ([name]) => tableLink(name), 'text'], ['Shows', ([, what]) => what, 'text']], [
  ...readModels.filter(each => each.node === node).flatMap(each => each.tables.map(name => [name, `From ${each.source} ${each.from}`])),
  ...Object.entries(builtIn),
]);

const result = ({ columns, rows, truncated, stale, skipped, ms }) => [
  Object.entries(skipped ?? {}).map(([model, count]) =>
    h('p', { class: 'note warn' }, `The answer lacks ${counted(count, 'event')} that read model ${model} has skipped.`)),
  stale && h('p', { class: 'note warn' }, `The answer lacks the latest changes of ${stale.join(', ')}.`),
  h('p', { role: 'status' }, h('small', {},
    `${truncated ? 'More than ' : ''}${number(rows.length)} ${rows.length === 1 ? 'row' : 'rows'} in ${duration(ms)}`,
    rows.length > maxRows && `; the first ${number(maxRows)} are shown`)),
  table(columns.map((name, i) => [name, row => cell(row[i]), 'text']), rows.slice(0, maxRows), null, 'No row matches.'),
];

export const query = {
  tab: 'Query',
  isStill: true,
  head: ({ sql }) => [
    heading('Query'),
    search('query', {}, 'Run', h('label', { class: 'wide' }, 'SQL on the read models. Ctrl+Enter runs it.',
      h('textarea', { name: 'sql', rows: 4, spellcheck: 'false', autocapitalize: 'off', onkeydown }, sql))),
  ],
  async load({ sql }) {
    const began = performance.now();
    const { leader, node } = cluster.overview ?? await get('ui/api/overview');
    if (!sql) {
      return { ...await get('v1/read-models'), node };
    }
    const answer = await get('v1/query', { sql, acceptIncomplete: true }, { level: leader ? 'linearizable' : 'local' });
    return { ...answer, ms: performance.now() - began };
  },
  body: (answer, { sql }) => sql ? result(answer) : tables(answer),
};
