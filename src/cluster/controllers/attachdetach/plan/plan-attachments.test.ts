import { expect, test } from 'vitest';
import type {
  Node,
  PersistentVolume,
  Pod,
  VolumeAttachment,
} from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { attachmentName, uniqueVolumeName } from '../../../../core/api/storage/csi-volume.ts';
import { planAttachments, type VolumeView } from './plan-attachments.ts';

const csi = { driver: 'disk.example.com', volumeHandle: 'vol-1' };

const volume = (accessModes = ['ReadWriteOnce']): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'pv' },
  spec: { accessModes, csi },
});
const pod = (nodeName: string, phase = 'Running'): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: `on-${nodeName}` },
  spec: { nodeName, containers: [] },
  status: { phase },
});
const attachment = (nodeName: string, name = attachmentName(csi, nodeName)): VolumeAttachment => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'VolumeAttachment',
  metadata: { name },
  spec: { attacher: csi.driver, nodeName, source: { persistentVolumeName: 'pv' } },
});
const node = (name: string, more: Partial<Node> = {}): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  status: { volumesInUse: [uniqueVolumeName(csi)] },
  ...more,
});

function plan(view: Partial<VolumeView>) {
  const { attach, detach, mounted, refused } = planAttachments({
    volume: volume(),
    driver: undefined,
    pods: [],
    attachments: [],
    nodeOf: () => undefined,
    overdue: new Set(),
    ...view,
  });
  return {
    attach: attach.map(({ spec }) => spec.nodeName),
    detach: detach.map(({ spec }) => spec.nodeName),
    mounted: mounted.map(({ spec }) => spec.nodeName),
    refused: refused.map(nameOf),
  };
}

const NOTHING = { attach: [], detach: [], mounted: [], refused: [] };

test('a volume is attached to the node of its pod if its driver requires attachment', () => {
  expect(plan({ pods: [pod('a')] })).toEqual({ ...NOTHING, attach: ['a'] });
  expect(plan({ pods: [pod('a')], attachments: [attachment('a')] })).toEqual(NOTHING);
  expect(plan({ pods: [pod(''), pod('a', 'Succeeded')] })).toEqual(NOTHING);
  const driver = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: csi.driver },
    spec: { attachRequired: false },
  };
  expect(plan({ pods: [pod('a')], driver })).toEqual(NOTHING);
});

test('a volume is detached when no pod on the node uses it and the node has unmounted it', () => {
  const attachments = [attachment('a')];
  expect(plan({ attachments, nodeOf: node })).toEqual({ ...NOTHING, mounted: ['a'] });
  const unmounted = (name: string) => node(name, { status: {} });
  expect(plan({ attachments, nodeOf: unmounted })).toEqual({ ...NOTHING, detach: ['a'] });
  expect(plan({ attachments: [attachment('a', 'by-hand')], nodeOf: unmounted })).toEqual(NOTHING);
});

test('a volume is detached without waiting for an unmount if its node is deleted, out of service or timed out', () => {
  const attachments = [attachment('a')];
  const gone = { ...NOTHING, detach: ['a'] };
  expect(plan({ attachments })).toEqual(gone);
  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }];
  const dead = (name: string) => node(name, { spec: { taints } });
  expect(plan({ attachments, nodeOf: dead })).toEqual(gone);
  const overdue = new Set(attachments.map(nameOf));
  expect(plan({ attachments, nodeOf: node, overdue })).toEqual(gone);
});

test('a ReadWriteOnce volume is never attached to two nodes', () => {
  const first = pod('a');
  const second = pod('b');
  expect(plan({ pods: [first, second] })).toEqual({
    ...NOTHING,
    attach: ['a'],
    refused: ['on-b'],
  });
  expect(plan({ pods: [second], attachments: [attachment('a')], nodeOf: node })).toEqual({
    ...NOTHING,
    mounted: ['a'],
    refused: ['on-b'],
  });
  const shared = volume(['ReadWriteMany']);
  expect(plan({ volume: shared, pods: [first, second] })).toEqual({
    ...NOTHING,
    attach: ['a', 'b'],
  });
});
