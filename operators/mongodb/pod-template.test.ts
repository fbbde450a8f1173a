// The defaults of the pods, and when a running MongoDB gets them.
import { execFileSync } from 'node:child_process';
import type { LimitRange, ResourceQuota } from 'ordinalset';
import { expect, test } from 'vitest';
import { forecastObjects } from './foresee.ts';
import { mongodbs, type MongoDB } from './mongodb-kind.ts';
import { buildMongodbSet } from './objects.ts';
import { latestVariantFor, LATEST_VARIANT, podTemplatesOf } from './pod-template.ts';

const shop = (spec: Partial<MongoDB['spec']> = {}) => mongodbs.object({ name: 'shop' }, spec);
const containerOf = (mongodb: MongoDB, variant = LATEST_VARIANT) =>
  podTemplatesOf(mongodb, variant).template.spec?.containers[0];

test('a new MongoDB pod has resource requests, a limited WiredTiger cache and the GLIBC_TUNABLES variable', () => {
  expect(containerOf(shop())).toMatchObject({
    image: 'docker.io/library/mongo:8.0',
    args: ['--wiredTigerCacheSizeGB=0.25'],
    env: expect.arrayContaining([{ name: 'GLIBC_TUNABLES', value: 'glibc.pthread.rseq=1' }]),
    resources: { requests: { memory: '512Mi' } },
  });
});

test("the user's resources replace the defaults and set the cache size, unless args specify a cache size", () => {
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
])(
  'with the LimitRange limits %j and the ResourceQuota %j, the pod gets default requests: %s',
  (limits, spec, has) => {
    const variant = latestVariantFor(
      [{ spec: { limits } } as LimitRange],
      [{ spec } as ResourceQuota],
    );
    expect(containerOf(shop(), variant)?.resources !== undefined).toBe(has);
  },
);

test('a MongoDB of an earlier release gets new pod defaults only with another template change', () => {
  const imageAfter = (spec: Partial<MongoDB['spec']>) =>
    forecastObjects(shop(spec), shop()).sets[0]?.spec.template.spec?.containers[0]?.image;
  expect(imageAfter({ members: 5, storage: '20Gi' })).toBe('mongo:8.0');
  expect(imageAfter({ args: ['--quiet'] })).toBe('docker.io/library/mongo:8.0');
});

test('the OrdinalSet that forecastObjects() predicts has the annotation supported-fcvs', () => {
  const annotations = forecastObjects(shop(), shop()).sets[0]?.metadata.annotations;
  expect(annotations?.['databases.ordinal.dev/supported-fcvs']).toBe('7.0,7.3,8.0');
});

test('forecastObjects() starts the set of a stopped MongoDB', () => {
  const { sets } = forecastObjects(shop(), shop({ stopped: true }));
  expect(sets[0]?.spec).toHaveProperty('stopped', false);
});

test('the order of keys in spec.template does not change the generated set', () => {
  const textOf = (template: object) =>
    JSON.stringify(buildMongodbSet(shop({ template }), { ordinals: [0], variant: LATEST_VARIANT }));
  expect(textOf({ spec: {}, metadata: {} })).toBe(textOf({ metadata: {}, spec: {} }));
});

test.each([
  ['10.0.0.1', [], 0],
  ['fd00::1', [], 1],
  ['fd00::1', ['--ipv6'], 1],
])('a pod with the address %s and the args %j passes --ipv6 %i times', (POD_IP, args, count) => {
  const { command: [, , script = '', ...options] = [], args: rest = [] } =
    containerOf(shop({ args })) ?? {};
  const printing = script.replace(/umask.*exec mongod/, 'echo');
  const words = execFileSync('/bin/sh', ['-c', printing, ...options, ...rest], { env: { POD_IP } });
  expect(String(words).split('--ipv6').length - 1).toBe(count);
});

test.each([[null], [{ name: 'mongod', resources: { limits: { memory: '2GB' } } }]])(
  'the malformed container %j is passed on unchanged, so that the OrdinalSet reports the error',
  (container) => {
    const template = { spec: { containers: [container as never] } };
    expect(podTemplatesOf(shop({ template }), LATEST_VARIANT).patch).toEqual(template);
  },
);
