// Scenarios with a second cluster, which is an embedded one.
import { pods, type Pod } from 'ordinalset';
import { expect } from 'vitest';
import { follow } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { TIMEOUT } from './backups.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';
import { headlessService } from './test-set.ts';

/** While it is held, db-0 does not finish terminating. */
async function holdFirstPod({ client, name: namespace }: TestNamespace, isHeld: boolean) {
  const body = { metadata: { finalizers: isHeld ? ['example.com/hold'] : [] } };
  await client.resource(pods).patch({ namespace, name: 'db-0' }, { type: 'merge', body });
}

export const twoClusterScenarios: readonly Scenario[] = [
  {
    name: 'move',
    needsPeer: true,
    images: ['node'],
    async run({ db, namespace, peerNamespace }) {
      const peer = await peerNamespace();
      await namespace.apply([headlessService('db')]);
      await db.start(2);
      const { context, api } = peer.cluster;
      const move = ['move', 'oset/db', '--to', context, '--other-kubeconfig', api.kubeconfig];

      const moved = db.copyIn(peer);
      await namespace.ordinal(...move, ...TIMEOUT);
      await moved.running([0, 1]);
      await moved.expectData([0, 1]);
      await db.running([]);
      expect(db.stops).toEqual(['db-1', 'db-0']);

      await moved.writeData([0, 1]);
      const returned = moved.copyIn(namespace);
      // The source still has the versions that the members have overwritten since.
      await counted('the way back', () => namespace.ordinal(...move, ...TIMEOUT, '--back'), {
        loses: /^files\/(id|rows)$/,
      });
      await returned.running([0, 1]);
      await returned.expectData([0, 1]);
      await moved.running([]);
    },
  },
  {
    name: 'move-with-update',
    withoutController: true,
    needsPeer: true,
    images: ['node'],
    async run({ db, namespace, peerNamespace }) {
      const peer = await peerNamespace();
      await db.start(2, { kind: 'StatefulSet' });
      const { context, api } = peer.cluster;
      const move = ['move', 'sts/db', '--to', context, '--other-kubeconfig', api.kubeconfig];
      const moved = db.copyIn(peer);
      const isGated = (ordinal: number) => db.pod(ordinal)?.spec?.schedulingGates?.length === 1;

      // The move cannot finish before the whole manifest has been applied again.
      await holdFirstPod(namespace, true);
      const update = async () => {
        await moved.running([1]);
        await db.apply({ version: '2' });
        expect(isGated(1)).toBe(true);
        await holdFirstPod(namespace, false);
      };
      await Promise.all([namespace.ordinal(...move, ...TIMEOUT), update()]);
      await moved.running([0, 1]);
      await moved.expectData([0, 1]);
      expect(await moved.versions([0, 1])).toEqual(['2', '2']);

      await db.running([]);
      await db.apply({ spec: { ordinals: { start: 0 } } });
      await namespace.until('the pods at the source are gated', () => isGated(0) && isGated(1));
    },
  },
  {
    name: 'move-with-deleting-policy',
    withoutController: true,
    needsPeer: true,
    images: ['node'],
    async run({ cluster, db, namespace, peerNamespace }) {
      const peer = await peerNamespace();
      const spec = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } };
      await db.start(1, { kind: 'StatefulSet', spec });
      const { context, api } = peer.cluster;
      const move = ['move', 'sts/db', '--to', context, '--other-kubeconfig', api.kubeconfig];
      const moved = db.copyIn(peer);
      const claim = () => namespace.claim('data-db-0')?.metadata;
      const isOwnedBy = (kind: string) =>
        claim()?.ownerReferences?.some((reference) => reference.kind === kind);

      await holdFirstPod(namespace, true);
      const words = [...ordinalWords, ...move, '-n', namespace.name];
      const first = follow(words, { KUBECONFIG: cluster.api.kubeconfig });
      try {
        await namespace.until('db-0 stops', () => db.stops.length > 0);
      } finally {
        await first.stop();
      }

      // The old manifest makes the controller hand the PVC to the garbage collector.
      await db.apply({});
      await namespace.until('the pod owns its PVC', () => isOwnedBy('Pod'));
      await holdFirstPod(namespace, false);
      const isCollected = () => claim()?.deletionTimestamp !== undefined || !isOwnedBy('Pod');
      await namespace.until('the garbage collector has seen the PVC', isCollected);
      expect(claim()).toBeDefined();
      expect(claim()?.deletionTimestamp).toBeUndefined();

      await namespace.ordinal(...move, ...TIMEOUT);
      await moved.running([0]);
      await moved.expectData([0]);
      await namespace.until('the PVC is released', () => claim() && !isOwnedBy('Namespace'));
    },
  },
  {
    name: 'several-clusters',
    rows: ['Spread the members over several clusters'],
    needsPeer: true,
    // A link changes both clusters, and `move` behaves differently between linked ones.
    runsAlone: true,
    async run({ cluster, db, namespace, peerNamespace, together, afterwards }) {
      const peer = await peerNamespace();
      const { context, api } = peer.cluster;
      const link = ['link', context, '--other-kubeconfig', api.kubeconfig];
      await together('link', async () => {
        const server = ['--server', await cluster.reach(api.connection.server)];
        await cluster.api.ordinal([...link, ...(cluster.kind === 'real' ? server : [])]);
      });
      afterwards(() => cluster.api.ordinal([...link, '--remove']));

      const there = db.copyIn(peer);
      const clusters = [
        { context: cluster.context, ordinals: '0' },
        { context, ordinals: '1' },
      ];
      await namespace.apply([headlessService('db')]);
      await db.apply({ spec: { replicas: 2, clusters } });
      await Promise.all([db.running([0]), there.running([1])]);
      await Promise.all([db.writeData([0]), there.writeData([1])]);

      await db.apply({ version: '2' });
      await peer.until('the update has begun with db-1', () => there.stops.length > 0);
      await together('restart', async () => await cluster.restartController?.());
      await db.settled([0]);
      await there.running([1]);
      await there.expectData([1]);
      expect([await db.versions([0]), await there.versions([1])]).toEqual([['2'], ['2']]);
      const createdMs = (pod: Pod | undefined) => Date.parse(pod?.metadata.creationTimestamp ?? '');
      expect(createdMs(db.pod(0))).toBeGreaterThanOrEqual(createdMs(there.pod(1)));

      await namespace.kubectl('delete', 'oset', 'db', '--timeout=120s');
      await there.running([]);
    },
  },
];
