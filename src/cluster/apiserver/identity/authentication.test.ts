import { X509Certificate } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { describe, expect, it } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import {
  issueClient,
  makeAuthority,
  type KeyedCertificate,
} from '../../../core/pki/certificate-authority.ts';
import type { UserInfo } from '../api-request.ts';
import {
  ANONYMOUS,
  createAuthenticator,
  createTokenReviewer,
  type Credentials,
} from './authentication.ts';

const root: UserInfo = { name: 'root', uid: '', groups: ['system:masters'] };
const robot: UserInfo = { name: 'robot', uid: 'u1', groups: ['robots'] };
const reviewToken = createTokenReviewer({
  tokens: new Map([['fixed', root]]),
  audiences: ['api'],
  reviewToken: (token, audiences = ['api']) =>
    token === 'issued' ? { user: robot, audiences } : { error: token === 'old' ? 'expired' : '' },
});
const clock = new ManualClock();
const authenticate = createAuthenticator({ reviewToken, clock });

/** A TLS connection with a client certificate. */
function socketOf(subject: object, authorized = true): Credentials['socket'] {
  const validTo = new Date(clock.now() + 60_000).toUTCString();
  const certificate = { subject, fingerprint256: 'AB:CD', valid_to: validTo };
  return { authorized, getPeerCertificate: () => certificate } as Credentials['socket'];
}

const as = (headers: IncomingHttpHeaders, socket?: Credentials['socket']) =>
  authenticate({ headers, socket });

describe('requests', () => {
  it('API-1102: a client certificate gives the user, the groups and the credential ID', async () => {
    expect(await as({}, socketOf({ CN: 'jane', O: ['a', 'b'] }))).toEqual({
      name: 'jane',
      uid: '',
      groups: ['a', 'b', 'system:authenticated'],
      extra: { 'authentication.kubernetes.io/credential-id': ['X509SHA256=abcd'] },
    });
  });

  it('API-1102: a certificate of another CA is rejected, but a token beside it is accepted', async () => {
    const foreign = socketOf({ CN: 'jane' }, false);
    await expect(as({}, foreign)).rejects.toMatchObject({ code: 401 });
    expect((await as({ authorization: 'Bearer fixed' }, foreign)).name).toBe('root');
  });

  it('API-1102: an expired client certificate is rejected, also on an open connection', async () => {
    const socket = socketOf({ CN: 'jane' });
    expect((await as({}, socket)).name).toBe('jane');
    clock.advance(61_000);
    await expect(as({}, socket)).rejects.toMatchObject({ code: 401 });
    expect((await as({ authorization: 'Bearer fixed' }, socket)).name).toBe('root');
  });

  it('API-1102: a bearer token is accepted in the Authorization header or as a WebSocket subprotocol', async () => {
    expect((await as({ authorization: 'bearer issued' })).groups).toContain('system:authenticated');
    const encoded = Buffer.from('issued').toString('base64url');
    const protocol = `base64url.bearer.authorization.k8s.io.${encoded}`;
    const headers = { 'sec-websocket-protocol': `v5.channel.k8s.io, ${protocol}` };
    expect((await as(headers)).name).toBe('robot');
    await expect(as({ authorization: 'Bearer unknown' })).rejects.toMatchObject({ code: 401 });
  });

  it('API-1102: a request without credentials, or with Basic authentication, is anonymous', async () => {
    expect(await as({})).toBe(ANONYMOUS);
    expect(await as({ authorization: 'Basic YTpi' })).toBe(ANONYMOUS);
  });
});

describe('a proxy in front of the server', () => {
  const nowMs = clock.now();
  const proxyCa = makeAuthority(nowMs, 'proxies');
  const clientCa = makeAuthority(nowMs, 'clients');
  const frontProxy = { ca: proxyCa.certificate, names: ['front'] };
  const ask = createAuthenticator({ reviewToken, clock, frontProxy });
  /** A connection whose certificate one of the CAs has signed. */
  const socketBy = (ca: KeyedCertificate, user: string) => {
    const { certificate } = issueClient(ca, { user, groups: ['system:masters'], nowMs });
    const { raw, validTo } = new X509Certificate(certificate);
    const subject = { CN: user, O: 'system:masters' };
    const peer = { subject, fingerprint256: 'AB', raw, valid_to: validTo };
    return { authorized: true, getPeerCertificate: () => peer } as unknown as Credentials['socket'];
  };
  const headers = {
    'x-remote-user': 'jane',
    'x-remote-uid': 'u1',
    'x-remote-group': ['a', 'b, c'],
    'x-remote-extra-example.com%2fscope': 'x',
  };

  it('API-1102: can name the user, groups and extras in headers', async () => {
    expect(await ask({ headers, socket: socketBy(proxyCa, 'front') })).toEqual({
      name: 'jane',
      uid: 'u1',
      groups: ['a', 'b, c', 'system:authenticated'],
      extra: { 'example.com/scope': ['x'] },
    });
  });

  it('API-1102: is rejected if it sends no identity headers, and such headers from other clients are not trusted', async () => {
    const refused = { code: 401 };
    const silent = { headers: {}, socket: socketBy(proxyCa, 'front') };
    await expect(ask(silent)).rejects.toMatchObject(refused);
    const stranger = { headers, socket: socketBy(proxyCa, 'stranger') };
    await expect(ask(stranger)).rejects.toMatchObject(refused);
    expect((await ask({ headers, socket: socketBy(clientCa, 'front') })).name).toBe('front');
    expect(await ask({ headers, socket: undefined })).toBe(ANONYMOUS);
  });
});

describe('token reviews', () => {
  it("API-1106: static tokens are valid only for the API server's audience", () => {
    expect(reviewToken('fixed')).toMatchObject({ audiences: ['api'] });
    expect(reviewToken('fixed', ['api', 'x'])).toMatchObject({ audiences: ['api'] });
    expect(reviewToken('fixed', ['x'])).toEqual({ error: 'invalid bearer token' });
  });

  it('API-1106: return the reason why a token is invalid', () => {
    expect(reviewToken('unknown')).toEqual({ error: 'invalid bearer token' });
    expect(reviewToken('old')).toEqual({ error: '[invalid bearer token, expired]' });
  });
});
