// An OpenID provider with one client, which accepts any name and password. It prints its issuer, and exits when its input closes.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import Provider from 'oidc-provider';

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const issuer = `http://127.0.0.1:${server.address().port}`;
console.log(issuer);

const provider = new Provider(issuer, {
  clients: [{ client_id: 'grapevine', client_secret: 'a client secret', redirect_uris: [process.argv[1]] }],
  claims: { email: ['email', 'email_verified'], profile: ['name', 'preferred_username'] },
  features: { devInteractions: { enabled: false } },
  // "ada+2" is another person than "ada", who claims her username and address.
  findAccount: (_, sub) => {
    const [name, other] = sub.replace('subject of ', '').split('+');
    return { accountId: sub, claims: () => ({ sub, name: name.toUpperCase(), preferred_username: name, email: `${name}@mail.example`, email_verified: !other }) };
  },
});
const form = `<html lang=en><title>Campus</title><link rel=icon href=data:,><main><h1>Campus</h1>
  <form id=provider method=post><label>Name <input name=login></label><button type=submit>Log in</button></form></main>`;
const serve = provider.callback();

server.on('request', async (request, response) => {
  if (!request.url.startsWith('/interaction/')) return serve(request, response);
  if (request.method === 'GET') {
    return response.setHeader('Content-Type', 'text/html').end(form);
  }
  const accountId = `subject of ${new URLSearchParams(await text(request)).get('login')}`;
  const grant = new provider.Grant({ accountId, clientId: 'grapevine' });
  grant.addOIDCScope('openid profile email');
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
});
process.stdin.on('end', () => process.exit()).resume();
