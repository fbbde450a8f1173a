// Restores single members while the others keep running: one that is named, or those whose PVCs are
// missing.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { keyOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isStopped, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { dataRecordsOf } from '../../../../core/api/ordinal/data-records.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { withSharedLists } from '../../../../core/client/shared-lists.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { liveSet } from '../../../members/live-set.ts';
import type { SetName } from '../../objects/set-name.ts';
import { setObjects } from '../../objects/set-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { awaitPodsOfDeletedNodes } from '../live/lost-claims.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { membersWithMissingClaims } from '../plan/claim-state.ts';
import type { DecidedRestore } from '../request/restore-command.ts';
import { bindOwnVolumes } from './bind-own-volumes.ts';
import { checkMember } from './check-own-databases.ts';
import { spareEmptyWorkloads } from './empty-workloads.ts';
import { finishRollbacks } from './finish-rollbacks.ts';
import { restoreClaimRecords } from './operated-sets.ts';
import { previousData } from './previous-data.ts';
import { replaceData } from './replace-data.ts';
import { restoredMembers, type RestoredMember } from './restored-members.ts';
import { warnOfSecrets } from './secrets/changed-secrets.ts';
import { planAfterRollout, refuseUnsafeStops } from './unsafe-stops.ts';

export interface MemberName {
  readonly set: SetName;
  readonly ordinal: number;
}

export async function planMember(
  cluster: OpenCluster,
  {
    backup,
    decision,
    set: named,
    ordinal,
  }: MemberName & { readonly backup: ReadBackup; readonly decision?: DecidedRestore['decision'] },
  work: OperationContext,
) {
  const name = `${named.name}-${ordinal}`;
  const kept = backup.objects
    .filter(isSet)
    .find((object) => keyOf(object) === `${named.namespace}/${named.name}`);
  const set = kept && ((await liveSet(cluster.client, kept)) ?? kept);
  const isWanted = (claim: string) =>
    !!set && memberClaimParts(claim, set)?.ordinal === `${ordinal}`;
  const { namespace } = named;
  const members = set
    ? await restoredMembers(cluster.client, backup, { namespace, workloads: [set], isWanted })
    : [];
  if (!kept || !set || members.length === 0) {
    const message = `the backup ${backup.name} has no data of ${named.namespace}/${name}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message);
  }
  const claims = members.flatMap(({ volumes }) => volumes.map(({ stored }) => stored));
  await checkMember(cluster.client, set, { backup, claims });
  await refuseUnsafeStops(cluster.client, { members, backup }, work);
  // The other members keep their passwords, so the Secrets stay. An operator adapts the data.
  if (!dataRecordsOf(set)) {
    const stored = setObjects(backup.objects, { ...named, kind: kept.kind });
    await warnOfSecrets(cluster, { stored, decision }, work);
  }
  return { name, set, members };
}

/** Resolves when the member may start with its data. */
export async function restoreMember(
  cluster: OpenCluster,
  { backup, decision, options, set: subject, ordinal }: MemberName & DecidedRestore,
  work: OperationContext,
): Promise<{ members: string[]; claims: PersistentVolumeClaim[]; leftRunning: string[] }> {
  const member = { decision, set: subject, ordinal };
  const claims = backup.volumes
    .map(({ claim }) => claim)
    .filter((claim) => claim.endsWith(`-${subject.name}-${ordinal}`));
  await awaitPodsOfDeletedNodes(cluster.client, { namespace: subject.namespace, claims }, work);
  const planWith = (own: OperationContext) => planMember(cluster, { backup, ...member }, own);
  let plan = await planAfterRollout(planWith, work);
  if (await bindOwnVolumes(cluster.client, plan.members, work))
    plan = await planAfterRollout(planWith, work);
  const { name, set, members } = plan;
  const { leftRunning } = await spareEmptyWorkloads(cluster, { backup, members }, work);
  if (leftRunning.length > 0) return { members: [], claims: [], leftRunning };
  if ((set.spec?.replicas ?? 1) > 1) {
    work.warn(
      `only ${name} is restored. If the members replicate, they undo this or diverge`,
      `to return the whole set to the backup, use --in-place`,
    );
  }
  // The backup of the replaced data covers only this set, even if the user has named an operator's
  // custom resource.
  const ofSet = {
    ...options,
    set: `${set.kind === 'OrdinalSet' ? 'oset' : 'sts'}/${subject.name}`,
  };
  const previous = await previousData(
    cluster,
    { options: ofSet, decision, backup, subject, members, sets: [set], missing: [] },
    work,
  );
  const stored = members.flatMap(({ volumes }) => volumes.map((volume) => volume.stored));
  const beforeStart = async () => {
    await restoreClaimRecords(cluster.client, set, stored);
    await finishRollbacks(cluster.client, { backup, decision, members }, work);
  };
  const { suspend, ignorePlacement } = options;
  const restored = await replaceData(
    cluster,
    {
      backup,
      decision,
      members,
      previous,
      beforeStart,
      suspend,
      ignorePlacement,
      onData: options.onData,
    },
    work,
  );
  const replaced = await previous.find();
  if (replaced) options.onReplaced?.(replaced);
  work.warn(
    isStopped(set)
      ? `${name} stays stopped with its set`
      : `${name} may start now; this command does not check that it becomes ready`,
  );
  return { members: [name], claims: restored, leftRunning };
}

export interface MissingMembers {
  /** The members to restore, each with only its missing volumes. */
  readonly members: readonly RestoredMember[];
  /** The keys of all PVCs of their sets. */
  readonly claims: ReadonlySet<string>;
  /** The other live PVCs of the members' sets, which the restore leaves unchanged. */
  readonly kept: readonly PersistentVolumeClaim[];
}

/** The members of running sets that lack a PVC, while other PVCs of their set exist. */
export async function missingMembers(
  cluster: OpenCluster,
  { backup, wanted }: { backup: ReadBackup; wanted: readonly ObjectToRestore[] },
): Promise<MissingMembers> {
  const client = withSharedLists(cluster.client);
  const members: RestoredMember[] = [];
  const claims: string[] = [];
  const kept: PersistentVolumeClaim[] = [];
  const sets = wanted.map(({ object }) => object).filter(isSet);
  // Sets in several namespaces mean a whole-cluster restore, which assumes an empty cluster, so
  // single members are not looked for.
  if (new Set(sets.map(namespaceOf)).size > 1) return { members, kept, claims: new Set() };
  for (const storedSet of sets) {
    const set = await liveSet(client, storedSet);
    const isWanted = (claim: string) => !!memberClaimParts(claim, storedSet);
    if (!set) continue;
    const application = { namespace: namespaceOf(set), workloads: [set], isWanted };
    const all = await restoredMembers(client, backup, application);
    const lacking = membersWithMissingClaims(all, backup.name);
    if (lacking.length === 0) continue;
    members.push(
      ...lacking.map((member) => ({
        ...member,
        volumes: member.volumes.filter(({ loss }) => loss),
      })),
    );
    kept.push(
      ...all.flatMap(({ volumes }) => volumes.flatMap(({ live, loss }) => (!loss && live) || [])),
    );
    claims.push(...all.flatMap(({ volumes }) => volumes.map(({ stored }) => keyOf(stored))));
  }
  return { members, kept, claims: new Set(claims) };
}
