// Runs npm's oidc-provider on loopback: node provider.js PORT REDIRECT_URI
//
// Each start has a new signing key. A service's name is its client ID, and a person logs in with any name.

const { generateKeyPairSync, randomUUID } = require('node:crypto');
const { createServer } = require('node:http');
const { pathToFileURL } = require('node:url');

const [port, redirectUri] = process.argv.slice(2);
const issuer = `http://127.0.0.1:${port}`;
const claimsOf = {
  shop: { groups: ['sellers'] },
  root: { groups: ['sellers'] },
  ann: { groups: ['sellers'] },
  tenant: { tenant: 'acme', groups: Array.from({ length: 800 }, () => randomUUID()) },
};

const services = ['shop', 'root', 'tenant', 'nobody'].map(name => ({
  client_id: name, client_secret: 'secret', grant_types: ['client_credentials'], response_types: [], redirect_uris: [],
  token_endpoint_auth_method: 'client_secret_post',
}));
const dashboard = {
  client_id: 'dashboard', client_secret: 'a+b c', grant_types: ['authorization_code', 'refresh_token'], redirect_uris: [redirectUri],
};

// The resource urn:AUDIENCE:SECONDS asks for a token's audience and lifetime.
function getResourceServerInfo(_, resource) {
  const [, audience, seconds] = resource.split(':');
  return { scope: 'api', audience, accessTokenTTL: Number(seconds), accessTokenFormat: 'jwt' };
}

// The package's own login page loads fonts from the internet.
async function interact(provider, request, response) {
  const accountId = new URL(request.url, issuer).searchParams.get('name');
  if (!accountId) {
    response.setHeader('Content-Type', 'text/html');
    response.end('<form><label>Name <input name="name"></label><button>Sign in</button></form>');
    return;
  }
  const { params } = await provider.interactionDetails(request, response);
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope('openid');
  grant.addResourceScope(params.resource, 'api');
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048, privateKeyEncoding: { format: 'jwk' } });

// Only require() searches NODE_PATH.
import(pathToFileURL(require.resolve('oidc-provider'))).then(({ default: Provider }) => {
  const provider = new Provider(issuer, {
    clients: [...services, dashboard],
    jwks: { keys: [privateKey] },
    pkce: { required: () => true },
    issueRefreshToken: () => true,
    rotateRefreshToken: true,
    extraTokenClaims: (_, token) => claimsOf[token.accountId ?? token.clientId],
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: { enabled: true, getResourceServerInfo },
    },
  });
  const serve = provider.callback();
  createServer((request, response) =>
    request.url.startsWith('/interaction/') ? interact(provider, request, response) : serve(request, response))
    .listen(Number(port), '127.0.0.1', () => console.log('listening'));
});
