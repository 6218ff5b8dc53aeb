// Shows the view that the address names, and keeps it fresh.

import { hasToken, logOut, space } from './api.js';
import { askCluster, cluster, isInUse, watchCluster } from './cluster.js';
import { h, patch } from './dom.js';
import { findBox } from './find.js';
import { time } from './format.js';
import { finishProviderLogin, isBackFromProvider, loginCard } from './login.js';
import { overview } from './overview.js';
import { address, badge, empty, heading } from './parts.js';
import { discardScans } from './scan.js';
import { tabs, views } from './views.js';

const unknown = { tab: 'Not found', head: () => heading('Not found'), body: () => empty('This page has no such view.') };
const main = document.querySelector('main');

let shown;
let isPaused = false;
let loadTimer;
let latestLoad = 0;

const needsLogin = () => cluster.error?.status === 401;

function navigate() {
  const [, name, search] = location.hash.match(/^#?\/?([^?]*)(.*)$/s);
  const view = views.get(name) ?? unknown;
  const before = shown;
  const focused = document.activeElement.name;
  shown = { view, values: Object.fromEntries(new URLSearchParams(search)) };
  document.querySelector('dialog')?.close();
  discardScans();
  main.replaceChildren();
  document.querySelector('#find form')?.reset();
  draw();
  if (before) {
    const input = [...main.querySelectorAll('input, textarea')].find(each => before.view === view && each.name === focused);
    (input ?? main).focus({ preventScroll: true });
    input?.setSelectionRange(input.value.length, input.value.length);
    scrollTo(0, 0);
  }
  load();
}

async function load() {
  clearTimeout(loadTimer);
  const [turn, began, { view, values, data }] = [++latestLoad, performance.now(), shown];
  let result;
  try {
    result = { data: await view.load?.(values, data), error: null };
  } catch (error) {
    // What was last seen stays while the node is away, but not once it is gone or forbidden.
    result = { data: error.status < 500 || view.isStill ? undefined : data, error };
  }
  if (turn === latestLoad) {
    Object.assign(shown, result);
    draw();
    if (view.load && !view.isStill) {
      // A view that is costly for the node is asked for less often.
      loadTimer = setTimeout(reload, Math.min(10_000, Math.max(1000, 5 * (performance.now() - began))));
    }
  }
}

function reload() {
  if (isPaused || document.hidden || needsLogin()) {
    loadTimer = setTimeout(reload, 500);
  } else {
    load();
  }
}

function draw() {
  drawFrame();
  if (needsLogin()) {
    drawLogin();
    return;
  }
  const { view, values, error } = shown;
  const data = view.load ? shown.data : cluster.overview;
  const hadFocus = main.contains(document.activeElement);
  patch(main, [
    h('div', { 'data-key': 'head' }, view.head(values, data)),
    error && !cluster.error && h('p', { class: 'note bad', role: 'alert' }, error.message),
    h('div', { 'data-key': 'body' }, data ? view.body(data, values) : !error && h('p', { class: 'loading' }, 'Loading…')),
  ]);
  if (hadFocus && !main.contains(document.activeElement)) {
    main.focus({ preventScroll: true }); // A repair has taken its button away, and the keyboard goes on from here.
  }
}

function drawLogin() {
  if (!main.querySelector('.login')) {
    document.querySelector('dialog')?.close();
    main.replaceChildren(loginCard());
    main.querySelector('input').focus();
  }
}

function drawFrame() {
  const seen = needsLogin() ? null : cluster.overview;
  const count = seen ? seen.concerns.length : 0;
  const mark = cluster.error ? '(!) ' : count > 0 ? `(${count}) ` : '';
  const title = shown.view.title?.(shown.data, shown.values) ?? shown.values.id ?? shown.values.name ?? shown.view.tab;
  document.title = `${mark}${title} · ActorCluster`;
  main.classList.toggle('stale', Boolean(cluster.error) && !needsLogin());
  patch(document.querySelector('nav'), tabs.filter(name => views.get(name).tab === shown.view.tab || isInUse(name, seen)).map(name =>
    h('a', { 'href': address(name), 'aria-current': views.get(name).tab === shown.view.tab && 'page' },
      views.get(name).tab, name === '' && count > 0 && badge(count, 'bad'))));
  patch(document.getElementById('session'), seen && [
    space && badge(`space ${space}`, 'busy'),
    h('span', {}, seen.user ? `${seen.user} at ${seen.node}` : `at ${seen.node}`),
    h('button', { class: isPaused && 'primary', onclick: togglePause }, isPaused ? 'Resume' : 'Pause'),
    hasToken() && h('button', { onclick: logOut }, 'Log out'),
  ]);
  patch(document.getElementById('find'), !needsLogin() && findBox(shown.values.q));
  patch(document.getElementById('notice'), !needsLogin() && notice(seen));
}

function notice(seen) {
  if (cluster.error) {
    const others = seen?.members.filter(member => member.name !== seen.node && member.http) ?? [];
    return h('p', { class: 'note bad' },
      seen && !cluster.error.status ? `${seen.node}, which serves this page, does not answer.` : cluster.error.message.replace(/\.?$/, '.'),
      seen && ` This is the state of ${time(cluster.at)}.`,
      others.map(member => [' ', h('a', { href: `//${member.http}/${location.search}${location.hash}` }, `Open ${member.name}`)]));
  }
  return seen && !seen.leader && shown.view !== overview
    && h('p', { class: 'note bad' }, `${seen.concerns[0].text}. What you see may be out of date.`);
}

function togglePause() {
  isPaused = !isPaused;
  drawFrame();
}

addEventListener('hashchange', navigate);
addEventListener('refresh', discardScans);
addEventListener('refresh', () => shown.view.load ? load() : askCluster().then(draw));
addEventListener('redraw', draw);
addEventListener('keydown', event => {
  const input = main.querySelector('input, textarea') ?? document.querySelector('#find input');
  if (event.key === '/' && input && !event.target.closest('input, textarea, dialog')) {
    event.preventDefault();
    input.focus();
  }
});
if (isBackFromProvider()) {
  finishProviderLogin();
} else {
  navigate();
  watchCluster(() => {
    const isLoginShown = main.querySelector('.login') !== null;
    if (needsLogin() !== isLoginShown || (!isPaused && !shown.view.load)) {
      draw();
    } else {
      drawFrame();
    }
  });
}
