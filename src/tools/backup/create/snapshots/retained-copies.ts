// Deletes the temporary volumes and snapshots of a backup or a verification, which the policy
// `Retain` would keep. Only objects that this run has created are deleted. Objects whose names
// suggest an earlier run are only reported, because a name is no proof.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isNotFoundOrForbidden,
  isNotFound,
} from '../../../../core/api/meta/status-error.ts';
import { jobs } from '../../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';
import {
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
} from '../../../../core/api/resources.ts';
import {
  volumeGroupSnapshotContents,
  volumeGroupSnapshots,
  type VolumeGroupSnapshot,
  type VolumeGroupSnapshotContent,
} from '../../../../core/api/snapshot/group-snapshot-resources.ts';
import {
  volumeSnapshotContents,
  volumeSnapshots,
  type VolumeSnapshot,
  type VolumeSnapshotContent,
} from '../../../../core/api/snapshot/snapshot-resources.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { BACKUP_MANAGER } from '../../../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { reclaimedBy } from '../../../../core/volume-guard/plan/reason.ts';
import type { SnapshotClass } from './snapshot-classes.ts';

/**
 * The names of the PersistentVolumes and VolumeSnapshotContents that were created for this backup
 * run.
 */
export interface TemporaryObjectNames {
  readonly volumes: string[];
  readonly contents: string[];
}

/** The classes of a backup's snapshots. */
interface UsedClasses {
  readonly groups: readonly { readonly groupClass: SnapshotClass | undefined }[];
  readonly classes: ReadonlyMap<PersistentVolumeClaim, SnapshotClass>;
}

type Content = VolumeSnapshotContent | VolumeGroupSnapshotContent;

/**
 * Matches the snapshots and PVCs of a backup, which are named after its Job. The first capture
 * group is the Job's name.
 */
const OF_BACKUP = new RegExp(`^(${BACKUP_MANAGER}-[a-z0-9]{5})(-\\d+){1,2}$`);

const unlessHidden = ignoring(isNotFoundOrForbidden);

/** A PVC may also be bound to a volume that existed. Provisioners name a new one after its PVC. */
export const isProvisionedFor = (volume: string, claimUid: string | undefined) =>
  !!claimUid && volume.includes(claimUid);

/** The volumes that were provisioned for these PVCs. */
export async function volumeNamesOf(client: Client, namespace: string, claims: readonly string[]) {
  const api = client.resource(persistentVolumeClaims);
  const found = await Promise.all(
    claims.map((name) => api.get({ namespace, name }).catch(unlessHidden)),
  );
  return found.flatMap((claim) => {
    const name = claim?.spec?.volumeName ?? '';
    return isProvisionedFor(name, claim?.metadata.uid) ? name : [];
  });
}

/** Like `setContentPolicyDelete`, for the volumes that `volumeNamesOf` has returned. */
export async function stopRetainingVolumes(client: Client, names: readonly string[]) {
  const change = async (name: string) => {
    const volume = await client.resource(persistentVolumes).get({ name });
    if (isRetainedVolume(volume)) await setReclaimPolicyDelete(client, volume);
  };
  await Promise.allSettled(names.map(change));
}

const isRetainedVolume = (volume: PersistentVolume) =>
  volume.spec?.persistentVolumeReclaimPolicy === 'Retain' && !isTerminating(volume);

async function setReclaimPolicyDelete(client: Client, volume: PersistentVolume): Promise<void> {
  const spec = reclaimedBy('Delete', { is: 'own-copy', of: 'a backup or a verification' });
  const body = { metadata: { uid: uidOf(volume) }, spec };
  await client
    .resource(persistentVolumes)
    .patch({ name: nameOf(volume) }, { type: 'merge', body })
    .catch(ignoring(isNotFound));
}

/**
 * Gives the content of a temporary snapshot the policy `Delete`, so that it is deleted with the
 * snapshot even if the command is killed. `deleteRetainedCopies` reports what this could not do.
 */
export async function setContentPolicyDelete(
  client: Client,
  snapshot: VolumeSnapshot | VolumeGroupSnapshot,
): Promise<void> {
  const name = namespacedName(snapshot);
  const change = async <T extends Content>(kind: ResourceDefinition<T>, bound?: string) => {
    const content = bound && (await client.resource(kind).get({ name: bound }));
    if (!content || sourceOf(content).uid !== uidOf(snapshot) || !isRetained(content)) return;
    await setPolicyDelete(client, kind, content);
  };
  try {
    if (snapshot.kind === volumeGroupSnapshots.kind) {
      const { status } = await client.resource(volumeGroupSnapshots).get(name);
      await change(volumeGroupSnapshotContents, status?.boundVolumeGroupSnapshotContentName);
    } else {
      const { status } = await client.resource(volumeSnapshots).get(name);
      await change(volumeSnapshotContents, status?.boundVolumeSnapshotContentName);
    }
  } catch {
    // Errors are ignored: most users may not read snapshot contents, and most classes do not retain
    // them.
  }
}

const sourceOf = ({ spec }: Content) =>
  'volumeSnapshotRef' in spec ? spec.volumeSnapshotRef : spec.volumeGroupSnapshotRef;

const isRetained = ({ spec }: Content) => spec.deletionPolicy === 'Retain';

async function setPolicyDelete<T extends Content>(
  client: Client,
  kind: ResourceDefinition<T>,
  content: T,
): Promise<void> {
  const body = { metadata: { uid: uidOf(content) }, spec: { deletionPolicy: 'Delete' } };
  await client.resource(kind).patch({ name: nameOf(content) }, { type: 'merge', body });
}

