// Takes VolumeSnapshots as a cloud does: the data are cut at once (`creationTime`), and the
// snapshot becomes `readyToUse` some seconds later. There are no group snapshots.
import { ignoring, isNotFound } from '../../../src/core/api/meta/status-error.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../src/core/api/resources.ts';
import {
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
  type VolumeSnapshot,
  type VolumeSnapshotContent,
} from '../../../src/core/api/snapshot/snapshot-resources.ts';
import { errorMessage } from '../../../src/core/base/errors.ts';
import { CLOUD_DRIVER } from './disks.ts';
import { bytesOf, mergePatch, objectName, RETRY, type StorageContext } from './storage-context.ts';

export const DEFAULT_SNAPSHOT_CLASS = 'snapshot.storage.kubernetes.io/is-default-class';
const UPLOAD_MS = 4000;

export function controlSnapshots(context: StorageContext): void {
  const { client, disks } = context;
  context.control(volumeSnapshots, async (snapshot) => {
    if (snapshot.status?.readyToUse) return;
    const setStatus = (status: object) =>
      client
        .resource(volumeSnapshots)
        .patch({ ...objectName(snapshot), subresource: 'status' }, mergePatch({ status }));
    try {
      const { metadata, status } = await contentOf(context, snapshot);
      const cutAtMs = Number(status?.creationTime) / 1e6;
      const readyToUse = Date.now() >= cutAtMs + UPLOAD_MS;
      if (readyToUse) await setContentStatus(context, metadata?.name ?? '', { readyToUse });
      await setStatus({
        boundVolumeSnapshotContentName: metadata?.name,
        creationTime: new Date(cutAtMs).toISOString().replace(/\.\d+/, ''),
        restoreSize: String(status?.restoreSize),
        readyToUse,
        error: null,
      });
    } catch (error) {
      await setStatus({ readyToUse: false, error: { message: errorMessage(error) } });
    }
    return RETRY;
  });
  context.control(volumeSnapshotContents, async (content) => {
    const { namespace = '', name = '', uid } = content.spec.volumeSnapshotRef;
    if (content.spec.deletionPolicy !== 'Delete') return;
    const snapshot = await client
      .resource(volumeSnapshots)
      .get({ namespace, name })
      .catch(ignoring(isNotFound));
    if (snapshot?.metadata?.uid === uid) return { requeueAfterMs: 3000 };
    await disks.delete(content.metadata?.name ?? '');
    await client.resource(volumeSnapshotContents).delete(objectName(content));
    return undefined;
  });
}

function setContentStatus({ client }: StorageContext, name: string, status: object) {
  return client
    .resource(volumeSnapshotContents)
    .patch({ name, subresource: 'status' }, mergePatch({ status }));
}

/** Returns the snapshot's content, and cuts the snapshot first if there is none yet. */
async function contentOf(
  context: StorageContext,
  snapshot: VolumeSnapshot,
): Promise<VolumeSnapshotContent> {
  const { client, disks } = context;
  const contents = client.resource(volumeSnapshotContents);
  const name = `snapcontent-${snapshot.metadata?.uid}`;
  const existing = await contents.get({ name }).catch(ignoring(isNotFound));
  if (existing) return existing;

  const claimName = snapshot.spec.source.persistentVolumeClaimName;
  if (!claimName) throw new Error('pre-provisioned snapshots are not supported');
  const claims = client.resource(persistentVolumeClaims);
  const volumeName = (await claims.get({ ...objectName(snapshot), name: claimName })).spec
    ?.volumeName;
  if (!volumeName) throw new Error(`the PVC ${claimName} is not yet bound to a PV`);
  const { spec } = await client.resource(persistentVolumes).get({ name: volumeName });
  if (!spec?.csi) throw new Error(`snapshotting non-CSI volumes is not supported: ${volumeName}`);
  const { metadata, deletionPolicy } = await classOf(context, snapshot);

  await disks.snapshot(volumeName, name);
  const creationTime = Date.now() * 1e6;
  const { uid = '' } = snapshot.metadata ?? {};
  await contents.create({
    apiVersion: snapshot.apiVersion,
    kind: 'VolumeSnapshotContent',
    metadata: { name },
    spec: {
      deletionPolicy,
      driver: CLOUD_DRIVER,
      source: { volumeHandle: volumeName },
      volumeSnapshotClassName: metadata?.name ?? '',
      volumeSnapshotRef: { kind: 'VolumeSnapshot', ...objectName(snapshot), uid },
    },
  });
  const restoreSize = bytesOf(spec.capacity?.['storage']);
  const status = { snapshotHandle: name, creationTime, restoreSize, readyToUse: false };
  return setContentStatus(context, name, status);
}

async function classOf({ client }: StorageContext, { spec }: VolumeSnapshot) {
  const wanted = spec.volumeSnapshotClassName;
  const found = (await client.resource(volumeSnapshotClasses).list()).items.find(
    ({ driver, metadata }) =>
      driver === CLOUD_DRIVER &&
      (wanted ? metadata?.name === wanted : metadata?.annotations?.[DEFAULT_SNAPSHOT_CLASS]),
  );
  if (!found) throw new Error(`cannot find the snapshot class ${wanted ?? '(default)'}`);
  return found;
}
