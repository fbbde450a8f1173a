import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { namespaceScope, type BackupInfo } from '../../format/backup-format.ts';
import { leftOutFor, mayLackClaimData } from '../../format/left-out.ts';
import { withoutUnstorableNamespaces } from './unfit-namespaces.ts';

const secret = (namespace: string, mib: number) =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: 's' },
    data: { a: 'x'.repeat(mib * 2 ** 20) },
  }) as KubernetesObject;

test('the largest namespace is left out if the objects of a cluster exceed the limit', async () => {
  const bytesMax = 9 * 2 ** 20;
  const read = { objects: [secret('small', 1), secret('large', 9)], leftOut: [] };
  const { objects, leftOut } = await withoutUnstorableNamespaces(read, {
    isCluster: true,
    bytesMax,
  });
  expect(objects.map(({ metadata }) => metadata.namespace)).toEqual(['small']);
  expect(leftOut).toMatchObject([{ reason: expect.stringContaining('limit') }]);
  await expect(withoutUnstorableNamespaces(read, { isCluster: false, bytesMax })).rejects.toThrow(
    'have 11 MiB',
  );
});

test('a namespace with an object that cannot be stored is left out, and only that namespace counts as partial', async () => {
  const odd = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'odd', name: 'db' },
    spec: { template: {}, ordinals: { offline: 7 } },
  } as KubernetesObject;
  const read = { objects: [secret('shop', 0), odd], leftOut: [] };
  const { objects, leftOut } = await withoutUnstorableNamespaces(read, { isCluster: true });
  expect(objects).toEqual([read.objects[0]]);
  const info = { leftOut, contains: [] } as unknown as BackupInfo;
  const scopes = ['all', namespaceScope('shop'), namespaceScope('odd'), 'odd.db'];
  expect(scopes.map((scope) => leftOutFor(info, scope).length)).toEqual([0, 0, 1, 1]);
  expect([mayLackClaimData(info, 'shop/data'), mayLackClaimData(info, 'odd/data')]).toEqual([
    false,
    true,
  ]);
});
