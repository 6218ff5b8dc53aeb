// The login form, and the round trip to the OpenID Connect provider.

import { form } from './actions.js';
import { get, keepLogin, post } from './api.js';
import { askCluster } from './cluster.js';
import { h } from './dom.js';
import { field } from './parts.js';

const redirectUri = new URL('../../ui', import.meta.url).href;
const pendingKey = `actorcluster-pending-login ${redirectUri}`;
const problemKey = `actorcluster-login-problem ${redirectUri}`;

function take(key) {
  const value = sessionStorage.getItem(key);
  sessionStorage.removeItem(key);
  return value;
}

async function logInLocally({ user, password }) {
  keepLogin(await post('ui/api/login', {}, { user, password }));
  await askCluster();
}

async function leaveForProvider() {
  const { url, state, verifier } = await post('ui/api/provider/start', {}, { redirectUri });
  sessionStorage.setItem(pendingKey, JSON.stringify({ state, verifier, returnTo: location.href }));
  location.assign(url);
}

export function loginCard() {
  const provider = h('div', { class: 'provider' });
  const showProblem = text => provider.append(h('p', { class: 'note bad', role: 'alert' }, text));
  const problem = take(problemKey);
  if (problem) {
    showProblem(problem);
  }
  get('ui/api/provider').then(
    ({ isOffered }) => isOffered && provider.append(form(leaveForProvider, [], h('button', { class: 'primary' }, 'Use single sign-on'))),
    error => showProblem(error.message));
  return h('div', { class: 'card login' }, h('h1', {}, 'Log in'), provider, form(logInLocally, [
    field('User', 'user', '', { autocomplete: 'username', required: true }),
    field('Password', 'password', '', { type: 'password', autocomplete: 'current-password', required: true }),
  ], h('button', { class: 'primary' }, 'Log in')));
}

/** Whether the provider has sent the browser to this page. */
export function isBackFromProvider() {
  const response = new URLSearchParams(location.search);
  return response.has('state') && (response.has('code') || response.has('error'));
}

/** Redeems the provider's code, and loads the address at which the login began. */
export async function finishProviderLogin() {
  const response = new URLSearchParams(location.search);
  const pending = JSON.parse(take(pendingKey));
  try {
    if (pending?.state !== response.get('state')) {
      throw new Error('This login did not begin in this tab. Try again.');
    }
    if (response.has('error')) {
      throw new Error(`The provider refused the login: ${response.get('error_description') ?? response.get('error')}`);
    }
    keepLogin(await post('ui/api/provider/login', {}, { code: response.get('code'), verifier: pending.verifier, redirectUri }));
  } catch (error) {
    sessionStorage.setItem(problemKey, error.message);
  }
  location.replace(pending?.returnTo ?? redirectUri);
}
