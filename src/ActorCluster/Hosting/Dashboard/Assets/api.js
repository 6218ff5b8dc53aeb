// Requests to the node that served the page.

const root = new URL('../../', import.meta.url);
const tokenKey = `actorcluster-token ${root.pathname}`;
const renewalKey = `actorcluster-renewal ${root.pathname}`;

/** The space that the page shows; null for the user's default. */
export const space = new URLSearchParams(location.search).get('space');

class Refusal extends Error {
  constructor(message, status) {
    super(message.charAt(0).toUpperCase() + message.slice(1));
    this.status = status;
  }
}

/** A template tag that makes each value one segment of a path. */
export function path(texts, ...names) {
  if (names.some(name => ['', '.', '..'].includes(name ?? ''))) {
    throw new Refusal('a name in an address cannot be empty, "." or ".."', 400);
  }
  return String.raw(texts, ...names.map(encodeURIComponent));
}

/** An array becomes a repeated parameter. */
export function queryString(values = {}) {
  const pairs = Object.entries(values).flatMap(([name, value]) => [value].flat().map(each => [name, each]));
  const query = new URLSearchParams(pairs.filter(([, value]) => (value ?? '') !== '')).toString();
  return query && `?${query}`;
}

/** Keeps numbers as they were written where JavaScript would round them, as it would 64-bit IDs. */
export const parse = text => JSON.parse(text, (_, value, context) =>
  typeof value === 'number' && context && String(value) !== context.source ? JSON.rawJSON(context.source) : value);

async function send(method, route, query, { body, level = 'local', withinMs = 30_000, signal: stop }) {
  // X-Requested-With keeps the browser's own password dialog away. Authorization is left to a proxy or an application.
  const headers = { 'Accept': 'application/json', 'X-Requested-With': 'page', 'actorcluster-consistency': level };
  if (hasToken() && !route.startsWith('ui/api/provider') && route !== 'ui/api/login') {
    await renewIfDue();
    headers.token = sessionStorage.getItem(tokenKey);
  }
  if (space) {
    headers['actorcluster-space'] = space;
  }
  let response, text;
  try {
    const signal = AbortSignal.any([AbortSignal.timeout(withinMs), stop].filter(Boolean));
    response = await fetch(new URL(route + queryString(query), root), { method, headers, body, signal, cache: 'no-store' });
    text = await response.text();
  } catch (cause) {
    throw new Error(`The node does not answer.${method === 'GET' ? '' : ' It may have done what you asked.'}`, { cause });
  }
  const answer = response.headers.get('Content-Type')?.includes('json') ? parse(text) : null;
  if (!response.ok || !answer) {
    throw new Refusal(answer?.error ?? `the answer was HTTP ${response.status} ${response.statusText}`, response.status);
  }
  return answer;
}

/** Reads the node's own state unless told otherwise: that costs the leader nothing, and works without one. */
export const get = (route, query, options = {}) => send('GET', route, query, options);

export const post = (route, query, body) => send('POST', route, query, { body: typeof body === 'object' ? JSON.stringify(body) : body });

export const remove = (route, query = {}) => send('DELETE', route, query, {});

export const hasToken = () => sessionStorage.getItem(tokenKey) !== null;

/** Keeps a login for this tab. With a refresh token, it is renewed after half of its lifetime. */
export function keepLogin({ token, refreshToken, lifetimeMs }) {
  const renewal = refreshToken ? { refreshToken, dueAt: Date.now() + lifetimeMs / 2, urgentAt: Date.now() + lifetimeMs * 0.8 } : null;
  sessionStorage.setItem(tokenKey, token);
  sessionStorage.setItem(renewalKey, JSON.stringify(renewal));
}

let renewing = null;

/** Requests share one renewal, because a refresh token may work only once. They wait for it only if the token is about to expire. */
async function renewIfDue() {
  const renewal = JSON.parse(sessionStorage.getItem(renewalKey));
  if (renewal && Date.now() >= renewal.dueAt) {
    renewing ??= renew(renewal).finally(() => { renewing = null; });
    if (Date.now() >= renewal.urgentAt) {
      await renewing;
    }
  }
}

/** After a failure the token serves until it expires, and then the login form appears. */
async function renew(renewal) {
  const token = sessionStorage.getItem(tokenKey);
  const result = await post('ui/api/provider/renew', {}, { refreshToken: renewal.refreshToken }).catch(error => ({ error }));
  if (sessionStorage.getItem(tokenKey) !== token) {
    return; // The user has logged out or in meanwhile.
  }
  if (result.error) {
    const retry = result.error.status === 401 ? null : { ...renewal, dueAt: Date.now() + 5000 };
    sessionStorage.setItem(renewalKey, JSON.stringify(retry));
  } else {
    keepLogin({ ...result, refreshToken: result.refreshToken ?? renewal.refreshToken });
  }
}

export async function logOut() {
  const failure = await post('v1/logout', {}, {}).then(() => null, error => error);
  if (failure && failure.status !== 401 && !confirm(`Your token was not revoked: ${failure.message} Log out of this tab anyway?`)) {
    return;
  }
  sessionStorage.removeItem(tokenKey);
  sessionStorage.removeItem(renewalKey);
  location.reload();
}
