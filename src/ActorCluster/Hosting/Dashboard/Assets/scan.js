// Runs a search as a series of bounded requests. The node keeps nothing between them, so stopping is not asking again.

import { h } from './dom.js';
import { visible } from './format.js';

const maxWarnings = 10;
const idlePauseMs = 250;
const scans = new Map();

const redraw = () => dispatchEvent(new Event('redraw'));

class Scan {
  rows = [];
  found = 0;
  scanned = 0;
  warnings = [];
  unfinished = [];
  settled = [];
  /** The latest response; undefined before the first. */
  last;
  error;
  #plan;
  #running;

  constructor(plan) {
    this.#plan = plan;
  }

  get isRunning() {
    return this.#running?.signal.aborted === false;
  }

  get isDone() {
    return this.last?.cursor === null;
  }

  stop() {
    this.#running?.abort();
  }

  async run() {
    const { step, maxRows = Infinity, maxSteps = Infinity, tailRows } = this.#plan;
    const running = this.#running = new AbortController();
    const wanted = this.found + maxRows;
    this.error = undefined;
    try {
      for (let steps = 0; !this.isDone && this.found < wanted && steps < maxSteps; steps++) {
        const response = await step(this.last?.cursor, running.signal);
        running.signal.throwIfAborted();
        this.#add(response);
        redraw();
        if (tailRows && response.remaining === 0) {
          await new Promise(resolve => setTimeout(resolve, idlePauseMs));
        }
      }
    } catch (error) {
      if (!running.signal.aborted) {
        this.error = error;
      }
    }
    running.abort();
    redraw();
  }

  #add(response) {
    const { tailRows } = this.#plan;
    const rows = response.events ?? response.hits;
    this.rows = tailRows ? [...rows.toReversed(), ...this.rows].slice(0, tailRows) : [...this.rows, ...rows];
    this.found += rows.length;
    this.scanned += response.scanned;
    this.warnings = [...this.warnings, ...response.warnings].slice(-maxWarnings);
    this.unfinished.push(...response.unfinished ?? []);
    this.settled.push(...response.settled ?? []);
    this.last = response;
  }
}

/**
 * The current view's search with this name. It starts at the first call, and ends when the view is left or refreshed.
 * The plan's `async step(cursor, signal)` makes one request. The search stops by itself after `maxRows` or `maxSteps`, and can be
 * continued. A live tail has `tailRows` instead: the number of newest rows to keep.
 */
export function scanOf(name, plan) {
  if (!scans.has(name)) {
    scans.set(name, new Scan(plan));
    scans.get(name).run();
  }
  return scans.get(name);
}

export function scanButton(scan) {
  function onclick() {
    if (scan.isRunning) {
      scan.stop();
    } else {
      scan.run();
    }
    redraw();
  }
  return !scan.isDone && h('button', { 'data-key': 'scan', onclick }, scan.isRunning ? 'Stop' : 'Continue');
}

export const scanNotes = ({ error, warnings }) => h('div', {},
  error && h('p', { class: 'note bad', role: 'alert' }, visible(error.message)),
  warnings.map(warning => h('p', { class: 'note warn' }, visible(warning.replace(/^./, first => first.toUpperCase())))));

export function discardScans() {
  scans.forEach(scan => scan.stop());
  scans.clear();
}
