import { expect, test } from 'vitest';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { chooseNode } from './choose-node.ts';
import { buildCluster, buildNode, buildPod } from './cluster.fixture.ts';
import { schedulerPodInfo } from './pod-facts.ts';

const DRIVER = 'disk.example.com';

/** Each claim is bound to the volume of its name; `shared` ones to the same. */
const claim = (key: string): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: key, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
  spec: { volumeName: key.replace(/shared.*/, 'shared') },
});
const volume = (volumeHandle: string): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: volumeHandle },
  spec: { csi: { driver: DRIVER, volumeHandle } },
});
const user = (name: string, ...claims: string[]) =>
  buildPod(name, {
    spec: {
      volumes: claims.map((claimName) => ({
        name: claimName,
        persistentVolumeClaim: { claimName },
      })),
    },
  });

const full = buildNode('full');
const cluster = (limit: number) =>
  buildCluster([[full, [user('first', 'a'), user('second', 'shared-1')]]], {
    claim,
    volume,
    drivers: () => new Map([[DRIVER, limit]]),
  });

test("a node takes no more volumes than its CSI driver's limit, and a shared volume counts once", () => {
  const choose = (limit: number, ...claims: string[]) =>
    chooseNode(schedulerPodInfo(user('new', ...claims)), cluster(limit));
  expect(choose(3, 'b').node?.name).toBe('full');
  expect(choose(2, 'shared-2').node?.name).toBe('full');
  expect(choose(2, 'b')).toMatchObject({
    message: '0/1 nodes are available: 1 node(s) exceed max volume count.',
  });
  expect(choose(2).node?.name).toBe('full');
});

test('a pod is scheduled to a node with its CSI driver, if any node has that driver', () => {
  const waiting = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'late' } };
  const late = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'late' },
    provisioner: DRIVER,
    volumeBindingMode: 'WaitForFirstConsumer',
  };
  const choose = (nodeOfDriver: string, pod = user('new', 'late')) => {
    const busy = buildPod('busy', { requests: { cpu: '3' } });
    const view = buildCluster([buildNode('a'), [buildNode('b'), [busy]]], {
      claim: () => waiting,
      storageClass: () => late,
      drivers: (node) => new Map(node === nodeOfDriver ? [[DRIVER, Infinity]] : []),
    });
    return chooseNode(schedulerPodInfo(pod), view).node?.name;
  };
  expect(choose('b')).toBe('b');
  expect(choose('none')).toBe('a');
  const inline = { volumes: [{ name: 'scratch', csi: { driver: DRIVER } }] };
  expect(choose('b', buildPod('new', { spec: inline }))).toBe('b');
  expect(choose('b', buildPod('new'))).toBe('a');
});
