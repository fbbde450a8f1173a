import { describe, expect, it } from 'vitest';
import { priorityClasses } from '../../src/core/api/other-resources.ts';
import {
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  statefulSets,
  storageClasses,
} from '../../src/core/api/resources.ts';
import { claimOf, podOf, useCluster } from './control-plane.ts';

const cluster = useCluster();

const nodeOf = async (namespace: string, name: string) =>
  (await cluster.get(pods, { namespace, name }))?.spec?.nodeName;

const condition = async (namespace: string, name: string) => {
  const pod = await cluster.get(pods, { namespace, name });
  const found = pod?.status?.conditions?.find(({ type }) => type === 'PodScheduled');
  return found && `${found.status} ${found.reason ?? ''} ${found.message ?? ''}`.trim();
};

describe('the scheduler', () => {
  it('reports why a pod is unschedulable, schedules it when a node appears, and records both events', async () => {
    const namespace = await cluster.namespace('place');
    await cluster.create(pods, podOf(namespace, 'p', { spec: { nodeSelector: { room: '1' } } }));
    const message = 'no nodes available to schedule pods';
    await cluster.eventually(() => condition(namespace, 'p'), `False Unschedulable ${message}`);
    await cluster.node('room-1', { room: '1' });
    await cluster.eventually(() => nodeOf(namespace, 'p'), 'room-1');
    expect(await condition(namespace, 'p')).toBe('True');
    const told = async () => {
      const texts = await cluster.eventsOf(namespace, 'p');
      return [texts[0], texts.at(-1)];
    };
    await cluster.eventually(told, [
      `FailedScheduling: ${message}`,
      `Scheduled: Successfully assigned ${namespace}/p to room-1`,
    ]);
  });

  it('schedules a pending pod when another one frees resources', async () => {
    const namespace = await cluster.namespace('room');
    const spec = { nodeSelector: { room: '1' } };
    await cluster.create(pods, podOf(namespace, 'a', { cpu: '3', spec }));
    await cluster.eventually(() => nodeOf(namespace, 'a'), 'room-1');
    await cluster.create(pods, podOf(namespace, 'b', { cpu: '3', spec }));
    await cluster.eventually(
      () => condition(namespace, 'b'),
      'False Unschedulable 0/1 nodes are available: 1 Insufficient cpu.',
    );
    const name = { namespace, name: 'a' };
    await cluster.client.resource(pods).delete(name, { gracePeriodSeconds: 0 });
    await cluster.eventually(() => nodeOf(namespace, 'b'), 'room-1');
  });

  it('leaves pods of other schedulers and gated pods alone', async () => {
    const namespace = await cluster.namespace('others');
    const nodeSelector = { room: '1' };
    const other = { nodeSelector, schedulerName: 'mine' };
    await cluster.create(pods, podOf(namespace, 'other', { spec: other }));
    const gated = { nodeSelector, schedulingGates: [{ name: 'example.com/wait' }] };
    await cluster.create(pods, podOf(namespace, 'gated', { spec: gated }));
    await cluster.create(pods, podOf(namespace, 'plain', { spec: { nodeSelector } }));
    await cluster.eventually(() => nodeOf(namespace, 'plain'), 'room-1');
    expect(await nodeOf(namespace, 'other')).toBeUndefined();
    expect(await nodeOf(namespace, 'gated')).toBeUndefined();
    const name = { namespace, name: 'gated' };
    const body = { spec: { schedulingGates: [] } };
    await cluster.client.resource(pods).patch(name, { type: 'merge', body });
    await cluster.eventually(() => nodeOf(namespace, 'gated'), 'room-1');
  });

  it('SS-873: does not schedule a pod until its PVC exists', async () => {
    const namespace = await cluster.namespace('claim');
    await cluster.create(pods, podOf(namespace, 'p', { claim: 'data' }));
    await cluster.eventually(
      () => condition(namespace, 'p'),
      'False Unschedulable 0/1 nodes are available: persistentvolumeclaim "data" not found.',
    );
    await cluster.create(storageClasses, {
      metadata: { name: 'local' },
      provisioner: 'ordinal.dev/local',
      volumeBindingMode: 'WaitForFirstConsumer',
      allowVolumeExpansion: true,
    });
    await cluster.create(
      persistentVolumeClaims,
      claimOf(namespace, 'data', { storageClassName: 'local' }),
    );
    await cluster.eventually(() => nodeOf(namespace, 'p'), 'room-1');
  });

  it('SS-875: ReadWriteOnce is for the pods of one node, ReadWriteOncePod for one pod', async () => {
    const namespace = await cluster.namespace('modes');
    await cluster.node('modes-1', { room: 'modes' });
    await cluster.node('modes-2', { room: 'modes' });
    const spec = { nodeSelector: { room: 'modes' } };
    for (const mode of ['ReadWriteOnce', 'ReadWriteOncePod']) {
      const claim = mode.toLowerCase();
      const wanted = claimOf(namespace, claim, { storageClassName: 'local', mode });
      await cluster.create(persistentVolumeClaims, wanted);
      await cluster.create(pods, podOf(namespace, `${claim}-a`, { claim, spec }));
      await cluster.eventually(
        async () => (await nodeOf(namespace, `${claim}-a`)) !== undefined,
        true,
      );
      await cluster.create(pods, podOf(namespace, `${claim}-b`, { claim, spec }));
    }
    const first = await nodeOf(namespace, 'readwriteonce-a');
    await cluster.eventually(() => nodeOf(namespace, 'readwriteonce-b'), first);
    await cluster.eventually(
      async () => /ReadWriteOncePod/.test((await condition(namespace, 'readwriteoncepod-b')) ?? ''),
      true,
    );
    const name = { namespace, name: 'readwriteoncepod-a' };
    const now = { gracePeriodSeconds: 0 };
    await cluster.client.resource(pods).delete(name, now);
    await cluster.eventually(
      async () => (await nodeOf(namespace, 'readwriteoncepod-b')) !== undefined,
      true,
    );
    for (const node of ['modes-1', 'modes-2']) {
      await cluster.client.resource(nodes).delete({ name: node });
    }
  });

  it('SS-864: every pod of a set has its own volume, on the node that was chosen', async () => {
    await cluster.node('room-2', { room: '2' });
    const namespace = await cluster.namespace('set');
    await cluster.create(statefulSets, {
      metadata: { name: 'web', namespace },
      spec: {
        replicas: 4,
        serviceName: 'web',
        podManagementPolicy: 'Parallel',
        selector: { matchLabels: { app: 'web' } },
        template: {
          metadata: { labels: { app: 'web' } },
          spec: { containers: [{ name: 'c', image: 'app:1' }] },
        },
        volumeClaimTemplates: [
          {
            apiVersion: 'v1',
            kind: 'PersistentVolumeClaim',
            ...claimOf(namespace, 'data', { storageClassName: 'local' }),
          },
        ],
      },
    });
    const placed = async () => {
      const { items } = await cluster.client.resource(pods).list({ namespace });
      return items.map(({ spec }) => spec?.nodeName ?? '').toSorted();
    };
    await cluster.eventually(placed, ['room-1', 'room-1', 'room-2', 'room-2']);
    for (const ordinal of [0, 1, 2, 3]) {
      const name = `data-web-${ordinal}`;
      const claim = await cluster.get(persistentVolumeClaims, { namespace, name });
      expect(claim?.status).toMatchObject({ phase: 'Bound', capacity: { storage: '1Gi' } });
      const volumeName = claim?.spec?.volumeName ?? '';
      expect(volumeName).toBe(`pvc-${claim?.metadata.uid}`);
      const volume = await cluster.get(persistentVolumes, { name: volumeName });
      const terms = volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms;
      const values = [await nodeOf(namespace, `web-${ordinal}`)];
      expect(terms?.[0]?.matchExpressions?.[0]?.values).toEqual(values);
      expect(volume?.spec?.local?.path).toMatch(new RegExp(`/${volumeName}$`));
    }
  });

  it('SS-864: a recreated PVC of a scheduled member gets its node, and that of a member with nodeName does not', async () => {
    const namespace = await cluster.namespace('late');
    const spec = { nodeName: 'room-2' };
    const member = (name: string, own: object) => {
      const pod = podOf(namespace, name, { claim: `data-${name}`, spec: own });
      const labels = { 'statefulset.kubernetes.io/pod-name': name };
      return cluster.create(pods, { ...pod, metadata: { ...pod.metadata, labels } });
    };
    await cluster.create(pods, podOf(namespace, 'plain', { claim: 'plain', spec }));
    await member('web-1', spec);
    const { metadata } = await member('web-0', {});
    await cluster.client.resource(pods).createSubresource(
      { namespace, name: 'web-0', subresource: 'binding' },
      {
        apiVersion: 'v1',
        kind: 'Binding',
        metadata: { name: metadata.name },
        target: { name: 'room-2' },
      },
    );
    for (const name of ['plain', 'data-web-1', 'data-web-0']) {
      const claim = claimOf(namespace, name, { storageClassName: 'local' });
      await cluster.create(persistentVolumeClaims, claim);
    }
    const state = async (name: string) => {
      const claim = await cluster.get(persistentVolumeClaims, { namespace, name });
      const node = claim?.metadata.annotations?.['volume.kubernetes.io/selected-node'];
      return [claim?.status?.phase, node];
    };
    await cluster.eventually(() => state('data-web-0'), ['Bound', 'room-2']);
    expect(await state('plain')).toEqual(['Pending', undefined]);
    expect(await state('data-web-1')).toEqual(['Pending', undefined]);
  });

  it('schedules hundreds of pods, each once, and no more on a node than it can hold', async () => {
    const namespace = await cluster.namespace('many');
    const spec = { nodeSelector: { crowd: 'yes' } };
    await cluster.node('crowd-1', { crowd: 'yes' });
    await cluster.node('crowd-2', { crowd: 'yes' });
    const all = Array.from({ length: 230 }, (_, index) => podOf(namespace, `p-${index}`, { spec }));
    await Promise.all(all.map((pod) => cluster.create(pods, pod)));
    const count = async () => {
      const { items } = await cluster.client.resource(pods).list({ namespace });
      const on = (name: string) =>
        items.filter((pod) => (pod.spec?.nodeName ?? '') === name).length;
      return [on('crowd-1'), on('crowd-2'), on('')];
    };
    await cluster.eventually(count, [110, 110, 10]);
  });

  it('preempts a pod of lower priority for one of high priority, and no other pod', async () => {
    const namespace = await cluster.namespace('preempt');
    await cluster.create(priorityClasses, { metadata: { name: 'high' }, value: 1000 });
    await cluster.node('full', { room: 'full' });
    const spec = { nodeSelector: { room: 'full' } };
    await cluster.create(pods, podOf(namespace, 'low', { cpu: '3', spec }));
    await cluster.eventually(() => nodeOf(namespace, 'low'), 'full');
    const high = { ...spec, priorityClassName: 'high' };
    await cluster.create(pods, podOf(namespace, 'high', { cpu: '3', spec: high }));
    const victim = async () => {
      const pod = await cluster.get(pods, { namespace, name: 'low' });
      const target = pod?.status?.conditions?.find(({ type }) => type === 'DisruptionTarget');
      return pod?.metadata.deletionTimestamp && target?.reason;
    };
    await cluster.eventually(victim, 'PreemptionByScheduler');
    await cluster.create(pods, podOf(namespace, 'next', { cpu: '3', spec }));
    const waits = async () => /Insufficient cpu/.test((await condition(namespace, 'next')) ?? '');
    await cluster.eventually(waits, true);
    expect((await cluster.get(pods, { namespace, name: 'high' }))?.status).toMatchObject({
      nominatedNodeName: 'full',
    });
    const name = { namespace, name: 'low' };
    await cluster.client.resource(pods).delete(name, { gracePeriodSeconds: 0 });
    await cluster.eventually(() => nodeOf(namespace, 'high'), 'full');
    expect(await nodeOf(namespace, 'next')).toBeUndefined();
  });
});
