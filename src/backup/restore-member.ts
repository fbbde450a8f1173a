// `ordinal restore --ordinal`: writes the data of one member into its existing PVCs while the
// others keep running. The backup, the helper pod and its image are checked before the member is
// stopped, and its data is deleted only when the replacement is known to be good.
import type { PersistentVolumeClaim, Pod } from '../api/generated/types.ts';
import { controllerOf, isTerminating } from '../api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../api/ordinal/any-set.ts';
import { RESTORE_FINALIZER } from '../api/ordinal/restore-finalizer.ts';
import { persistentVolumeClaims, pods, statefulSets } from '../api/resources.ts';
import { isBlock } from '../api/storage/volume-disk.ts';
import { OrdinalError } from '../base/errors.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { STAGING } from '../volume-copy/archive-scripts.ts';
import { createHelper, mountAll, mountPathOf, planHelper } from '../volume-copy/helper-job.ts';
import {
  withHelper,
  type Helper,
  type HelperRequest,
  type Shell,
} from '../volume-copy/helper-job.ts';
import { isForOnePod } from '../volume-copy/plan/helper-pod.ts';
import { memberOf } from '../volume-copy/plan/member.ts';
import { checkReplacement, replace, stage, unstage } from '../volume-copy/replace-volume.ts';
import type { CheckedReplacement } from '../volume-copy/replace-volume.ts';
import { checkTools } from '../volume-copy/volume-archive.ts';
import type { Work } from '../volume-copy/work.ts';
import { ownerOfArchive } from './archive-owner.ts';
import type { VolumeFiles } from './backup-format.ts';
import { mountsOf } from './claim-users.ts';
import { heldMember, type HeldMember } from './held-member.ts';
import type { ReadBackup } from './read-backup.ts';
import { RESTORED_FROM } from './restore-claims.ts';
import type { SetName } from './set-name.ts';
import { isSet, memberClaimParts } from './set-objects.ts';

export interface MemberName {
  readonly set: SetName;
  readonly ordinal: number;
}

/** Resolves with the member's name when it may start with its data. */
export async function restoreMember(
  cluster: OpenCluster,
  backup: ReadBackup,
  { set, ordinal, ...work }: MemberName & Work,
): Promise<string> {
  const { namespace } = set;
  const name = `${set.name}-${ordinal}`;
  const { kept, volumes } = volumesOfMember(backup, { set, ordinal });
  const claims = await Promise.all(volumes.map((volume) => claimToRefill(cluster, volume)));
  const pod = await podOfMember(cluster, { set, name });
  const member = memberOf((await liveSet(cluster, set)) ?? kept, ordinal, pod);
  const fsGroup = member.template.spec?.securityContext?.fsGroup;
  const request: HelperRequest = {
    namespace,
    member,
    placement: 'beside-member',
    volumes: mountAll(mountsOf(claims), { readOnly: false }),
    findUser: () => ownerOfArchive(backup.data(volumes[0]!), { ...volumes[0]!, fsGroup }),
  };
  const unmounted = { ...request, volumes: [] };
  // Such a volume can be mounted only after the member has stopped.
  const isExclusive = claims.some(isForOnePod);
  const kinds = volumes.map(({ kind }) => kind);
  if (isExclusive) {
    for (const volume of volumes) {
      for await (const _part of backup.data(volume)) work.signal.throwIfAborted();
    }
    await withHelper(cluster, { request: unmounted, work }, (trial) => checkTools(trial, kinds));
  }
  const helper = await createHelper(cluster, request, work);
  const placeholderSpec = async () => (await planHelper(cluster.client, unmounted, work)).spec;
  const holder = { job: helper.owner.name, placeholderSpec };
  const held = heldMember(cluster.client, { namespace, name }, holder);
  try {
    if (isExclusive) await held.stop(work);
    await helper.start();
    const checked = await checkVolumes(helper, { backup, volumes }, work);
    if (!isExclusive) await held.stop(work);
    await refill(cluster, { helper, held, backup, volumes: checked }, work);
  } catch (error) {
    await helper.remove();
    if (!(await held.giveUp())) {
      work.warn(`the data of ${name} is incomplete; it stays down until this command succeeds`);
    }
    throw error;
  }
  await helper.remove();
  await held.release();
  return name;
}

type CheckedVolume = CheckedReplacement & VolumeFiles;

async function checkVolumes(
  shell: Shell,
  { backup, volumes }: { backup: ReadBackup; volumes: readonly VolumeFiles[] },
  work: Work,
): Promise<CheckedVolume[]> {
  const kinds = volumes.map(({ kind }) => kind);
  const tools = await checkTools(shell, kinds);
  const checked: CheckedVolume[] = [];
  for (const [index, volume] of volumes.entries()) {
    const mounted = { ...volume, path: mountPathOf(index), tools, open: () => backup.data(volume) };
    checked.push({ ...(await checkReplacement(shell, mounted, work)), ...volume });
  }
  return checked;
}

