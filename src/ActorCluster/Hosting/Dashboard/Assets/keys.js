import { get } from './api.js';
import { cluster } from './cluster.js';
import { h } from './dom.js';
import { bytes, distinct, duration, number } from './format.js';
import { code, empty, facts, field, heading, link, pager, search, section, table } from './parts.js';
import { readable, storedValue } from './values.js';

const leaseOf = ({ lease }) => lease ? [code(lease.id), ' ', h('small', {}, `${duration(lease.seconds * 1000)} left`)] : '–';

function ifEmpty(prefix) {
  const which = cluster.overview?.user ? 'that you may read ' : '';
  return prefix ? `No key ${which}has this prefix.` : `There are no keys ${which}yet. Try: actorcluster kv put greeting hello`;
}

export const keys = {
  tab: 'Keys',
  head: ({ prefix }) => heading('Keys', search('keys', {}, 'Show', field('Prefix', 'prefix', prefix))),
  load: ({ prefix, from }) => get('ui/api/keys', { prefix, from }),
  body: (page, { prefix, from }) => [
    table([
      ['Key', each => link(code(distinct(each.key)), 'key', { key: each.id }), 'text'],
      ['Value', each => code(readable(each.value)), 'text'],
      ['Size', each => bytes(each.bytes), 'number'],
      ['Revision', each => number(each.revision), 'number'],
      ['Lease', leaseOf],
    ], page.keys, each => each.id, ifEmpty(prefix)),
    pager(from && link('First page', 'keys', { prefix }), page.next && link('Next page', 'keys', { prefix, from: page.next })),
  ],
};

export const key = {
  tab: 'Keys',
  head: () => null,
  load: values => values.key ? get('ui/api/keys', { key: values.key }) : { keys: [] },
  body: ({ keys: [found] }) => !found ? [heading('Key'), empty('This key does not exist.')] : [
    heading(code(distinct(found.key))),
    h('div', { class: 'card' }, facts({
      'Revision': number(found.revision),
      'Created at revision': number(found.created),
      'Version': number(found.version),
      'Size': bytes(found.bytes),
      'Lease': leaseOf(found),
    })),
    section('Value', storedValue(found.value)),
  ],
};
