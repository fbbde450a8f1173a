// The snapshot controllers on a simulated API and disk.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import {
  builtinResources,
  persistentVolumeClaims,
  persistentVolumes,
} from '../../../core/api/resources.ts';
import {
  volumeGroupSnapshotClasses,
  volumeGroupSnapshotContents,
  volumeGroupSnapshots,
} from '../../../core/api/snapshot/group-snapshot-resources.ts';
import {
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER, PROVISIONED_BY } from '../../../core/api/storage/volume-disk.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';
import { settle } from '../../../core/client/testing/settle.ts';
import { createVolumeGroupSnapshotController } from './volumegroupsnapshot-controller.ts';
import { createVolumeSnapshotController } from './volumesnapshot-controller.ts';

export const namespace = 'shop';

const snapshotKinds = [
  volumeSnapshots,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeGroupSnapshots,
  volumeGroupSnapshotClasses,
  volumeGroupSnapshotContents,
];

class FakeDisk {
  /** Handles of the snapshots that are there. */
  readonly taken = new Set<string>();
  /** The number of snapshots in each simultaneous batch. */
  readonly moments: number[] = [];
  error: Error | undefined;
}

export type SnapshotTestCluster = Awaited<ReturnType<typeof startSnapshotTestCluster>>;

export async function startSnapshotTestCluster() {
  const clock = new ManualClock();
  const disk = new FakeDisk();
  const random = seededRandom(1);
  const api = createFakeApi({ clock, random, resources: [...builtinResources, ...snapshotKinds] });
  const client = createClient(api.transport);
  const logger = silentLogger;
  const informers = createInformerFactory({ client, clock, random, logger });
  const backend = {
    async take(sources: readonly { handle: string }[]) {
      if (disk.error) throw disk.error;
      for (const { handle } of sources) disk.taken.add(handle);
      disk.moments.push(sources.length);
      return { takenAtMs: clock.now(), frozenMs: 7 };
    },
    delete: async (handle: string) => void disk.taken.delete(handle),
  };
  const context = { client, informers, clock, random, logger };
  const controllers: Runnable[] = [
    createVolumeSnapshotController(context, { backend }),
    createVolumeGroupSnapshotController(context, { backend }),
  ];
  await informers.start();
  for (const controller of controllers) await controller.start();
  return {
    clock,
    disk,
    api,
    client,
    async stop() {
      for (const part of [...controllers, informers]) await part.stop();
    },
    async converge(): Promise<void> {
      for (let turn = 0; turn < 20; turn++) {
        await settle();
        clock.advance(500);
      }
      await settle();
    },
    async createVolume(name: string, claim: string): Promise<void> {
      await client.resource(persistentVolumes).create({
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: { name, annotations: { [PROVISIONED_BY]: LOCAL_PROVISIONER } },
        spec: {
          capacity: { storage: '1Gi' },
          local: { path: `/volumes/${name}` },
          claimRef: { namespace, name: claim },
        },
      });
    },
    async createClaim(own: string, phase: string, more: Partial<PersistentVolumeClaim> = {}) {
      const claims = client.resource(persistentVolumeClaims);
      const claim: PersistentVolumeClaim = {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { namespace, name: own, ...more.metadata },
        spec: more.spec ?? {},
      };
      await claims.updateStatus({ ...(await claims.create(claim)), status: { phase } });
    },
  };
}
