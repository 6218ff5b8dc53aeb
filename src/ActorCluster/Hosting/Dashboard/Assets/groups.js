// The consumer groups of all topics, the worst first.

import { get } from './api.js';
import { deadLetterLink } from './deadletters.js';
import { h } from './dom.js';
import { counted, number, visible } from './format.js';
import { eventLink, topicLink } from './links.js';
import { badge, choices, field, folded, heading, search, table } from './parts.js';

const problems = { failing: 'failing', dead: 'with dead letters', lag: 'lagging' };

const failure = ({ topic, failing }) => failing && [
  eventLink(topic, failing.offset), ` has failed ${counted(failing.failures, 'time')}`,
  failing.reason !== '' && h('div', { class: 'error' }, folded(failing.reason)),
];

export const groupTable = rows => table([
  ['Group', each => [visible(each.group), each.isKafka && [' ', badge('Kafka')], each.isPaused && [' ', badge('paused')]], 'text'],
  ['Topic', each => topicLink(each.topic), 'text'],
  ['Lag', each => number(each.lag), 'number'],
  ['Dead letters', each => deadLetterLink(each.topic, each.group, each.deadLetters), 'number'],
  ...rows.some(each => each.waiting) ? [['Waiting behind', each => number(each.waiting), 'number']] : [],
  ...rows.some(each => each.failing) ? [['Failing', failure, 'text main']] : [],
], rows, each => `${each.topic} ${each.isKafka} ${each.group}`, 'No consumer group matches.');

export const groups = {
  tab: 'Topics',
  head: ({ problem, name }) => [
    heading('Consumer groups', search('groups', { problem }, 'Show', field('Group or topic', 'name', name))),
    h('p', { class: 'filters' },
      choices('groups', { problem, name }, 'problem', [undefined, ...Object.keys(problems)], each => problems[each] ?? 'all')),
  ],
  load: ({ problem, name }) => get('ui/api/groups', { problem, name: name?.trim() }),
  body: page => [
    groupTable(page.groups),
    page.count > page.groups.length && h('p', {}, `These are the worst ${page.groups.length} of ${number(page.count)} groups.`),
  ],
};
