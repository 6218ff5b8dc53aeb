import { action, confirmed, pending } from './actions.js';
import { get, path, post } from './api.js';
import { h } from './dom.js';
import { number } from './format.js';
import { badge, bar, code, empty, folded, heading, section, table } from './parts.js';
import { tableLink } from './query.js';

const tones = { running: 'good', rebuilding: 'busy', paused: 'warn' };

async function move(name, verb) {
  const response = await post(path`v1/read-models/${name}/${verb}`);
  const { readModels, unreachable } = response;
  if (unreachable.length > 0 && readModels.some(each => each.database === 'sqlite')) {
    throw new Error(`No answer from ${unreachable.join(', ')}. Repeat it once all members are back.`);
  }
  return response;
}

const reportOf = done => ({ readModels }) =>
  readModels.some(each => each.state === 'failed') ? pending(`${done} The read model still shows a failure.`) : done;

const buttons = (name, nodes) => [
  nodes.some(each => each.state === 'paused') && action('Resume', reportOf('The pause has ended.'), () => move(name, 'resume')),
  nodes.some(each => each.state !== 'paused') && confirmed('Pause', {
    question: `Pause ${name}?`,
    effect: 'Its tables stay as they are at all nodes. Queries that need later changes fail until it is resumed.',
    yes: 'Pause the read model',
    no: 'Keep it running',
    done: 'The read model is paused.',
  }, () => move(name, 'pause')),
  confirmed('Rebuild', {
    question: `Rebuild ${name}?`,
    effect: 'New tables are built from the source. The old ones answer queries until then.',
    yes: 'Rebuild the tables',
    no: 'Keep them',
    done: reportOf('The rebuild has begun.'),
  }, () => move(name, 'rebuild')),
  nodes.some(each => each.problem) && confirmed('Skip', {
    question: `Skip the event at which ${name} stands still?`,
    effect: 'The tables lack that event until they are rebuilt.',
    yes: 'Skip the event',
    no: 'Keep trying',
    done: reportOf('The event is skipped.'),
  }, () => move(name, 'skip')),
];

const note = each => each.problem ?? (each.isSuperseded ? 'Another node has a newer declaration.' : each.lastSkipped);

function model(nodes) {
  const { name, source, from, database, tables } = nodes[0];
  return section(name,
    h('p', {}, `From ${source} `, code(from), ` into ${database === 'sqlite' ? 'SQLite' : 'PostgreSQL'}:`,
      tables.map(each => [' ', tableLink(each)])),
    table([
      ['Node', each => each.node],
      ['State', each => badge(each.state, tones[each.state])],
      ['Rebuilt', ({ rebuild }) => rebuild && [`${rebuild.percent}%`, bar(0, rebuild.percent / 100, 'busy')]],
      ...['Position', 'Lag', 'Skipped'].map(title => [title, each => number(each[title.toLowerCase()]), 'number']),
      ['Note', each => note(each) && folded(note(each)), 'text'],
    ], nodes, each => each.node),
    h('p', { class: 'buttons' }, buttons(name, nodes)));
}

export const models = {
  tab: 'Read models',
  head: () => heading('Read models'),
  load: () => get('v1/read-models'),
  body: ({ readModels, unreachable }) => [
    unreachable.length > 0 && h('p', { 'class': 'note warn', 'data-key': ' silent' }, `No answer from ${unreachable.join(', ')}.`),
    readModels.length === 0 && empty('There are no read models. Declare one under actorcluster.read-models.'),
    [...new Set(readModels.map(each => each.name))].map(name => model(readModels.filter(each => each.name === name))),
  ],
};