/** The set may have become one of the other kind since the backup. */
function volumesOfMember({ name, objects, volumes }: ReadBackup, { set, ordinal }: MemberName) {
  const isIt = ({ metadata }: AnySet) =>
    metadata.name === set.name && metadata.namespace === set.namespace;
  const kept = objects.filter(isSet).find(isIt);
  const found = volumes.filter(
    ({ namespace, claim }) =>
      kept !== undefined &&
      namespace === set.namespace &&
      memberClaimParts(claim, kept)?.ordinal === `${ordinal}`,
  );
  if (kept && found.length > 0) return { kept, volumes: found };
  const message = `the backup ${name} has no data of ${set.namespace}/${set.name}-${ordinal}`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message);
}

async function liveSet(
  { client }: OpenCluster,
  { namespace, name }: SetName,
): Promise<AnySet | undefined> {
  const unlessHidden = ignoring((error) => isNotFound(error) || isForbidden(error));
  return (
    (await client.resource(ordinalSets).get({ namespace, name }).catch(unlessHidden)) ??
    (await client.resource(statefulSets).get({ namespace, name }).catch(unlessHidden))
  );
}

/** A member that is offline has no pod. Throws if a pod of its name belongs to something else. */
async function podOfMember(
  { client }: OpenCluster,
  { set, name }: { set: SetName; name: string },
): Promise<Pod | undefined> {
  const { namespace } = set;
  const pod = await client.resource(pods).get({ namespace, name }).catch(ignoring(isNotFound));
  if (!pod || controllerOf(pod)?.name === set.name) return pod;
  // The placeholder of an earlier run.
  if (pod.metadata.finalizers?.includes(RESTORE_FINALIZER)) return undefined;
  const message = `the pod ${name} does not belong to ${set.kind} ${set.name}`;
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action: 'delete or rename it' });
}

async function claimToRefill(
  { client }: OpenCluster,
  { namespace, claim: name, kind }: VolumeFiles,
): Promise<PersistentVolumeClaim> {
  const api = client.resource(persistentVolumeClaims);
  const claim = await api.get({ namespace, name }).catch(ignoring(isNotFound));
  if (!claim || isTerminating(claim)) {
    const message = `PVC ${namespace}/${name} is missing or being deleted`;
    const action = 'let the set start that member with a new PVC, then restore it';
    throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action });
  }
  if (isBlock(claim) === (kind === 'raw')) return claim;
  const message = `PVC ${namespace}/${name} has a different volumeMode than the one in the backup`;
  throw new OrdinalError('ORD_RESTORE_MEMBER', message);
}

interface Refill {
  readonly helper: Helper;
  readonly held: HeldMember;
  readonly volumes: readonly CheckedVolume[];
  readonly backup: ReadBackup;
}

/** No volume loses its data before all that have room for it are staged. */
async function refill(
  { client }: OpenCluster,
  { helper, held, volumes, backup }: Refill,
  work: Work,
): Promise<void> {
  const staged = new Set<CheckedVolume>();
  try {
    for (const volume of volumes) if (await stage(helper, volume, work)) staged.add(volume);
    work.signal.throwIfAborted();
    await held.fill(backup.name);
  } catch (error) {
    for (const volume of volumes) {
      await unstage(helper.uninterruptible, volume).catch(() => {
        work.warn(`the directory ${STAGING} in PVC ${volume.claim} is left over; delete it`);
      });
    }
    throw error;
  }
  // A PVC names the backup that its data is from, and none while the data is incomplete.
  const annotate = async ({ namespace, claim: name }: VolumeFiles, from: string | null) => {
    const body = { metadata: { annotations: { [RESTORED_FROM]: from } } };
    await client
      .resource(persistentVolumeClaims)
      .patch({ namespace, name }, { type: 'merge', body });
  };
  const explain = () =>
    work.warn('the old data is already being replaced, so the restore continues');
  work.signal.addEventListener('abort', explain);
  try {
    for (const volume of volumes) {
      const isStaged = staged.has(volume);
      if (!isStaged && volume.kind === 'tar') {
        work.warn(
          `PVC ${volume.claim} has no room for two copies, so its old data is deleted first`,
        );
      }
      await annotate(volume, null);
      await replace(helper.uninterruptible, { ...volume, isStaged }, work);
      await annotate(volume, backup.name);
    }
  } finally {
    work.signal.removeEventListener('abort', explain);
  }
}
