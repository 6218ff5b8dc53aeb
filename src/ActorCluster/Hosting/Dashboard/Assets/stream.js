// One entity: the events of a stream's key, its workflows, and where each group and table stands with it.

import { confirmed, reasonField } from './actions.js';
import { get, path, queryString, remove } from './api.js';
import { h } from './dom.js';
import { eventTable } from './events.js';
import { itemList } from './explain.js';
import { counted, distinct, shorten, visible } from './format.js';
import { topicLink } from './links.js';
import { badge, field, heading, link, pager, search, section } from './parts.js';

const pageSize = 50;

const sections = {
  'Workflows': ['workflow', 'activity', 'step'],
  'Consumer groups': ['group'],
  'Tables': ['table', 'projection'],
};

const titleOf = (key = '') => visible(shorten(distinct(key)));

const eraseButton = (name, key) => confirmed('Erase', {
  question: `Erase all events of the key ${titleOf(key)}?`,
  effect: 'They are removed for good, with their snapshots and dead letters. Read models and backups keep what they have.',
  input: reasonField(),
  yes: 'Erase the events',
  no: 'Keep them',
  done: ({ erased }) => `${counted(erased, 'event is', 'events are')} erased.`,
}, ({ reason }) => remove(path`v1/topics/${name}/stream` + queryString({ key, reason })));

const standings = ({ items }) => Object.entries(sections).map(([title, kinds]) => {
  const own = items.filter(item => kinds.includes(item.kind));
  return own.length > 0 && section(title, itemList(own));
});

export const stream = {
  tab: 'Topics',
  title: (_, { key }) => titleOf(key),
  head: ({ name = '', key }, found) => heading(titleOf(key), h('span', {}, 'in ', topicLink(name)),
    found && badge(`version ${found.page.version}`), search('stream', { name }, 'Show', field('Key', 'key', key))),
  async load({ name, key, from }) {
    const [page, timeline] = await Promise.all([
      get(path`v1/topics/${name}/stream`, { key, from, backwards: true, max: pageSize }),
      get(path`v1/topics/${name}/stream/timeline`, { key }),
    ]);
    return { page, timeline };
  },
  body: ({ page, timeline }, { name, key, from }) => [
    standings(timeline),
    timeline.hasEarlierCauses && h('p', {}, h('small', {}, 'Workflows that only older events link to are left out.')),
    timeline.isRestricted && h('p', {}, h('small', {}, 'This shows only what you may read.')),
    section('Events', eventTable(name, page.events, { ifEmpty: 'This key has no events.', showsKey: false }), pager(
      page.events.length > 0 && eraseButton(name, key),
      from && link('Newest', 'stream', { name, key }),
      page.nextVersion && link('Older', 'stream', { name, key, from: page.nextVersion }))),
  ],
};
