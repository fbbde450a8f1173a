import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { floatingTag } from './floating-tag.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

function podOf(container: object, imageID = `registry.example/postgres@${DIGEST}`) {
  const volumeMounts = [{ name: 'data', mountPath: '/var/lib/postgresql' }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'db-0' },
    spec: {
      containers: [{ name: 'main', image: 'postgres:latest', volumeMounts, ...container }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }],
    },
    status: { containerStatuses: [{ name: 'main', imageID, state: { running: {} } }] },
  } as Pod;
}

const remedyOf = (pod: Pod, next = structuredClone(pod)) => floatingTag({ pod, next })?.remedy;

test('the remedy has the running digest, unless that cannot be pulled', () => {
  expect(remedyOf(podOf({}))).toContain(`postgres:latest@${DIGEST}`);
  expect(remedyOf(podOf({ image: 'postgres' }))).toContain(`postgres@${DIGEST}`);
  expect(remedyOf(podOf({}, DIGEST))).toMatch(/to the version that runs now$/);
});

test.for<[string, Pod]>([
  ['a cached image', podOf({ imagePullPolicy: 'IfNotPresent' })],
  ['a major version', podOf({ image: 'postgres:17', imagePullPolicy: 'Always' })],
  ['a digest', podOf({ image: `postgres:latest@${DIGEST}`, imagePullPolicy: 'Always' })],
  ['a database that opens any older files', podOf({ image: 'redis:latest' })],
  ['a database without a PVC', podOf({ volumeMounts: [] })],
  ['host programs', podOf({}, 'host')],
])('%s is no reason', ([, pod]) => {
  expect(remedyOf(pod)).toBeUndefined();
});

test('the edit that pins the image is no reason', () => {
  expect(remedyOf(podOf({}), podOf({ image: `postgres:latest@${DIGEST}` }))).toBeUndefined();
});
