import { expect, test } from 'vitest';
import type { PersistentVolumeClaim, StorageClass } from '../../../../core/api/generated/types.ts';
import type { ClusterFacts } from '../facts.ts';
import { build, podNamed, textAbout, verdictOn } from '../objects.fixture.ts';

const claim = build<PersistentVolumeClaim>('PersistentVolumeClaim', 'data', {
  spec: { storageClassName: 'disk' },
  status: { phase: 'Pending' },
});
const late = {
  ...build<StorageClass>('StorageClass', 'disk'),
  provisioner: 'disk',
  volumeBindingMode: 'WaitForFirstConsumer',
};

function situation(field: string) {
  const spec = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] };
  const status = { state: { waiting: { reason: 'ContainerCreating' } } };
  const pod = podNamed('db-0', { spec, status, phase: 'Pending' });
  pod.metadata.managedFields = [{ fieldsV1: { 'f:spec': { [`f:${field}`]: {} } } }];
  const facts: Partial<ClusterFacts> = { pods: [pod], claims: [claim], storageClasses: [late] };
  return { pod, facts };
}

test('a pod with nodeName and its PVC both advise a nodeSelector', () => {
  const { pod, facts } = situation('nodeName');
  for (const object of [pod, claim]) {
    expect(verdictOn(object, facts)).toBe('down: SchedulerSkipped');
    expect(textAbout(object, facts)).toContain('nodeSelector: {kubernetes.io/hostname: a}');
  }
});

test('a pod that the scheduler has placed is not blamed for a nodeName', () => {
  const { pod, facts } = situation('containers');
  expect(verdictOn(pod, facts)).toBe('down: ClaimAfterScheduling');
});

test('only a pod without a controller has to be deleted and created again', () => {
  const { pod, facts } = situation('nodeName');
  pod.metadata.ownerReferences = [];
  expect(textAbout(claim, facts)).toMatch(/create it again:\s+kubectl delete pod.db-0/);
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'db', uid: 'db' };
  pod.metadata.ownerReferences = [{ ...owner, controller: true }];
  expect(textAbout(claim, facts)).not.toContain('create it again');
});
