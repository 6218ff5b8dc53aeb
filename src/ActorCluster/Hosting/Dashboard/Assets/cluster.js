// Keeps asking for the overview, whichever view is open.

import { get, space } from './api.js';
import { h } from './dom.js';
import { number } from './format.js';

/** A part of the overview that has its own request, so that a slow one does not hide a failing member. */
const part = (pauseMs, read) => ({ pauseMs, read, dueAt: 0, value: null, error: null });

async function readHistory() {
  const { stepMs, points } = await get('ui/api/history');
  const now = Date.now();
  return points.map(({ traffic, work }, i) => ({ at: now - (i + 0.5) * stepMs, ...traffic, ...work })).reverse();
}

export const cluster = {
  overview: null,
  /** When the overview arrived. */
  at: null,
  /** Why the last request failed; null if it did not. */
  error: null,
  /** The workflows, sagas and consumers of the user's space, and the views in use. */
  work: part(1000, () => get('ui/api/work')),
  /** The samples of the last hour, oldest first, each with its time. */
  history: part(10_000, readHistory),
};

let changed;

async function refreshPart(each) {
  const began = performance.now();
  each.dueAt = Infinity;
  try {
    each.value = await each.read();
    each.error = null;
  } catch (error) {
    each.value = error.status < 500 ? null : each.value;
    each.error = error;
  }
  // A part that is costly for the node is asked for less often.
  each.dueAt = performance.now() + Math.min(10_000, Math.max(each.pauseMs, 10 * (performance.now() - began)));
  changed();
}

export async function askCluster() {
  const parts = [cluster.work, cluster.history];
  try {
    cluster.overview = await get('ui/api/overview', {}, { withinMs: 4000 });
    cluster.at = Date.now();
    cluster.error = null;
    parts.filter(each => each.dueAt <= performance.now()).forEach(refreshPart);
  } catch (error) {
    cluster.error = error;
    if (error.status === 401) {
      // The next login may be another user's.
      parts.forEach(each => Object.assign(each, { dueAt: 0, value: null, error: null }));
    }
  }
}

/** A hidden tab goes on slowly: its title counts the concerns, and its login stays alive. */
export async function watchCluster(onChange) {
  changed = onChange;
  for (;;) {
    await askCluster();
    changed();
    await new Promise(resolve => {
      setTimeout(resolve, document.hidden || cluster.error?.status === 401 ? 5000 : 500);
      document.onvisibilitychange = resolve;
    });
  }
}

/** Whether a view has something to show. If the node cannot tell, it may have. */
export function isInUse(view, overview) {
  switch (view) {
    case '': return true;
    case 'spaces': return Boolean(space || overview?.hasSpaces);
    case 'breakers': return Boolean(overview?.members.some(member => member.report?.breakers.length > 0));
    default: return cluster.work.value?.views.includes(view) ?? cluster.work.error !== null;
  }
}

/** How many workflows or sagas have a status, for a filter's label. */
export function countOf(kind, status) {
  const count = cluster.work.value?.[kind][status];
  return count !== undefined && [' ', h('b', {}, number(count))];
}
