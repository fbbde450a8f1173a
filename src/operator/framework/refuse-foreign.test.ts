import { expect, test } from 'vitest';
import type { ObjectMeta } from '../../core/api/generated/types.ts';
import { controllerReference } from '../../core/api/meta/object.ts';
import { refuseForeign } from './refuse-foreign.ts';
import { fakeCluster } from './testing/fake-cluster.ts';

const { owner } = fakeCluster();
const labels = { app: 'db' };
const check = (metadata: ObjectMeta) => () =>
  refuseForeign(
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db', labels, ...metadata } },
    { owner, labels },
  );
const controlledBy = (changes: object) => ({
  ownerReferences: [{ ...controllerReference(owner), ...changes }],
});

test('our own object and an orphan with our labels may be written', () => {
  expect(check(controlledBy({}))).not.toThrow();
  expect(check({ ...controlledBy({}), labels: {} })).not.toThrow();
  expect(check({})).not.toThrow();
});

test('an object without our labels, or of another controller, is refused', () => {
  expect(check({ labels: {} })).toThrow('does not belong to this Database');
  expect(check(controlledBy({ kind: 'Other' }))).toThrow('does not belong to this Database');
});

test('an object that still belongs to a deleted owner of the same name makes the reconcile wait', () => {
  expect(check(controlledBy({ uid: 'earlier' }))).toThrow('Waiting until the previous Service db');
});
