import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { describe, expect, it } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import {
  authorityExtension,
  buildCertificate,
  subjectName,
  usageExtensions,
} from '../../../core/pki/certificate-builder.ts';
import { memoryFiles } from '../testing/test-https-server.ts';
import { ensureCertificates, SERVER_NAMES } from './certificates.ts';
import { kubeconfigText } from './kubeconfig-file.ts';
import { createServiceAccountTokenIssuer, serviceAccountUser } from './service-account-tokens.ts';

const DAY_MS = 86_400_000;

/** A CA as an early build created it. */
function oldAuthority(nowMs: number) {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const subject = subjectName('ordinal-ca');
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  const extensions = [...usageExtensions(['cert sign']), authorityExtension(true)];
  const times = { notBeforeMs: nowMs - 300_000, notAfterMs: nowMs + 3650 * DAY_MS };
  const content = { issuer: subject, subject, publicKey: spki, extensions, ...times };
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  return { certificate: buildCertificate(content, privateKey), key };
}

describe('certificates', () => {
  it('API-1101: are created once, and the serving certificate has all names of the server', async () => {
    const files = memoryFiles();
    const clock = new ManualClock();
    const made = await ensureCertificates({ files, clock, names: ['myhost', '192.0.2.7'] });
    const server = new X509Certificate(made.serverCertificate);
    const ca = new X509Certificate(made.ca);
    expect(server.verify(ca.publicKey)).toBe(true);
    for (const name of [...SERVER_NAMES, 'myhost', '192.0.2.7']) {
      const found = isIP(name) ? server.checkIP(name) : server.checkHost(name);
      expect(found, name).toBe(name);
    }
    const admin = new X509Certificate(made.adminCertificate);
    expect(admin.subject.split('\n')).toEqual(['O=system:masters', 'CN=kubernetes-admin']);
    expect(await ensureCertificates({ files, clock, names: ['myhost'] })).toEqual(made);
  });

  it('are reissued by the same CA when a server name is added, and by a new CA shortly before the CA expires', async () => {
    const files = memoryFiles();
    const clock = new ManualClock();
    const first = await ensureCertificates({ files, clock, names: [] });
    const named = await ensureCertificates({ files, clock, names: ['new-name'] });
    expect(named.ca).toBe(first.ca);
    expect(named.serverCertificate).not.toBe(first.serverCertificate);
    expect(named.adminToken).toBe(first.adminToken);
    clock.advance(10 * 365 * DAY_MS - 10 * DAY_MS);
    const renewed = await ensureCertificates({ files, clock, names: ['new-name'] });
    expect(renewed.ca).not.toBe(first.ca);
    const ca = new X509Certificate(renewed.ca);
    expect(new X509Certificate(renewed.adminCertificate).verify(ca.publicKey)).toBe(true);
  });

  it('are valid now, even if the clock was wrong when they were created', async () => {
    const files = memoryFiles();
    const now = Date.UTC(2026, 5, 1);
    for (const madeMs of [0, now - 400 * DAY_MS, now + 3650 * DAY_MS]) {
      const clock = new ManualClock(madeMs);
      const made = await ensureCertificates({ files: memoryFiles(), clock, names: [] });
      for (const pem of [made.ca, made.serverCertificate, made.adminCertificate]) {
        const { validFrom, validTo } = new X509Certificate(pem);
        expect(Date.parse(validFrom)).toBeLessThan(now);
        expect(Date.parse(validTo)).toBeGreaterThan(now + 9 * 365 * DAY_MS);
      }
    }
    // Unusable certificates that an early build created with its clock two years ahead.
    const ahead = now + 730 * DAY_MS;
    const pair = oldAuthority(ahead);
    await files.write('ca.crt', pair.certificate, 0o644);
    await files.write('ca.key', pair.key, 0o600);
    const later = await ensureCertificates({ files, clock: new ManualClock(ahead), names: [] });
    expect(later.ca).toBe(pair.certificate);
    // A clock that is behind is no reason to replace them.
    const early = await ensureCertificates({ files, clock: new ManualClock(0), names: [] });
    expect(early.ca).toBe(pair.certificate);
    const { ca, serverCertificate } = await ensureCertificates({
      files,
      clock: new ManualClock(now),
      names: [],
    });
    expect(ca).not.toBe(pair.certificate);
    expect(Date.parse(new X509Certificate(ca).validFrom)).toBeLessThan(now);
    expect(new X509Certificate(serverCertificate).verify(new X509Certificate(ca).publicKey)).toBe(
      true,
    );
  });

  it('are recreated if a certificate or key file is damaged', async () => {
    const files = memoryFiles();
    const clock = new ManualClock();
    await ensureCertificates({ files, clock, names: [] });
    await files.write('apiserver.crt', 'damaged', 0o644);
    const { serverCertificate } = await ensureCertificates({ files, clock, names: [] });
    expect(serverCertificate).toContain('BEGIN CERTIFICATE');
    for (const key of ['damaged', (await files.read('admin.key')) ?? '']) {
      await files.write('apiserver.key', key, 0o600);
      const made = await ensureCertificates({ files, clock, names: [] });
      const isItsKey = new X509Certificate(made.serverCertificate).checkPrivateKey(
        createPrivateKey(made.serverKey),
      );
      expect(isItsKey).toBe(true);
    }
  });

  it('store the client key in the EC format of Kubernetes, and convert one in PKCS#8', async () => {
    const files = memoryFiles();
    const clock = new ManualClock();
    const made = await ensureCertificates({ files, clock, names: [] });
    expect(made.adminKey).toMatch(/^-----BEGIN EC PRIVATE KEY-----\n/);
    // An early build stored PKCS#8.
    const old = createPrivateKey(made.adminKey).export({ type: 'pkcs8', format: 'pem' }).toString();
    await files.write('admin.key', old, 0o600);
    expect(await ensureCertificates({ files, clock, names: [] })).toEqual(made);
  });

  it('the kubeconfig names cluster, user and context `ordinal`', () => {
    const text = kubeconfigText({
      server: 'https://127.0.0.1:6443',
      ca: 'CA',
      certificate: 'CERT',
      key: 'KEY',
      token: 'secret',
    });
    expect(text.match(/name: ordinal$/gm)).toHaveLength(3);
    expect(text).toContain('current-context: ordinal\n');
    expect(text).toContain('certificate-authority-data: Q0E=\n');
  });
});

