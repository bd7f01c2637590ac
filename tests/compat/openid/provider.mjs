// The package oidc-provider on loopback, with a user who is whoever he says. Prints its address; GET /login?as=NAME&client=CLIENT
// goes through the whole flow as a browser does and answers with the ID token.
// An argument is the redirect URI of the client "console". Its user is named by GET /next?as=NAME.
import { generateKeyPairSync } from 'node:crypto';
import { createServer, get } from 'node:http';
import { text } from 'node:stream/consumers';
import Provider from 'oidc-provider';

const back = 'https://app.example.com/back';
const implicit = {
  redirect_uris: [back], response_types: ['id_token'], grant_types: ['implicit'], token_endpoint_auth_method: 'none',
};
const key = (kind, options, alg) => {
  const { privateKey } = generateKeyPairSync(kind, options);
  return { ...privateKey.export({ format: 'jwk' }), use: 'sig', alg };
};

const server = createServer();
await new Promise((listening) => server.listen(0, '127.0.0.1', listening));
const url = `http://127.0.0.1:${server.address().port}`;

const provider = new Provider(url, {
  clients: [{ client_id: 'app', ...implicit }, { client_id: 'other', ...implicit },
            { client_id: 'curve', id_token_signed_response_alg: 'ES256', ...implicit },
            { client_id: 'console', client_secret: 'a secret+/%', redirect_uris: [process.argv[2] ?? back] }],
  responseTypes: ['id_token', 'code'],
  claims: { email: ['email', 'email_verified'] },
  jwks: { keys: [key('rsa', { modulusLength: 2048 }, 'RS256'), key('ec', { namedCurve: 'P-256' }, 'ES256')] },
  cookies: { keys: ['of this test alone'] },
  features: { devInteractions: { enabled: false } },
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, email: id, email_verified: true }) }),
  interactions: { url: (_, interaction) => `/interaction/${interaction.uid}` },
});

let nextUser;

// Logs in whoever the request names, and agrees to everything.
async function interact(request, response) {
  const { prompt, params, session } = await provider.interactionDetails(request, response);
  if (prompt.name === 'login') {
    return provider.interactionFinished(request, response, { login: { accountId: params.login_hint ?? nextUser } });
  }
  const grant = new provider.Grant({ accountId: session.accountId, clientId: params.client_id });
  grant.addOIDCScope('openid email');
  return provider.interactionFinished(request, response, { consent: { grantId: await grant.save() } });
}

// Follows redirections with cookies until they lead back to the client.
async function login(name, client) {
  const query = new URLSearchParams({
    client_id: client, response_type: 'id_token', redirect_uri: back, scope: 'openid', nonce: 'n', login_hint: name,
  });
  const cookies = new Map();
  let next = `${url}/auth?${query}`;
  while (!next.startsWith(back)) {
    const cookie = [...cookies].map(([n, v]) => `${n}=${v}`).join('; ');
    // Not fetch(): in Debian 12's Node.js it cannot list the cookies.
    const answer = await new Promise((resolve, reject) => get(next, { headers: { cookie } }, resolve).on('error', reject));
    const body = await text(answer);
    for (const set of answer.headers['set-cookie'] ?? []) {
      const [, n, v] = set.match(/^([^=]+)=([^;]*)/);
      if (v) cookies.set(n, v); else cookies.delete(n);
    }
    const { location } = answer.headers;
    if (!location) throw new Error(`${answer.statusCode} at ${next}: ${body}`);
    next = new URL(location, url).href;
  }
  const token = new URLSearchParams(new URL(next).hash.slice(1)).get('id_token');
  if (!token) throw new Error(next);
  return token;
}

const serve = provider.callback();
server.on('request', async (request, response) => {
  const asked = new URL(request.url, url);
  try {
    if (asked.pathname.startsWith('/interaction/')) await interact(request, response);
    else if (asked.pathname === '/next') response.end(nextUser = asked.searchParams.get('as'));
    else if (asked.pathname !== '/login') await serve(request, response);
    else response.end(await login(asked.searchParams.get('as'), asked.searchParams.get('client')));
  } catch (error) {
    response.statusCode = 500;
    response.end(String(error.stack));
  }
});
console.log(url);
