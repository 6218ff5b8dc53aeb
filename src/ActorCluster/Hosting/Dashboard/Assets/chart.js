import { h } from './dom.js';
import { duration } from './format.js';

/** The next round number whose half is round too. */
function ceiling(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 4, 6, 8, 10].find(factor => factor * power >= value);
}

/** The stretches of samples that have a value: a line has a gap where the node did not answer. */
function stretches(samples, field) {
  const found = [[]];
  for (const sample of samples) {
    if (typeof sample[field] === 'number') {
      found.at(-1).push(sample);
    } else {
      found.push([]);
    }
  }
  return found.filter(stretch => stretch.length > 0);
}

/** Lines over time. Each is [name, field of a sample, tone]. */
export function chart(title, samples, format, lines) {
  const last = samples.at(-1);
  const span = 60_000 * ([1, 5, 15, 30].find(minutes => last.at - samples[0].at <= minutes * 60_000) ?? 60);
  const top = ceiling(Math.max(2, ...lines.flatMap(([, field]) => samples.map(sample => sample[field] ?? 0))));
  const x = sample => Math.max(0, 100 - 100 * (last.at - sample.at) / span).toFixed(2);
  const paths = lines.map(([, field, tone]) => stretches(samples, field).map(stretch => {
    const line = `M${stretch.map(sample => `${x(sample)} ${(100 - 100 * sample[field] / top).toFixed(2)}`).join('L')}h0`;
    return [h('path', { class: `area ${tone}`, d: `${line}V100H${x(stretch[0])}z` }), h('path', { class: `line ${tone}`, d: line })];
  }));
  return h('figure', { 'class': 'card', 'aria-label': title },
    h('figcaption', {}, h('h3', {}, title),
      lines.map(([name, field, tone]) => h('span', { class: tone }, `${name} `, h('b', {}, format(last[field]))))),
    h('div', { 'class': 'plot', 'aria-hidden': true },
      h('div', { class: 'y' }, [top, top / 2, 0].map(value => h('span', {}, format(value)))),
      h('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none' }, h('path', { d: 'M0 0h100M0 50h100M0 100h100' }), paths),
      h('div', { class: 'x' }, h('span', {}, `${duration(span)} ago`), h('span', {}, 'now'))));
}
