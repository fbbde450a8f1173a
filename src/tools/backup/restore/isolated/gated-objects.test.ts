import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { memberOf } from '../../../../core/volume-copy/plan/member.ts';
import { gatedObjects, type StartGate } from './gated-objects.ts';

const GATE = 'ordinal-await-isolation';
const settings = { image: 'node', user: '7', targets: 'api-server', targetsOfApiUsers: '' };
const gate: StartGate = { configMap: 'gate', settings, apiUsers: [] };

const objectOf = (apiVersion: string, kind: string, spec: object, metadata = {}) =>
  ({ apiVersion, kind, metadata: { name: 'db', ...metadata }, spec }) as KubernetesObject;
const resources = { limits: { memory: '1Gi' } };
const template = {
  metadata: { labels: { app: 'db' } },
  spec: { initContainers: [{ name: 'own' }], containers: [{ name: 'db', resources }] },
};
const setOf = (more = {}, metadata = {}) =>
  objectOf('apps.ordinal.dev/v1', 'OrdinalSet', { template, ...more }, metadata) as AnySet;
const initContainersOf = (set: KubernetesObject, ordinal = 0) =>
  memberOf(set as AnySet, ordinal).template.spec?.initContainers ?? [];
const namesIn = (set: KubernetesObject, ordinal = 0) =>
  initContainersOf(set, ordinal).map(({ name }) => name);

test('the gate comes first in every revision and override, and only once', () => {
  const overrides = [
    { ordinals: ['1'], template: { spec: { initContainers: [{ name: 'more' }] } } },
  ];
  const first = gatedObjects([{ object: setOf({ overrides }), earlier: [setOf()] }], gate);
  const { wanted, caveat } = gatedObjects(first.wanted, gate);
  const { object, earlier } = wanted[0]!;
  expect(caveat).toBeUndefined();
  expect(namesIn(object)).toEqual([GATE, 'own']);
  expect(namesIn(object, 1)).toEqual([GATE, 'more', 'own']);
  expect(namesIn(earlier![0]!)).toEqual([GATE, 'own']);
  expect(initContainersOf(object)[0]).toMatchObject({
    resources,
    securityContext: { runAsUser: 7 },
  });
});

test('a gated pod is not removed from the API before its containers have stopped', () => {
  const spec = { ...template.spec, terminationGracePeriodSeconds: 0 };
  const { wanted } = gatedObjects([{ object: setOf({ template: { spec } }) }], gate);
  expect(wanted).toMatchObject([
    { object: { spec: { template: { spec: { terminationGracePeriodSeconds: 1 } } } } },
  ]);
});

test('pods that may reach the only target are named instead', () => {
  const all = [{ object: setOf() }];
  const gated = gatedObjects(all, { ...gate, apiUsers: [{ matchLabels: { app: 'db' } }] });
  expect(gated).toEqual({ wanted: all, caveat: expect.stringContaining('OrdinalSet db') });
});

test.for([
  ['databases.ordinal.dev/v1', 'MongoDB', [{ name: GATE }], undefined],
  [
    'example.com/v1',
    'Cluster',
    undefined,
    expect.stringContaining('the pods of Cluster db cannot'),
  ],
] as const)('a set of %s is left to its %s', ([apiVersion, kind, initContainers, caveat]) => {
  const ownerReferences = [{ apiVersion, kind, name: 'db', controller: true }];
  const set = setOf({}, { ownerReferences });
  const gated = gatedObjects([{ object: objectOf(apiVersion, kind, {}) }, { object: set }], gate);
  const spec = initContainers ? { template: { spec: { initContainers } } } : {};
  expect(gated.wanted).toMatchObject([{ object: { spec } }, { object: set }]);
  expect(gated.caveat).toEqual(caveat);
  expect(namesIn(gatedObjects([{ object: set }], gate).wanted[0]!.object)).toEqual([GATE, 'own']);
});
