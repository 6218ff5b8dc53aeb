// Keeps asking for the overview, whichever view is open.

import { get } from './api.js';

export const historyMs = 300_000;

export const cluster = {
  overview: null,
  /** When the overview arrived. */
  at: null,
  /** Why the last request failed; null if it did not. */
  error: null,
  /** The traffic of the last minutes, each with its time. */
  history: [],
};

export async function askCluster() {
  try {
    cluster.overview = await get('ui/api/overview', {}, { withinMs: 4000 });
    cluster.at = Date.now();
    cluster.error = null;
  } catch (error) {
    cluster.error = error;
  }
  const sample = { at: Date.now(), ...(cluster.error ? {} : cluster.overview.traffic) };
  cluster.history = [...cluster.history.filter(each => sample.at - each.at < historyMs), sample];
}

/** A hidden tab goes on slowly: its title counts the concerns, and its login stays alive. */
export async function watchCluster(changed) {
  for (;;) {
    await askCluster();
    changed();
    await new Promise(resolve => {
      setTimeout(resolve, document.hidden || cluster.error?.status === 401 ? 5000 : 500);
      document.onvisibilitychange = resolve;
    });
  }
}
