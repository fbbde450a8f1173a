// A snapshot is a backup only if its driver stores it apart from the disk.
import type { PersistentVolume } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { listOf, objectsOf, timeOf } from '../inventory.ts';
import {
  copyEvidenceAt,
  EvidenceByClaim,
  type BackupSource,
  type BackupCopy,
  type BackupEvidence,
} from './source.ts';

const SNAPSHOTS = 'volumesnapshots.snapshot.storage.k8s.io';

/**
 * The CSI drivers for the disks of AWS, Google Cloud and Azure, whose snapshots outlive the disk.
 */
const APART =
  /^(ebs\.csi\.(aws|eks\.amazonaws)\.com|pd\.csi\.storage\.gke\.io|disk\.csi\.azure\.com)$/;
/**
 * The drivers of other clouds, where it depends on the provider and the VolumeSnapshotClass whether
 * a snapshot outlives the disk.
 */
const PERHAPS_APART =
  /digitalocean|alibabacloud|oraclecloud|scaleway|exoscale|cinder|ibm\.io|^filestore\./;

export function snapshotLocationOf(volume: PersistentVolume | undefined) {
  const { csi, awsElasticBlockStore, gcePersistentDisk, azureDisk } = volume?.spec ?? {};
  const driver = csi?.driver ?? '';
  if (awsElasticBlockStore || gcePersistentDisk || azureDisk || APART.test(driver)) return 'apart';
  return PERHAPS_APART.test(driver) ? 'unknown' : 'beside';
}

/** `took` is the start of a sentence, such as `CloudNativePG took volume snapshots`. */
export function evidenceOfSnapshot(
  copy: BackupCopy,
  took: string,
  volume: PersistentVolume | undefined,
): BackupEvidence {
  const place = snapshotLocationOf(volume);
  if (place === 'apart') return copy;
  if (place === 'beside') return { doubt: `${took}, which stay in the storage system.` };
  const unconfirmed = `${took}, and it is unknown whether ${volume?.spec?.csi?.driver} stores them apart from the disk.`;
  return { ...copy, unconfirmed };
}

export const volumeSnapshots: BackupSource = {
  name: 'VolumeSnapshots',
  resources: [],
  furtherResources: (inventory) =>
    listOf<PersistentVolume>(inventory, 'persistentvolumes').some(
      (volume) => snapshotLocationOf(volume) !== 'beside',
    )
      ? [SNAPSHOTS]
      : [],
  index(inventory) {
    const traces = new EvidenceByClaim();
    for (const snapshot of objectsOf(inventory, SNAPSHOTS)) {
      // CloudNativePG's snapshots are skipped here, because only its Backup object shows whether
      // they can be restored.
      const isOfOperator = snapshot.metadata.labels?.['cnpg.io/cluster'] !== undefined;
      if (fieldOf(snapshot, 'status.readyToUse') !== true || isOfOperator) continue;
      const name = fieldOf(snapshot, 'spec.source.persistentVolumeClaimName');
      traces.add(
        namespaceOf(snapshot),
        name,
        copyEvidenceAt(timeOf(fieldOf(snapshot, 'status.creationTime')), {
          isSeparateSnapshot: !fieldOf(snapshot, 'status.volumeGroupSnapshotName'),
        }),
      );
    }
    return ({ claim, persistent }) =>
      traces
        .of(namespaceOf(claim), nameOf(claim))
        .map((evidence) =>
          'atMs' in evidence
            ? evidenceOfSnapshot(evidence, 'It has VolumeSnapshots', persistent)
            : evidence,
        );
  },
};
