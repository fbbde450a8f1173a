// Which certificates are refused, and the steps by which the others reach the members.
import { expect, test } from 'vitest';
import { issuePeer, makeAuthority } from '../../../core/pki/certificate-authority.ts';
import { expiryOf, readKeyMaterial } from './key-material.ts';
import { nextMaterial, type Rotation } from './next-material.ts';
import { DAY_MS } from './own-authority.ts';

const nowMs = Date.UTC(2027, 0, 1);
const first = makeAuthority(nowMs, 'first');
const second = makeAuthority(nowMs, 'second');
const issue = (ca = first, days = 30, name = '*.shop.prod') => ({
  ca: ca.certificate,
  ...issuePeer(ca, {
    names: [name],
    nowMs,
    period: { notBeforeMs: DAY_MS, notAfterMs: nowMs + days * DAY_MS },
  }),
});
const current = issue();
const other = issue(second);
const both = current.ca + other.ca;

const read = ({ ca, certificate, key }: typeof current) =>
  readKeyMaterial(
    { 'ca.crt': ca, 'tls.crt': certificate, 'tls.key': key },
    { requiredNames: [['shop-0.shop.prod']], nowMs },
  );

test.each([
  ['expired at 2026-12-31', issue(first, -1)],
  ['not valid for the name shop-0.shop.prod', issue(first, 30, 'shop.prod')],
  ['does not match the certificate', { ...current, key: other.key }],
  ['does not lead to a root CA', { ...current, ca: other.ca }],
  ['ca.crt is missing', { ...current, ca: '' }],
  ['tls.crt is not a certificate', { ...current, certificate: current.key }],
  ['tls.key is not an unencrypted private key', { ...current, key: 'none' }],
  ['more than 200 certificates', { ...current, ca: current.ca.repeat(200) }],
])('a Secret is refused: %s', (cause, material) => {
  expect(read(material)).toContain(cause);
});

test('a private key in ca.crt is dropped', () => {
  expect(read({ ...current, ca: current.ca + first.key })).toMatchObject({ ca: current.ca });
});

test("a certificate's expiry is capped at that of its CA", () => {
  expect(expiryOf(issue(first, 9999))).toBe(nowMs + 3650 * DAY_MS);
});

const next = (changes: Partial<Rotation>) =>
  nextMaterial({
    current,
    wanted: other,
    isLoaded: true,
    trustedSinceMs: 0,
    overlapMs: 1000,
    nowMs,
    ...changes,
  }).material;

test('a CA rotation trusts the new CA before using it, and drops the old CA only when no member uses it', () => {
  const trusting = { ...current, ca: both };
  const switched = { ...other, ca: both };
  expect(next({})).toEqual(trusting);
  expect(next({ current: trusting, trustedSinceMs: undefined })).toEqual(trusting);
  expect(next({ current: trusting, trustedSinceMs: nowMs - 999 })).toEqual(trusting);
  expect(next({ current: trusting })).toEqual(switched);
  expect(next({ current: switched, isLoaded: false })).toEqual(switched);
  expect(next({ current: switched })).toEqual(other);
});

test('a member that is down blocks neither a renewal nor the replacement of an expired certificate', () => {
  const down = { isLoaded: false, trustedSinceMs: undefined };
  const wanted = issue();
  expect(next({ ...down, wanted })).toEqual(wanted);
  expect(next({ ...down, current: issue(first, -1) })).toEqual(other);
});

test('the switch to a new CA does not wait for the overlap period if the old certificate is about to expire', () => {
  const ending = { ...issue(first, 0.001), ca: both };
  expect(next({ current: ending, trustedSinceMs: nowMs }).certificate).toBe(other.certificate);
});
