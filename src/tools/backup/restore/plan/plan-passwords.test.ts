import { expect, test } from 'vitest';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { originMark } from '../../../../core/api/ordinal/data-origin.ts';
import { planPasswords, type SecretUser } from './plan-passwords.ts';

const objectOf = (kind: string, uid: string, more: object = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'db', uid, creationTimestamp: '2026-06-02T00:00:00Z', ...more },
});
const secretOf = (uid: string, more?: object) => ({
  ...objectOf('Secret', uid, more),
  data: { password: btoa(uid), cache: btoa(uid) },
});
const claimOf = (uid: string, more?: object): PersistentVolumeClaim => ({
  ...objectOf('PersistentVolumeClaim', uid, more),
  spec: { volumeName: uid },
});
const userOf = (image: string, key: string, ...claims: (PersistentVolumeClaim | undefined)[]) => {
  const env = [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key } } }];
  return {
    specs: [{ containers: [{ name: 'main', image, env }] }],
    hasClaims: claims.length > 0,
    restored: claims.map((live) => ({ stored: claimOf('old'), live })),
  };
};
const database = (...claims: (PersistentVolumeClaim | undefined)[]) =>
  userOf('postgres', 'password', ...claims);
const REINSTALLED = database(claimOf('new'));

function isRestored(workloads: SecretUser[], live = secretOf('new')): boolean {
  const earliestMs = Date.parse('2026-06-01T00:00:00Z');
  const plan = planPasswords({
    earliestMs,
    stored: [secretOf('old')],
    settings: [live],
    workloads,
  });
  for (const { data } of plan) expect(data).toEqual({ password: btoa('old') });
  return plan.length > 0;
}

test('every PVC of the database must be new or missing', () => {
  expect(isRestored([database(claimOf('new'), undefined)])).toBe(true);
  expect(isRestored([database(claimOf('new'), claimOf('old'))])).toBe(false);
});

test('a migrated PVC is an old one', () => {
  const annotations = originMark(claimOf('old'), 'new');
  expect(isRestored([database(claimOf('new', { annotations }))])).toBe(false);
});

test('a Secret with another UID is not new if it was created before the backup', () => {
  const live = secretOf('new', { creationTimestamp: '2026-05-01T00:00:00Z' });
  expect(isRestored([REINSTALLED], live)).toBe(false);
});

test.for([
  ['a replica that is restored too', database(claimOf('new')), true],
  ['a replica that is restored onto its old PVC', database(claimOf('old')), false],
  ['a client with a PVC', { ...userOf('wordpress', 'password'), hasClaims: true }, true],
  ['a cache with its own key', userOf('redis', 'cache'), true],
  ['a database with its own key', { ...userOf('mysql', 'cache'), hasClaims: true }, false],
  ['a database without a PVC, with the same key', database(), false],
] as const)('the password returns or not if the Secret is shared with %s', ([, other, returns]) => {
  expect(isRestored([REINSTALLED, other])).toBe(returns);
});
