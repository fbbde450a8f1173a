import { expect, test } from 'vitest';
import {
  annotated,
  claim,
  linesOf,
  object,
  set,
  clusterScopedObject,
} from '../manifests.fixture.ts';

const found = linesOf('pvc-deleted-on-uninstall');

test('a PVC of a Helm release gets a warning, unless it has the keep annotation', () => {
  expect(found({ current: [claim('db')] })).toMatch(/^warning: /);
  expect(
    found({ current: [annotated(claim('db'), { 'helm.sh/resource-policy': 'keep' }), set('db')] }),
  ).toBe('');
  expect(found({ current: [claim('db')], release: undefined })).toBe('');
});

test('uninstalling a custom resource is reported if its operator deletes the PVCs', () => {
  const of = (one: ReturnType<typeof object>) =>
    linesOf('pvc-deleted-on-uninstall')({ current: [one] });
  const cluster = object('postgresql.cnpg.io/v1 Cluster', 'pg');
  expect(of(cluster)).toMatch(/^warning: .*its operator then deletes/);
  expect(of(annotated(cluster, { 'helm.sh/resource-policy': 'keep' }))).toBe('');
  expect(of(object('pxc.percona.com/v1 PerconaXtraDBCluster', 'db'))).toBe('');
});

test('a PVC that is bound to a retained PersistentVolume is not reported', () => {
  const current = [
    clusterScopedObject('v1 PersistentVolume', 'nas'),
    claim('db', { volumeName: 'nas' }),
  ];
  expect(linesOf('pvc-deleted-on-uninstall')({ current })).toBe('');
});
