// Resolves the data source of a PVC: a snapshot, or the volume of another PVC.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { keyOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { parseQuantityToNumber } from '../../../core/api/meta/quantity.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import type { VolumeSnapshot } from '../../../core/api/snapshot/snapshot-resources.ts';
import { volumeModeOf } from '../../../core/api/storage/match-volume.ts';
import {
  isLocallyProvisioned,
  LOCAL_PROVISIONER,
  omitsUnchangedSince,
} from '../../../core/api/storage/volume-disk.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { requestedStorage } from './plan/local-volume.ts';
import type { VolumeDataSource } from './volume-backend.ts';
import type { VolumeStore } from './volume-store.ts';

/** The data source is not available. The message goes into an event of the PVC. */
export class DataSourceError extends Error {
  override name = 'DataSourceError';
}

type Sources = Pick<
  VolumeStore,
  'liveSnapshot' | 'liveSnapshotContent' | 'liveClaim' | 'liveVolume'
>;

/** Resolves the PVC's data source; undefined if it has none. Throws DataSourceError. */
export async function resolveDataSource(
  claim: PersistentVolumeClaim,
  store: Sources,
): Promise<VolumeDataSource | undefined> {
  const source = claim.spec?.dataSource ?? claim.spec?.dataSourceRef;
  if (!source) return undefined;
  const { kind, name } = source;
  try {
    if (kind === 'VolumeSnapshot') return await fromSnapshot(claim, name, store);
    if (kind === 'PersistentVolumeClaim') return await fromClaim(claim, name, store);
    throw new DataSourceError('volumes of this class cannot be created from it');
  } catch (error) {
    if (!(error instanceof DataSourceError) && !isNotFound(error)) throw error;
    const what = `error getting handle for DataSource Type ${kind} by Name ${name}`;
    throw new DataSourceError(`${what}: ${errorMessage(error)}`);
  }
}

async function fromSnapshot(
  claim: PersistentVolumeClaim,
  name: string,
  store: Sources,
): Promise<VolumeDataSource> {
  const snapshot: VolumeSnapshot = await store.liveSnapshot({
    namespace: namespaceOf(claim),
    name,
  });
  const { readyToUse, boundVolumeSnapshotContentName = '' } = snapshot.status ?? {};
  if (readyToUse !== true) throw new DataSourceError(`snapshot ${name} is not Ready`);
  const content = await store.liveSnapshotContent(boundVolumeSnapshotContentName);
  const { metadata, spec, status } = content;
  const { snapshotHandle, restoreSize = 0 } = status ?? {};
  if (spec.volumeSnapshotRef.uid !== snapshot.metadata.uid || snapshotHandle === undefined) {
    throw new DataSourceError(`snapshot ${name} is not bound`);
  }
  if (spec.driver !== LOCAL_PROVISIONER) {
    throw new DataSourceError(`it belongs to the driver ${spec.driver}`);
  }
  const omittedSince = omitsUnchangedSince(snapshot.metadata);
  if (omittedSince !== undefined && omittedSince !== omitsUnchangedSince(claim.metadata)) {
    throw new DataSourceError(
      `snapshot ${name} is an incomplete copy for a backup; restore the backup`,
    );
  }
  requireRoom(claim, restoreSize, `snapshot ${name}`);
  const mode = volumeModeOf(claim);
  const mayChange = metadata.annotations?.[MODE_CHANGE] === 'true';
  if (!mayChange && mode !== (spec.sourceVolumeMode ?? mode)) {
    const what = `requested volume ${keyOf(claim)} modifies the mode of the source volume`;
    const why = `annotation is not present on snapshotcontent ${boundVolumeSnapshotContentName}`;
    throw new DataSourceError(
      `${what} but does not have permission to do so. ${MODE_CHANGE} ${why}`,
    );
  }
  return { snapshotHandle };
}

async function fromClaim(
  claim: PersistentVolumeClaim,
  name: string,
  store: Sources,
): Promise<VolumeDataSource> {
  const source = await store.liveClaim({ namespace: namespaceOf(claim), name });
  if (source.status?.phase !== 'Bound') throw new DataSourceError(`claim ${name} is not bound`);
  const volume = await store.liveVolume(source.spec?.volumeName ?? '');
  if (!isLocallyProvisioned(volume))
    throw new DataSourceError('its volume belongs to another driver');
  const storage = volume.spec?.capacity?.['storage'] ?? '0';
  requireRoom(claim, parseQuantityToNumber(storage), `PVC ${name}`);
  if (volumeModeOf(claim) !== volumeModeOf(source)) {
    throw new DataSourceError('the source PVC and destination PVCs must have the same volume mode');
  }
  return { volume };
}

/** The annotation that allows a snapshot to be restored with another volumeMode. */
const MODE_CHANGE = 'snapshot.storage.kubernetes.io/allow-volume-mode-change';

function requireRoom(claim: PersistentVolumeClaim, least: number, source: string): void {
  const bytes = parseQuantityToNumber(requestedStorage(claim));
  if (bytes >= least) return;
  const what = `requested volume size ${bytes} is less than the size ${least}`;
  throw new DataSourceError(`${what} for the source ${source}`);
}
