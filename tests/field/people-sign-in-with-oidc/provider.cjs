// SPDX-License-Identifier: GPL-2.0-or-later
// serve ISSUER CERTIFICATE KEY: oidc-provider, with a client for each algorithm. It signs in whoever login_hint names.
// forge ISSUER KEY HEADER CLAIMS: prints a token that the provider would not issue.
// Keys are files in the working directory, and are made when first used.
const crypto = require('node:crypto');
const fs = require('node:fs');
const https = require('node:https');

function key(name) {
  if (!fs.existsSync(name)) {
    const pair = crypto.generateKeyPairSync(name.startsWith('P-') ? 'ec' : 'rsa', {namedCurve: name, modulusLength: 2048});
    fs.writeFileSync(name, pair.privateKey.export({type: 'pkcs8', format: 'pem'}));
  }
  return crypto.createPrivateKey(fs.readFileSync(name));
}

async function serve(issuer, certificate, name) {
  const {default: Provider} = await import(require.resolve('oidc-provider'));
  const algorithms = ['RS', 'PS', 'ES'].flatMap(family => [256, 384, 512].map(bits => family + bits));
  const provider = new Provider(issuer, {
    clients: algorithms.map(each => ({client_id: each, client_secret: 'secret', redirect_uris: [`${issuer}/back`], id_token_signed_response_alg: each})),
    jwks: {keys: [name, 'P-256', 'P-384', 'P-521'].map(kid => ({...key(kid).export({format: 'jwk'}), kid}))},
    enabledJWA: {idTokenSigningAlgValues: algorithms},
    features: {devInteractions: {enabled: false}},
    pkce: {required: () => false},
    claims: {openid: ['sub', 'groups']},
    findAccount: (_, sub) => ({accountId: sub, claims: () => ({sub, groups: ['staff']})}),
  });
  const tls = {key: fs.readFileSync(`${certificate}.key`), cert: fs.readFileSync(`${certificate}.crt`)};
  https.createServer(tls, async (request, response) => {
    const url = new URL(request.url, issuer);
    console.log(url.pathname);
    if (url.pathname === '/back') return response.end(url.searchParams.get('code'));
    if (url.pathname === '/other') return response.end(JSON.stringify({issuer: 'https://other.test', jwks_uri: `${issuer}/jwks`}));
    if (!url.pathname.startsWith('/interaction/')) return provider.callback()(request, response);
    const {params} = await provider.interactionDetails(request, response);
    const grant = new provider.Grant({accountId: params.login_hint, clientId: params.client_id});
    grant.addOIDCScope('openid');
    return provider.interactionFinished(request, response, {login: {accountId: params.login_hint}, consent: {grantId: await grant.save()}});
  }).listen(new URL(issuer).port);
}

function forge(iss, kid, headerText, claimsText) {
  const header = {alg: 'RS256', kid, ...JSON.parse(headerText)};
  const claims = {iss, aud: 'RS256', sub: 'bob', exp: 9999999999, ...JSON.parse(claimsText)};
  const text = [header, claims].map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  const publicKey = crypto.createPublicKey(key(kid)).export({type: 'spki', format: 'pem'});
  let signature = Buffer.alloc(0);
  if (header.alg === 'HS256') signature = crypto.createHmac('sha256', publicKey).update(text).digest();
  if (header.alg.startsWith('RS')) signature = crypto.sign(`sha${header.alg.slice(2)}`, Buffer.from(text), key(kid));
  console.log(`${text}.${signature.toString('base64url')}`);
}

({serve, forge})[process.argv[2]](...process.argv.slice(3));
