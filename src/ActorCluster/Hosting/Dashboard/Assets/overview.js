import { chart } from './chart.js';
import { cluster } from './cluster.js';
import { h } from './dom.js';
import { duration, number, shorten, visible } from './format.js';
import { badge, bar, facts, link, section } from './parts.js';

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

export const overview = {
  tab: 'Overview',
  head: () => h('h1', { class: 'unseen' }, 'Overview'),
  body: ({ concerns, members, sagas }) => [
    section('Needs attention', h('ul', { class: 'concerns' },
      concerns.length > 0 ? concerns.map(concern) : h('li', { class: 'note good' }, 'Nothing needs attention.'))),
    section('Members', h('div', { class: 'grid' }, members.map(member))),
    section('Requests', h('div', { class: 'grid' },
      chart('Per second', cluster.history, number, [['all', 'perSecond', 'busy'], ['failed', 'failedPerSecond', 'bad']]),
      chart('Latency', cluster.history, duration, [['p50', 'p50Ms', 'busy'], ['p99', 'p99Ms', 'other']]))),
    section('Sagas', h('div', { class: 'card counts' },
      Object.entries(sagas).map(([status, count]) => link([h('b', {}, number(count)), ` ${status}`], 'sagas', { status })))),
  ],
};
