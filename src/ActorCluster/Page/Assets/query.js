import { get } from './api.js';
import { cluster } from './cluster.js';
import { h } from './dom.js';
import { duration, number } from './format.js';
import { folded, heading, link, search, table } from './parts.js';

const maxRows = 1000;
const listTables = `SELECT name, sql FROM sqlite_master WHERE type IN ('table', 'view')
  AND name NOT IN ('_projections', '_skipped', '_tables') AND name NOT GLOB 'sqlite_*' ORDER BY name`;

function onkeydown(event) {
  if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    event.target.form.requestSubmit();
  }
}

const cell = value => value === null ? h('small', {}, 'NULL') : folded(typeof value === 'string' ? value : JSON.stringify(value));

const tables = ({ rows }) => table([
  ['Table', ([name]) => link(name, 'query', { sql: `SELECT * FROM "${name.replaceAll('"', '""')}" LIMIT 100` }), 'text'],
  ['Definition', ([, sql]) => cell(sql), 'text'],
], rows, null, 'There are no read models. Declare one under actorcluster.read-models.');

const result = ({ columns, rows, truncated, ms }) => [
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
    const { leader } = cluster.overview ?? await get('ui/api/overview');
    const answer = await get('v1/query', { sql: sql || listTables }, { level: leader ? 'linearizable' : 'local' });
    return { ...answer, ms: performance.now() - began };
  },
  body: (answer, { sql }) => sql ? result(answer) : tables(answer),
};
