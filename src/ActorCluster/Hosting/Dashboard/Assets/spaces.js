import { get, space } from './api.js';
import { h } from './dom.js';
import { bytes, number } from './format.js';
import { badge, heading, section, table } from './parts.js';

/** The space is in the page's query string, so links and reloads keep it. */
const open = name => h('a', { href: `${name === 'default' ? location.pathname : `?space=${encodeURIComponent(name)}`}#/` }, name);

function replica({ node, role, isLeaving, applied }, all) {
  const last = Math.max(...all.map(each => each.applied ?? 0));
  const note = isLeaving ? 'leaving'
    : role === 'learner' ? `at entry ${number(applied)} of ${number(last)}`
    : ['leader', 'down', 'failed'].includes(role) && role;
  return h('div', {}, node, note && [' ', badge(note)]);
}

export const spaces = {
  tab: 'Spaces',
  head: () => heading('Spaces', space && h('span', {}, 'Back to ', open('default'))),
  load: () => get('v1/spaces'),
  body: data => [
    table([
      ['Space', each => open(each.name), 'text'],
      ['State', each => badge(each.state)],
      ['Nodes', each => each.replicas.map(one => replica(one, each.replicas))],
      ['Size', each => bytes(each.bytes), 'number'],
      ['Quota', each => bytes(each.quotaBytes || null), 'number'],
      ['Writes/s limit', each => number(each.writesPerSecond || null), 'number'],
      ['Bytes/s limit', each => bytes(each.bytesPerSecond || null), 'number'],
      ['Warnings', each => each.warnings.map(text => h('div', {}, text)), 'text'],
    ], data.spaces, each => each.name, 'There is only the default space.'),
    data.nodes.length > 0 && section('Nodes', table([
      ['Node', each => each.name],
      ['Zone', each => each.zone],
      ['State', each => badge(!each.isUp ? 'down' : each.isDraining ? 'draining' : 'up')],
      ['Replicas', each => number(each.replicas), 'number'],
      ['Leaders', each => number(each.leaders), 'number'],
    ], data.nodes, each => each.name)),
  ],
};
