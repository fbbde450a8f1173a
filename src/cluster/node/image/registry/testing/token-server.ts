// Issues tokens for a real registry, as those of public registries do: anybody may pull what is
// below `public/`, the user `me` with the password `geheim` may do everything.
import { createPrivateKey, sign, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { makeAuthority } from '../../../../../core/pki/certificate-authority.ts';

export interface TokenServer {
  /** Where tokens are asked for. */
  readonly realm: string;
  /** The PEM certificate with which the tokens are signed. */
  readonly certificate: string;
  /** The requests so far: `me: repository:app:pull`. */
  readonly questions: readonly string[];
  stop(): Promise<void>;
}

export const TOKEN_SERVICE = 'registry of the test';
export const TOKEN_ISSUER = 'tokens of the test';

const LOGIN = `Basic ${Buffer.from('me:geheim').toString('base64')}`;
const LIFE_SECONDS = 300;

export async function startTokenServer(): Promise<TokenServer> {
  const { certificate, key } = makeAuthority(Date.now(), TOKEN_ISSUER);
  const header = { typ: 'JWT', alg: 'ES256', x5c: [derOf(certificate)] };
  const questions: string[] = [];
  const server = createServer(({ url = '', headers: { authorization } }, response) => {
    const query = new URL(url, 'http://localhost').searchParams;
    const user = authorization === LOGIN ? 'me' : '';
    questions.push(...query.getAll('scope').map((scope) => `${user || 'stranger'}: ${scope}`));
    if (authorization !== undefined && user === '') {
      response.writeHead(401).end('{"details": "incorrect username or password"}');
      return;
    }
    const access = query.getAll('scope').map((scope) => accessTo(scope, user));
    const seconds = Math.floor(Date.now() / 1000);
    const claims = {
      iss: TOKEN_ISSUER,
      aud: query.get('service'),
      sub: user,
      nbf: seconds - 60,
      exp: seconds + LIFE_SECONDS,
      access,
    };
    const token = signed([header, claims], key);
    response.end(JSON.stringify({ token, expires_in: LIFE_SECONDS }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    realm: `http://127.0.0.1:${(server.address() as AddressInfo).port}/token`,
    certificate,
    questions,
    async stop() {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    },
  };
}

/**
 * Grants the permitted actions of a scope such as `repository:public/app:pull`. Other actions are
 * omitted without an error.
 */
function accessTo(scope: string, user: string) {
  const [type = '', name = '', asked = ''] = scope.split(':');
  const actions = asked.split(',');
  const allowed = name.startsWith('public/') ? ['pull'] : [];
  return {
    type,
    name,
    actions: user ? actions : actions.filter((action) => allowed.includes(action)),
  };
}

function signed(parts: readonly object[], key: string): string {
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
  const content = text.join('.');
  const options = { key: createPrivateKey(key), dsaEncoding: 'ieee-p1363' } as const;
  return `${content}.${sign('sha256', Buffer.from(content), options).toString('base64url')}`;
}

function derOf(certificate: string): string {
  return new X509Certificate(certificate).raw.toString('base64');
}
