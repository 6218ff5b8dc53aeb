import { chart } from './chart.js';
import { cluster } from './cluster.js';
import { h } from './dom.js';
import { duration, number, shorten, visible } from './format.js';
import { groupTable } from './groups.js';
import { address, badge, bar, facts, link, section } from './parts.js';

function concern({ text, view, isSevere }) {
  const words = visible(shorten(text, 600));
  return h('li', { class: `note ${isSevere ? 'bad' : 'warn'}` }, view ? link(words, view) : words);
}

function member({ name, http, report, lag, isLagging }) {
  const tone = !report ? 'bad' : isLagging ? 'warn' : 'good';
  // On a scale of the whole log a lag would not show: each factor of ten takes a seventh of the bar.
  const filled = !report ? 0 : isLagging ? Math.max(0.05, 1 - Math.log10(lag + 1) / 7) : 1;
  return h('article', { 'class': `card member ${tone}`, 'aria-label': name, 'data-key': name },
    h('div', { class: 'heading' },
      h('h3', {}, name), badge(report?.role ?? 'unreachable'), isLagging && badge('lagging'), h('small', {}, http)),
    bar(0, filled, tone),
    facts({ Term: number(report?.term), Log: number(report?.last), Applied: number(report?.applied), Lag: number(lag) }),
    report?.release && h('small', {}, `Release ${report.release}`));
}

const hasAny = counts => Object.values(counts).some(count => count > 0);

const figure = (text, label, href, isBad) => h(href ? 'a' : 'span', { href, class: isBad && 'bad' }, h('b', {}, text), ` ${label}`);

const card = (title, figures) =>
  h('article', { 'class': 'card', 'aria-label': title, 'data-key': title }, h('h3', {}, title), h('div', { class: 'counts' }, figures));

/** Leaves out the states that nothing is in, but for `running` and the alarming one. */
const stateCard = (title, view, counts, alarming) => hasAny(counts) && card(title, Object.entries(counts)
  .filter(([status, count]) => count > 0 || ['running', alarming].includes(status))
  .map(([status, count]) => figure(number(count), status, address(view, { status }), status === alarming && count > 0)));

const consumerCard = ({ groups, failing, lag, deadLetters }) => groups > 0 && card('Consumers', [
  figure(number(groups), groups === 1 ? 'group' : 'groups', address('groups')),
  figure(number(failing), 'failing', address('groups', { problem: 'failing' }), failing > 0),
  figure(number(lag), 'lag', address('groups', { problem: 'lag' })),
  figure(number(deadLetters), deadLetters === 1 ? 'dead letter' : 'dead letters', address('groups', { problem: 'dead' }), deadLetters > 0),
]);

function backupCard({ scheduledMs, downloadedMs, archiveLagMs }) {
  const age = ms => ms < 60_000 ? `${Math.max(0, Math.round(ms / 1000))} s` : duration(Math.round(ms / 60_000) * 60_000);
  const figures = [
    typeof scheduledMs === 'number' && figure(`${age(scheduledMs)} ago`, 'scheduled'),
    typeof downloadedMs === 'number' && figure(`${age(downloadedMs)} ago`, 'downloaded'),
    typeof archiveLagMs === 'number' && figure(age(archiveLagMs), 'archive lag'),
  ];
  return card('Last backup', figures.some(Boolean) ? figures : figure('None', 'that the members know of'));
}

/** The nodes' samples, continued to the present. */
function charts(traffic, work) {
  const earlier = cluster.history.value ?? [];
  const samples = [...earlier, { at: Date.now(), ...traffic, ...work?.consumers, ...work?.workflows }];
  const isRecorded = field => work && earlier.some(sample => typeof sample[field] === 'number');
  return [
    isRecorded('running') && hasAny(work.workflows)
      && chart('Workflow instances', samples, number, [['running', 'running', 'busy'], ['failed', 'failed', 'bad']]),
    isRecorded('lag') && work.consumers.groups > 0
      && chart('Consumer backlog', samples, number, [['lag', 'lag', 'busy'], ['dead letters', 'deadLetters', 'bad']]),
    chart('Requests per second', samples, number, [['all', 'perSecond', 'busy'], ['failed', 'failedPerSecond', 'bad']]),
    chart('Latency', samples, duration, [['p50', 'p50Ms', 'busy'], ['p99', 'p99Ms', 'other']]),
  ];
}

const problemOf = ({ error }) => error && !cluster.error && h('p', { 'class': 'note warn', 'data-key': 'problem' }, error.message);

export const overview = {
  tab: 'Overview',
  head: () => h('h1', { class: 'unseen' }, 'Overview'),
  body({ concerns, members, backups, traffic, rollback }) {
    const work = cluster.work.value;
    return [
      section('Needs attention', h('ul', { class: 'concerns' },
        concerns.length > 0 ? concerns.map(concern) : h('li', { class: 'note good' }, 'Nothing needs attention.'))),
      section('Work', problemOf(cluster.work), h('div', { class: 'tiles' },
        work && [
          stateCard('Workflows', 'workflows', work.workflows, 'failed'),
          consumerCard(work.consumers),
          stateCard('Sagas', 'sagas', work.sagas, 'stuck'),
        ],
        backupCard(backups))),
      work?.groups.length > 0 && section('Consumer groups, the worst first', groupTable(work.groups)),
      section('Last hour', problemOf(cluster.history), h('div', { class: 'grid charts' }, charts(traffic, work))),
      section('Members', h('div', { class: 'grid' }, members.map(member)), rollback && h('p', {}, visible(rollback))),
    ];
  },
};
