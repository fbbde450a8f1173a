import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { driftedSetsOf, foreignClaimsOf, type ReleaseSide } from './other-workloads.ts';
import { claim, setWith } from './views.fixture.ts';

const sideWith = (objects: readonly KubernetesObject[], rest: Partial<ReleaseSide>) => ({
  own: [],
  sets: [],
  pods: [],
  claims: [],
  revision: { number: 1, isServerSide: true, objects },
  ...rest,
});
const withImage = (image: string) =>
  setWith({ template: { spec: { containers: [{ name: 'db', image }] } } });

test.each([
  ['as it was rendered', withImage('db:1'), []],
  ['scaled up', setWith({ ...withImage('db:1').spec, replicas: 5 }), ['web']],
  ['with a newer image', withImage('db:2'), ['web']],
  ['converted', { ...withImage('db:1'), kind: 'OrdinalSet' }, ['web']],
  ['left behind', undefined, ['web']],
])('Helm may apply its revision again only to a set that is unchanged: %s', (_, live, drifted) => {
  expect(driftedSetsOf(sideWith([withImage('db:1')], { sets: live ? [live] : [] }))).toEqual(
    drifted,
  );
});

test("the PVCs of an operator's set count if the release has its object", () => {
  const owner = { apiVersion: 'x/v1', kind: 'MongoDB', name: 'shop', uid: 'm', controller: true };
  const database = { apiVersion: 'x/v1', kind: 'MongoDB', metadata: { name: 'shop' } };
  const rest = { sets: [setWith({}, { ownerReferences: [owner] })], claims: [claim('data-web-0')] };
  expect(foreignClaimsOf(sideWith([database], rest))).toMatchObject([{ user: 'mongodb/shop' }]);
  expect(foreignClaimsOf(sideWith([], rest))).toEqual([]);
});
