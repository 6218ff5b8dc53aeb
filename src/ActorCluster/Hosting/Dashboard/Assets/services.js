// The named services of applications, and the reports of their instances.

import { confirmed, reasonField } from './actions.js';
import { get, path, remove, space } from './api.js';
import { h } from './dom.js';
import { counted, number, visible } from './format.js';
import { badge, code, empty, folded, heading, table } from './parts.js';

const tones = { working: 'good', degraded: 'warn', stopping: 'busy', failing: 'bad', silent: 'bad', down: 'bad' };

const mildCauses = { check: 'busy', open: 'busy', work: 'warn' };

const stateBadge = state => badge(state, tones[state] ?? 'plain');

const isAbsent = instance => instance.state === 'silent' || instance.state === 'gone';

function partBadge({ cause, isTakenOver }) {
  if (isTakenOver) {
    return badge('taken over', 'plain');
  }

  if (!cause) {
    return badge('ok', 'good');
  }

  return badge(cause, mildCauses[cause] ?? 'bad');
}

const part = each => h('div', { 'data-key': `${each.kind} ${each.name}` },
  partBadge(each), ` ${each.kind} `, code(each.name), each.problem && h('div', {}, folded(each.problem)));

const instanceTable = instances => table([
  ['Instance', each => h('b', {}, visible(each.id))],
  ['State', each => stateBadge(each.state)],
  ['Build', each => [code(each.build), h('div', {}, h('small', {}, visible(`packages ${each.release}`)))]],
  ['Reported', each => `${number(Math.floor(each.reportAgeMs / 1000))} s ago`],
  ['Parts', each => isAbsent(each) ? '–' : each.parts.map(part), 'text'],
], instances.toSorted((one, other) => isAbsent(one) - isAbsent(other)), each => each.id);

const side = services => services.length === 0 ? 'no service' : visible(services.join(', '));

const topicTable = topics => topics.length > 0 && table([
  ['Published by', each => side(each.publishers), 'text'],
  ['Topic', each => ['→ ', code(each.topic), ' →', h('div', {}, h('small', {}, visible(each.events.join(', '))))], 'text'],
  ['Read by', each => side(each.readers), 'text'],
], topics, each => each.topic);

const nameList = names => names.length > 0 && h('details', { 'class': 'more', 'data-key': 'names' },
  h('summary', {}, `Owns ${counted(names.length, 'name')}`),
  h('ul', {}, names.map(name => h('li', {}, visible(name)))));

const retireButton = ({ name }) => h('p', { class: 'buttons' }, confirmed('Retire', {
  question: `Retire ${name}?`,
  effect: 'The cluster stops expecting this service, and other services can take its names. It returns when an instance reports.',
  input: reasonField(),
  yes: 'Retire the service',
  no: 'Keep expecting it',
  done: 'The service is retired.',
}, ({ reason }) => remove(path`v1/services/${name}`, { reason })));

function card(service) {
  const isElsewhere = service.space !== (space ?? 'default');
  const title = service.space === 'default' ? service.name : `${service.name} in ${service.space}`;
  return h('section', { 'aria-label': title, 'data-key': title },
    h('h2', {}, `${title} `, stateBadge(service.state)),
    service.warnings.map((text, index) => h('p', { 'class': 'note bad', 'data-key': `warning ${index}` }, visible(text))),
    service.instances.length > 0 && instanceTable(service.instances),
    topicTable(service.topics ?? []),
    nameList(service.names),
    !isElsewhere && service.instances.every(isAbsent) && retireButton(service));
}

export const services = {
  tab: 'Services',
  head: () => heading('Services'),
  load: () => get('v1/services'),
  body: ({ services: all }) => all.length === 0 ? empty('No application has called AddActorClusterService.') : all.map(card),
};
