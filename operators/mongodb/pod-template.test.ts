// The defaults of the pods, and when a running MongoDB gets them.
import type { LimitRange, ResourceQuota } from 'ordinalset';
import { expect, test } from 'vitest';
import { foresee } from './foresee.ts';
import { mongodbs, type MongoDB } from './mongodb-kind.ts';
import { buildSet } from './objects.ts';
import { latestVariantFor, LATEST_VARIANT, podsOf } from './pod-template.ts';

const shop = (spec: Partial<MongoDB['spec']> = {}) => mongodbs.object({ name: 'shop' }, spec);
const containerOf = (mongodb: MongoDB, variant = LATEST_VARIANT) =>
  podsOf(mongodb, variant).template.spec?.containers[0];

test('a new MongoDB has requests, a bounded cache and what the official image needs', () => {
  expect(containerOf(shop())).toMatchObject({
    image: 'docker.io/library/mongo:8.0',
    args: ['--wiredTigerCacheSizeGB=0.25'],
    env: [{ name: 'GLIBC_TUNABLES', value: 'glibc.pthread.rseq=1' }],
    resources: { requests: { memory: '512Mi' } },
  });
});

test("the user's resources replace the defaults and size the cache, unless args do", () => {
  const containers = [{ name: 'mongod', resources: { limits: { memory: '9Gi' } } }];
  const template = { spec: { containers } };
  expect(containerOf(shop({ template }))).not.toHaveProperty('resources');
  expect(containerOf(shop({ template }))?.args).toEqual(['--wiredTigerCacheSizeGB=4.00']);
  const args = ['--wiredTigerCacheSizeGB', '1'];
  expect(containerOf(shop({ template, args }))?.args).toEqual(args);
});

test.each([
  [[{ type: 'Container' }], {}, false],
  [[{ type: 'PersistentVolumeClaim' }], { hard: { 'requests.storage': '1Ti' } }, true],
  [[], { hard: { 'requests.memory': '1Gi' } }, false],
  [[], { hard: { pods: '0' }, scopes: ['NotBestEffort'] }, false],
])('with the limits %j and the quota %j, there are default requests: %s', (limits, spec, has) => {
  const variant = latestVariantFor(
    [{ spec: { limits } } as LimitRange],
    [{ spec } as ResourceQuota],
  );
  expect(containerOf(shop(), variant)?.resources !== undefined).toBe(has);
});

test('a MongoDB of an earlier release gets the new defaults when its pods change anyway', () => {
  const imageAfter = (spec: Partial<MongoDB['spec']>) =>
    foresee(shop(spec), shop()).sets[0]?.spec.template.spec?.containers[0]?.image;
  expect(imageAfter({ members: 5, storage: '20Gi' })).toBe('mongo:8.0');
  expect(imageAfter({ args: ['--quiet'] })).toBe('docker.io/library/mongo:8.0');
});

test('the order of keys in a template restarts nobody', () => {
  const textOf = (template: object) =>
    JSON.stringify(buildSet(shop({ template }), { ordinals: [0], variant: LATEST_VARIANT }));
  expect(textOf({ spec: {}, metadata: {} })).toBe(textOf({ metadata: {}, spec: {} }));
});
