import { expect, test } from 'vitest';
import { claim, deployment, linesOf, mountAt, set, workload } from '../manifests.fixture.ts';

const found = linesOf('pvc-shared');

const spec = { replicas: 2 };
const mounting = (more: object, env: object[] = []) => ({
  spec,
  container: { ...mountAt('/data', more), env },
});
const field = (fieldPath: string) => [{ name: 'ID', valueFrom: { fieldRef: { fieldPath } } }];
const volumes = (more = {}) => ({
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'db', ...more } }],
});
const ordinalSet = (more: object) =>
  workload('apps.ordinal.dev/v1alpha1 OrdinalSet', 'db', {
    spec: { ...spec, ...more },
    pod: volumes(),
  });

test.for<[string, object, boolean]>([
  ['a Deployment', deployment('db', { spec }), true],
  ['an OrdinalSet', ordinalSet({}), true],
  ['one subPath', deployment('db', mounting({ subPath: 'a' })), true],
  [
    'a directory for each node',
    deployment('db', mounting({ subPathExpr: '$(ID)' }, field('spec.nodeName'))),
    true,
  ],
  [
    'a directory for each pod',
    deployment('db', mounting({ subPathExpr: '$(ID)' }, field('metadata.name'))),
    false,
  ],
  ['one replica', deployment('db'), false],
  ['a read-only mount', deployment('db', mounting({ readOnly: true })), false],
  ['a read-only volume', deployment('db', { spec, pod: volumes({ readOnly: true }) }), false],
  ['a claim template', set('db', { spec }), false],
  [
    'a PVC for each member by an override',
    ordinalSet({
      overrides: [{ ordinals: [1], template: { spec: volumes({ claimName: 'other' }) } }],
    }),
    false,
  ],
])('the warning about a shared ReadWriteOnce PVC is right for %s', ([, one, warns]) => {
  expect(found({ current: [one as never, claim('db')] })).toMatch(
    warns ? /^warning: All 2 .* PVC db\./ : /^$/,
  );
});

test('the access mode comes from the manifests or from the cluster, and is never guessed', () => {
  const current = [deployment('db', { spec })];
  const inCluster = (accessModes: string[]) => new Map([['shop/db', claim('db', { accessModes })]]);
  expect(found({ current })).toBe('');
  expect(found({ current, liveClaims: inCluster(['ReadWriteMany']) })).toBe('');
  expect(found({ current, liveClaims: inCluster(['ReadWriteOnce']) })).toMatch(/^warning/);
});

test('a manifest without replicas keeps those of the cluster', () => {
  const current = [deployment('db'), claim('db')];
  expect(found({ current, previous: current, live: [deployment('db', { spec })] })).toMatch(
    /^warning/,
  );
});
