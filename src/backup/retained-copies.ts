// With the policy `Retain`, the temporary volumes and snapshots of a backup or a verification would
// outlive it. They are deleted here, with those of earlier runs, or named if that is not allowed.
import type { PersistentVolume, PersistentVolumeClaim } from '../api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { jobs } from '../api/other-resources.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { persistentVolumeClaims, persistentVolumes, storageClasses } from '../api/resources.ts';
import { volumeGroupSnapshotContents } from '../api/snapshot/group-snapshot-resources.ts';
import type { VolumeGroupSnapshotContent } from '../api/snapshot/group-snapshot-resources.ts';
import { volumeSnapshotContents } from '../api/snapshot/snapshot-resources.ts';
import type { VolumeSnapshotContent } from '../api/snapshot/snapshot-resources.ts';
import { errorMessage } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { listAll } from '../client/list-all.ts';
import { BACKUP_MANAGER } from '../volume-copy/leased-job.ts';
import type { Work } from '../volume-copy/work.ts';
import type { SnapshotPlan } from './snapshots.ts';

/** The names of the PersistentVolumes and VolumeSnapshotContents that this run has caused. */
export interface Temporary {
  readonly volumes: string[];
  readonly contents: string[];
}

/** The snapshots and PVCs of a backup are named after its Job, which is the first group. */
const OF_BACKUP = new RegExp(`^(${BACKUP_MANAGER}-[a-z0-9]{5})(-\\d+){1,2}$`);

const unlessHidden = ignoring((error) => isForbidden(error) || isNotFound(error));

export async function volumeNamesOf(client: Client, namespace: string, claims: readonly string[]) {
  const api = client.resource(persistentVolumeClaims);
  const found = await Promise.all(
    claims.map((name) => api.get({ namespace, name }).catch(unlessHidden)),
  );
  return found.flatMap((claim) => claim?.spec?.volumeName ?? []);
}

/** Call it when the Job of the backup is gone. It never throws. */
export async function deleteRetainedCopies(
  client: Client,
  backup: Temporary & { claims: readonly PersistentVolumeClaim[]; plan: SnapshotPlan },
  work: Work,
): Promise<void> {
  const { claims, plan, volumes, contents } = backup;
  const namespace = namespaceOf(claims[0] ?? {});
  const isTemporary = ({ spec }: PersistentVolume) =>
    spec?.claimRef?.namespace === namespace && OF_BACKUP.test(spec.claimRef.name ?? '');
  await deleteRetainedVolumes(client, { claims, volumes, isTemporary }, work);
  const classes = [...plan.classes.values(), ...plan.groups.map(({ groupClass }) => groupClass)];
  const isKnown = classes.some((one) => one?.retains);
  try {
    const [first] = contents;
    const api = client.resource(volumeSnapshotContents);
    const left = isKnown || !first ? undefined : await api.get({ name: first }).catch(unlessHidden);
    if (!isKnown && left?.spec.deletionPolicy !== 'Retain') return;
    if (plan.groups.some(({ groupClass }) => groupClass)) {
      await deleteContents(client, volumeGroupSnapshotContents, { namespace, contents });
    }
    await deleteContents(client, volumeSnapshotContents, { namespace, contents });
  } catch (error) {
    work.warn(leftText('VolumeSnapshotContents', contents, error));
  }
}

type Content = VolumeSnapshotContent | VolumeGroupSnapshotContent;

async function deleteContents<T extends Content>(
  client: Client,
  kind: ResourceDefinition<T>,
  { namespace, contents }: { namespace: string; contents: readonly string[] },
): Promise<void> {
  const api = client.resource(kind);
  for (const content of (await listAll(api, {})).items) {
    const { spec }: Content = content;
    const source =
      'volumeSnapshotRef' in spec ? spec.volumeSnapshotRef : spec.volumeGroupSnapshotRef;
    if (spec.deletionPolicy !== 'Retain' || source.namespace !== namespace) continue;
    const name = nameOf(content);
    const [, job] = OF_BACKUP.exec(source.name ?? '') ?? [];
    // Another backup may be running.
    const isOver = async (owner: string) =>
      !(await client.resource(jobs).get({ namespace, name: owner }).catch(ignoring(isNotFound)));
    if (!contents.includes(name) && !(job && (await isOver(job)))) continue;
    const body = { metadata: { uid: uidOf(content) }, spec: { deletionPolicy: 'Delete' } };
    await api.patch({ name }, { type: 'merge', body }).catch(ignoring(isNotFound));
    await api.delete({ name }).catch(ignoring(isNotFound));
  }
}

export interface TemporaryVolumes {
  /** They have the storage classes of these PVCs. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** Those that are known by name. */
  readonly volumes: readonly string[];
  readonly isTemporary: (volume: PersistentVolume) => boolean;
}

/** Lets their provisioner delete them as soon as their PVCs are gone. It never throws. */
export async function deleteRetainedVolumes(
  client: Client,
  { claims, volumes, isTemporary }: TemporaryVolumes,
  { warn }: Work,
): Promise<void> {
  try {
    const names = new Set(claims.flatMap(({ spec }) => spec?.storageClassName || []));
    const classes = await Promise.all(
      [...names].map((name) => client.resource(storageClasses).get({ name }).catch(unlessHidden)),
    );
    if (!classes.some((one) => one?.reclaimPolicy === 'Retain')) return;
    const api = client.resource(persistentVolumes);
    for (const volume of (await listAll(api, {})).items.filter(isTemporary)) {
      const isProvisioned = volume.metadata.annotations?.['pv.kubernetes.io/provisioned-by'];
      if (!isProvisioned || volume.spec?.persistentVolumeReclaimPolicy !== 'Retain') continue;
      const spec = { persistentVolumeReclaimPolicy: 'Delete' };
      const body = { metadata: { uid: uidOf(volume) }, spec };
      await api
        .patch({ name: nameOf(volume) }, { type: 'merge', body })
        .catch(ignoring(isNotFound));
    }
  } catch (error) {
    warn(leftText('PersistentVolumes', volumes, error));
  }
}

const leftText = (kind: string, names: readonly string[], error: unknown) =>
  `temporary ${kind} with a copy of the data may be left, because their class retains them: ` +
  `${names.join(', ') || 'their names are not known'}; they could not be deleted: ${errorMessage(error)}`;
