import { X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import { certificatesIn, renewCertificates, secretData } from './certificates.ts';

const DAY_MS = 86_400_000;
const START_MS = Date.UTC(2026, 0, 1);
const host = 'caching.operators.svc';

test('over years of renewals, the served certificate is always valid and already trusted', () => {
  let before = renewCertificates([], { host, nowMs: START_MS });
  const shown = new Set<string>();
  for (let nowMs = START_MS; nowMs < START_MS + 1000 * DAY_MS; nowMs += 20 * DAY_MS) {
    const now = renewCertificates(certificatesIn(secretData(before.all)), { host, nowMs });
    expect(before.all).toContainEqual(now.shown);
    expect(now.all).toContainEqual(before.shown);
    expect(now.all.length).toBeLessThanOrEqual(2);
    expect(Date.parse(new X509Certificate(now.shown.certificate).validTo)).toBeGreaterThan(nowMs);
    shown.add(now.shown.certificate);
    before = now;
  }
  expect(shown.size).toBe(4);
});

test('after a long pause, the old certificate is served until the new one is trusted', () => {
  const { all, shown } = renewCertificates([], { host, nowMs: START_MS });
  const late = renewCertificates(all, { host, nowMs: START_MS + 350 * DAY_MS });
  expect(late.shown).toBe(shown);
  expect(renewCertificates(late.all, { host, nowMs: START_MS + 352 * DAY_MS }).shown).toBe(
    late.all[1],
  );
});

test('a certificate that is expired, damaged or for another host is replaced', () => {
  const { all, shown } = renewCertificates([], { host, nowMs: START_MS });
  for (const renewed of [
    renewCertificates(all, { host, nowMs: START_MS + 400 * DAY_MS }),
    renewCertificates([{ ...shown, key: 'no key' }], { host, nowMs: START_MS }),
    renewCertificates(all, { host: '192.0.2.1', nowMs: START_MS }),
  ]) {
    expect(renewed.all).toEqual([renewed.shown]);
    expect(renewed.shown.certificate).not.toBe(shown.certificate);
  }
});