/**
 * Deletes the backup's temporary volumes and snapshot contents that a `Retain` policy has kept.
 * Call it after the backup's Job is gone. It never throws.
 */
export async function deleteRetainedCopies(
  client: Client,
  backup: TemporaryObjectNames & { claims: readonly PersistentVolumeClaim[]; plan: UsedClasses },
  work: OperationContext,
): Promise<void> {
  const { claims, plan, volumes, contents } = backup;
  const namespace = namespaceOf(claims[0] ?? {});
  const isTemporary = (volume: PersistentVolume) =>
    volumes.includes(nameOf(volume)) && jobOf(namespace, volume.spec?.claimRef) !== undefined;
  const others = await deleteRetainedVolumes(client, { claims, volumes, isTemporary }, work);
  const released = others.filter(({ status }) => status?.phase === 'Released');
  const found = released.map((volume) => ({
    name: `pv/${nameOf(volume)}`,
    job: jobOf(namespace, volume.spec?.claimRef),
  }));
  try {
    const retained = await deleteRetainedContents(client, { plan, contents });
    for (const { kind, content } of retained) {
      const job = jobOf(namespace, sourceOf(content));
      found.push({ name: `${kind}/${nameOf(content)}`, job });
    }
  } catch (error) {
    work.warn(leftText('VolumeSnapshotContents', contents, error));
  }
  await warnOfEarlierCopies(client, { namespace, found }, work);
}

/** The Job of the backup that a PVC or a snapshot is named after. */
function jobOf(
  namespace: string,
  source: { namespace?: string | undefined; name?: string | undefined } | undefined,
): string | undefined {
  return source?.namespace === namespace ? OF_BACKUP.exec(source.name ?? '')?.[1] : undefined;
}

/**
 * Deletes the snapshot contents named in `contents` that still have the policy `Retain`. Returns
 * all other snapshot contents with that policy.
 */
async function deleteRetainedContents(
  client: Client,
  { plan, contents }: { plan: UsedClasses; contents: readonly string[] },
): Promise<{ kind: string; content: Content }[]> {
  const api = client.resource(volumeSnapshotContents);
  const groupClasses = plan.groups.flatMap(({ groupClass }) => groupClass ?? []);
  if (![...plan.classes.values(), ...groupClasses].some(({ retains }) => retains)) {
    // The deletion policy of a default class is not known, so the first content is checked instead.
    const [name] = contents;
    const left = name && (await api.get({ name }).catch(unlessHidden));
    if (!left || !isRetained(left)) return [];
  }
  const others: { kind: string; content: Content }[] = [];
  for (const content of (await listAll(api, {})).items.filter(isRetained)) {
    const name = nameOf(content);
    if (contents.includes(name)) {
      const deletion = { preconditions: { uid: uidOf(content) } };
      await setPolicyDelete(client, volumeSnapshotContents, content);
      await api.delete({ name }, deletion).catch(ignoring(isNotFound));
    } else others.push({ kind: 'volumesnapshotcontent', content });
  }
  if (groupClasses.length === 0) return others;
  const groups = (await listAll(client.resource(volumeGroupSnapshotContents), {})).items;
  const kind = 'volumegroupsnapshotcontent';
  return [...others, ...groups.filter(isRetained).map((content) => ({ kind, content }))];
}

async function warnOfEarlierCopies(
  client: Client,
  { namespace, found }: { namespace: string; found: { name: string; job: string | undefined }[] },
  { warn }: OperationContext,
): Promise<void> {
  const left: string[] = [];
  for (const { name, job } of found) {
    if (job === undefined) continue;
    // An object whose Job still exists belongs to another running backup, and is not reported.
    const reading = client.resource(jobs).get({ namespace, name: job });
    if (await reading.then(() => false, isNotFound)) left.push(name);
  }
  if (left.length === 0) return;
  warn(
    `these are retained, and their names suggest that an earlier backup has left them: ${left.join(', ')}; ` +
      'check them, set their policy to Delete, and delete them',
  );
}

export interface TemporaryVolumes {
  /** The original PVCs, whose storage classes the temporary volumes share. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** The volumes that are known by name. */
  readonly volumes: readonly string[];
  readonly isTemporary: (volume: PersistentVolume) => boolean;
}

/**
 * Sets the reclaim policy of the temporary volumes to `Delete`, so that they are deleted with their
 * PVCs. Returns the other retained volumes that it has seen. It never throws.
 */
export async function deleteRetainedVolumes(
  client: Client,
  { claims, volumes, isTemporary }: TemporaryVolumes,
  { warn }: OperationContext,
): Promise<PersistentVolume[]> {
  try {
    const names = new Set(claims.flatMap(({ spec }) => spec?.storageClassName || []));
    const classes = await Promise.all(
      [...names].map((name) => client.resource(storageClasses).get({ name }).catch(unlessHidden)),
    );
    if (!classes.some((storageClass) => storageClass?.reclaimPolicy === 'Retain')) return [];
    const { items } = await listAll(client.resource(persistentVolumes), {});
    const retained = items.filter(isRetainedVolume);
    for (const volume of retained.filter(isTemporary)) await setReclaimPolicyDelete(client, volume);
    return retained.filter((volume) => !isTemporary(volume));
  } catch (error) {
    warn(leftText('PersistentVolumes', volumes, error));
    return [];
  }
}

const leftText = (kind: string, names: readonly string[], error: unknown) =>
  `temporary ${kind} with a copy of the data may be left, because their class retains them: ` +
  `${names.join(', ') || 'their names are not known'}; they could not be deleted: ${errorMessage(error)}`;
