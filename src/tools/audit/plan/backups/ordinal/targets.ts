// Where a schedule writes its backups, and whether they would outlive the volume that they copy.
import type { Volume as PodVolume } from '../../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../../core/api/meta/object.ts';
import { isRestic } from '../../../../backup/plan/restic-names.ts';
import { kindAndNameOf, listText } from '../../../../lint/plan/object-names.ts';
import { nodeOf } from '../../../../owners/plan/deleters.ts';
import { podSpecOf } from '../../content.ts';
import { isAnyUnread, type Inventory } from '../../inventory.ts';
import { dataSinceMsOf, CLAIM_USER_RESOURCES, type Volume } from '../../volume.ts';
import type { DoubtfulBackup, BackupEvidence } from '../source.ts';
import { handlesBackups, type BackupCall } from './calls.ts';
import type { ScheduledBackupRun } from './runs.ts';

const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
/** The placeholder for a hostPath volume's node, if no pod shows which node it is. */
const SOME_NODE = 'a node';

const isBucket = (target: string) => target.startsWith('s3://') || isRestic(target);

/** Returns the pod's volume that contains the backup's target folder. */
export function targetVolumeOf({ pod, container, target }: BackupCall): PodVolume | undefined {
  if (isBucket(target)) return undefined;
  const folder = (path: string) => `/${path}/`.replaceAll(/\/(\.?\/)+/g, '/');
  const path = folder(target.startsWith('/') ? target : `${container.workingDir ?? ''}/${target}`);
  const [innermost] = (container.volumeMounts ?? [])
    .filter(({ mountPath }) => path.startsWith(folder(mountPath)))
    .toSorted((left, right) => right.mountPath.length - left.mountPath.length);
  return pod.volumes?.find(({ name }) => name === innermost?.name);
}

/**
 * Explains why the run's target does not hold a copy that would survive the loss of `volume`.
 * `volumes` is keyed by `NAMESPACE/NAME`.
 */
export function whyTargetIsUnsafe(
  run: ScheduledBackupRun & { readonly atMs: number },
  volume: Volume,
  volumes: ReadonlyMap<string, Volume>,
): DoubtfulBackup | undefined {
  if (isBucket(run.target)) return undefined;
  const writes = `${kindAndNameOf(run.cronJob)} writes to`;
  const source = targetVolumeOf(run);
  if (!source && run.target.includes('$(')) {
    return { doubt: `${writes} ${run.target}, whose value is unknown.`, proof: 'absent' };
  }
  if (!source || source.emptyDir || source.ephemeral) {
    return { doubt: `${writes} ${run.target}, which is deleted with its pod.` };
  }
  const name = source.persistentVolumeClaim?.claimName;
  if (name === undefined) {
    const pinned = run.pod.nodeName ?? run.pod.nodeSelector?.['kubernetes.io/hostname'];
    const machine = source.hostPath ? nodeText(pinned) : serverText(source.nfs?.server);
    return doubtOfDisks(`${writes} ${run.target}`, machine, volume);
  }
  const target = volumes.get(`${namespaceOf(run.cronJob)}/${name}`);
  return whyBackupClaimIsUnsafe({ writes, name, target, atMs: run.atMs }, volume);
}

interface OnClaim {
  /** The start of the message, such as `cronjob/nightly writes to`. */
  readonly writes: string;
  readonly name: string;
  readonly target: Volume | undefined;
  readonly atMs: number;
}

/** Explains why a backup that was written to a PVC may not survive the loss of `volume`. */
export function whyBackupClaimIsUnsafe(
  { writes, name, target, atMs }: OnClaim,
  volume: Volume,
): DoubtfulBackup | undefined {
  if (target?.claim === volume.claim) return { doubt: `${writes} this same PVC.` };
  if (!target || dataSinceMsOf(target) > atMs) {
    return { doubt: `${writes} pvc/${name}, which was deleted after the backup.` };
  }
  if (target.persistent) return doubtOfDisks(`${writes} pvc/${name}`, machineOf(target), volume);
  const [one, other] = [target, volume].map(
    ({ claim }) => claim.metadata.annotations?.[SELECTED_NODE],
  );
  return one && other && one !== other ? undefined : unreadDisks(`${writes} pvc/${name}`);
}

const unreadDisks = (writes: string): DoubtfulBackup => ({
  doubt: `${writes}, and only the PersistentVolumes tell whether that is on the same disks.`,
  proof: 'unread',
});

function doubtOfDisks(
  writes: string,
  machine: string | undefined,
  volume: Volume,
): DoubtfulBackup | undefined {
  if (machine === undefined) return undefined;
  if (!volume.persistent) return unreadDisks(writes);
  const own = machineOf(volume) ?? '';
  const both = [machine, own];
  if (both.includes(SOME_NODE) && both.every((place) => /^(a node$|node )/.test(place))) {
    return { doubt: `${writes}, which may be on the same node as this volume.`, proof: 'absent' };
  }
  return machine === own
    ? { doubt: `${writes}, which is on ${own} like this volume, and so is lost with it.` }
    : undefined;
}

const nodeText = (node: string | undefined) => (node === undefined ? SOME_NODE : `node ${node}`);
const serverText = (server: string | undefined) => server && `the file server ${server}`;

/** The one machine that has the volume's disks, if the PersistentVolume shows it. */
function machineOf({ persistent, pods }: Volume): string | undefined {
  const { hostPath, nfs, csi } = persistent?.spec ?? {};
  const node = nodeOf(persistent);
  if (node !== undefined || hostPath) return nodeText(node ?? pods[0]?.spec?.nodeName);
  return serverText(nfs?.server ?? csi?.volumeAttributes?.['server']);
}

/** A PVC to which a schedule writes needs no backup, unless it also has other data. */
export function evidenceOfTargetVolume(volume: Volume, inventory: Inventory): BackupEvidence {
  const writers = (users: readonly KubernetesObject[]) =>
    users.filter((user) => writesOtherData(user, nameOf(volume.claim)));
  const workloads = volume.set ? [volume.set] : writers(volume.workloads);
  const others = workloads.length > 0 ? workloads : writers(volume.pods);
  if (others.length > 0) {
    return {
      doubt: `It holds backups, but also the data of ${listText(others.map(kindAndNameOf))}.`,
    };
  }
  return isAnyUnread(inventory, CLAIM_USER_RESOURCES)
    ? { doubt: 'It holds backups, and it is unknown what else writes to it.', proof: 'unread' }
    : { isTarget: true };
}

function writesOtherData(user: KubernetesObject, claim: string): boolean {
  const pod = podSpecOf(user);
  const names = (pod.volumes ?? [])
    .filter(({ persistentVolumeClaim: one }) => one?.claimName === claim && !one.readOnly)
    .map(({ name }) => name);
  return [...(pod.initContainers ?? []), ...pod.containers].some(
    (container) =>
      !handlesBackups(container) &&
      container.volumeMounts?.some(({ name, readOnly }) => names.includes(name) && !readOnly),
  );
}