describe('service account tokens', async () => {
  const files = memoryFiles();
  const clock = new ManualClock();
  const { serviceAccountKey: key } = await ensureCertificates({ files, clock, names: [] });
  const random = seededRandom(1);
  const issuer = createServiceAccountTokenIssuer({ key, issuer: 'https://issuer', clock, random });
  const request = {
    namespace: 'ns',
    serviceAccount: { name: 'robot', uid: 'u1' },
    audiences: [],
    expirationSeconds: 600,
    pod: { name: 'web-0', uid: 'p1' },
  };

  it('API-1102: have the claims of the ServiceAccount and the bound pod', () => {
    const { token, expiresMs } = issuer.issue(request);
    expect(expiresMs).toBe(clock.now() + 600_000);
    const verified = issuer.verify(token);
    if ('error' in verified) throw new Error(verified.error);
    expect(verified.audiences).toEqual(['https://issuer']);
    const { claims } = verified;
    expect(claims).toMatchObject({
      namespace: 'ns',
      serviceAccount: { name: 'robot', uid: 'u1' },
      pod: { name: 'web-0', uid: 'p1' },
    });
    expect(serviceAccountUser(claims)).toEqual({
      name: 'system:serviceaccount:ns:robot',
      uid: 'u1',
      groups: ['system:serviceaccounts', 'system:serviceaccounts:ns'],
      extra: {
        'authentication.kubernetes.io/credential-id': [
          expect.stringMatching(/^JTI=[-0-9a-f]{36}$/),
        ],
        'authentication.kubernetes.io/pod-name': ['web-0'],
        'authentication.kubernetes.io/pod-uid': ['p1'],
      },
    });
  });

  it('API-1108: a token that is requested for 3607 s is valid for a year, with a warnafter claim', () => {
    const { token, expiresMs } = issuer.issue({ ...request, expirationSeconds: 3607 });
    expect(expiresMs).toBe(clock.now() + 3_607_000);
    const payload = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as {
      exp: number;
      iat: number;
      'kubernetes.io': { warnafter: number };
    };
    expect(payload.exp - payload.iat).toBe(365 * 24 * 3600);
    expect(payload['kubernetes.io'].warnafter - payload.iat).toBe(3607);
  });

  it('API-1102: are refused if they are expired, modified or for another audience', () => {
    const { token } = issuer.issue(request);
    const [head, body, signature] = token.split('.') as [string, string, string];
    const claims = JSON.parse(Buffer.from(body, 'base64url').toString()) as object;
    const forged = Buffer.from(JSON.stringify({ ...claims, exp: 1e12 })).toString('base64url');
    const foreign = { error: '' };
    expect(issuer.verify(`${head}.${forged}.${signature}`)).toEqual(foreign);
    const none = Buffer.from('{"alg":"none"}').toString('base64url');
    expect(issuer.verify(`${none}.${body}.`)).toEqual(foreign);
    const damaged = [`${head}.${body}.`, `${head}.${body}.AA`, `${head}.${body}.${signature}AAAA`];
    for (const text of ['', 'a.b.c', 'nonsense', 'bnVsbA.bnVsbA.', `${token}.x`, ...damaged]) {
      expect(issuer.verify(text)).toEqual(foreign);
    }
    const other = issuer.issue({ ...request, audiences: ['vault'] }).token;
    const error =
      'token audiences ["vault"] is invalid for the target audiences ["https://issuer"]';
    expect(issuer.verify(other)).toEqual({ error });
    expect(issuer.verify(other, ['vault', 'x'])).toMatchObject({ audiences: ['vault'] });
    clock.advance(601_000);
    expect(issuer.verify(token)).toEqual({ error: 'service account token has expired' });
  });
});
