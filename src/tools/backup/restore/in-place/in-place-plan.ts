// Finds out what a restore in place would stop and overwrite. It refuses to mix old and new data.
import { namedPodTemplatesOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { reportedStall } from '../../../../core/api/ordinal/accepted-spec.ts';
import {
  isDividedSet,
  isStopped,
  type AnySet,
  isSet,
} from '../../../../core/api/ordinal/any-set.ts';
import { isRestoreBlockerPod } from '../../../../core/api/ordinal/restore-blocker.ts';
import {
  RESTORING_ANNOTATION,
  restoredFromOf,
} from '../../../../core/api/ordinal/restore-marks.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { liveSet } from '../../../members/live-set.ts';
import { moveObstacle } from '../../create/objects/backup-objects.ts';
import { isClaimOfActiveMember, namedClaims } from '../../objects/claim-users.ts';
import { claimWorkloads, isPodOf, listWorkloads } from '../../objects/claim-workloads.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { viewNamespace, type NamespaceView } from '../../objects/namespace-view.ts';
import { CLAIM_SUBJECT, type SetName } from '../../objects/set-name.ts';
import { isMemberClaim } from '../../objects/set-objects.ts';
import { isExcluded } from '../../plan/excluded-claims.ts';
import { replacedDataOf } from '../../plan/unfinished-restore.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { canBeStopped, stopAdvice } from '../blockers/stop-pods-using-claims.ts';
import { unmountedClaimsProblem } from '../claims/unmounted-claims.ts';
import { activePodsUsing } from '../live/claim-facts.ts';
import { manualStopAdvice, manualStopOf } from '../operators/manual-stop.ts';
import { isForCopy, type RestoreDecision } from '../plan/decide-restore.ts';
import type { RestoredPasswords } from '../plan/plan-passwords.ts';
import { storedSubject } from '../request/open-backup.ts';
import { checkDatabase } from './check-own-databases.ts';
import { mountsOtherPart, sharedVolumeAdvice } from './foreign-entries.ts';
import { operatedSets, surplusMembers, type OperatedSet } from './operated-sets.ts';
import { restoredMembers, type RestoredMember } from './restored-members.ts';
import { warnOfSecrets } from './secrets/changed-secrets.ts';
import { readPasswords } from './secrets/restore-passwords.ts';
import { refuseUnsafeStops } from './unsafe-stops.ts';

export interface InPlacePlan {
  /** The workloads that use the PVCs: as they are now, or else as in the backup. */
  readonly workloads: readonly KubernetesObject[];
  /** The workloads that have to be created from the backup. */
  readonly missing: readonly KubernetesObject[];
  readonly members: readonly RestoredMember[];
  readonly operated: readonly OperatedSet[];
}

type Refuse = (reason: string, action: string) => OrdinalError;

/** Changes nothing. Throws OrdinalError unless all data of the application can be replaced. */
export async function planInPlace(
  cluster: OpenCluster,
  {
    backup,
    subject,
    decision,
  }: { backup: ReadBackup; subject: SetName; decision?: RestoreDecision },
  work: OperationContext,
): Promise<InPlacePlan & { readonly passwords: readonly RestoredPasswords[] }> {
  const { client } = cluster;
  const { namespace } = subject;
  const what = `${subject.kind} ${subject.kind === 'Namespace' ? '' : `${namespace}/`}${subject.name}`;
  const refuse: Refuse = (reason, action) =>
    new OrdinalError('ORD_RESTORE_IN_PLACE', `cannot restore ${what} in place: ${reason}`, {
      action,
    });
  const stored = subjectObjects(backup.objects, storedSubject(backup, subject));
  if (stored.length === 0) {
    throw new OrdinalError('ORD_BACKUP_WHAT', `the backup ${backup.name} contains no ${what}`);
  }
  const claims = stored.filter(isClaim).map(nameOf);
  const isCopy = !!decision && isForCopy(decision);
  const isOfClaim = subject.kind === CLAIM_SUBJECT;
  const { workloads, missing } = isOfClaim
    ? { workloads: await usersOfClaims(client, { namespace, claims }), missing: [] }
    : await presentWorkloads(cluster, { stored, claims, refuse, isCopy });
  if (isOfClaim) for (const object of workloads) refuseMembersElsewhere(object, refuse);
  const isWanted = (claim: string) => claims.includes(claim);
  const members = await restoredMembers(client, backup, { namespace, workloads, isWanted });
  if (members.length === 0) {
    const action =
      claims.length > 0
        ? 'choose another backup'
        : 'it had no PVC; omit --in-place to restore its missing objects';
    throw refuse(`the backup ${backup.name} has none of its data`, action);
  }
  const view = await viewNamespace(client, namespace);
  const hasBegun = members.some(
    ({ unfinished, volumes }) => unfinished ?? volumes.some(({ live }) => live),
  );
  if (!hasBegun && missing.length === workloads.length && !view.pods.some(isRestoreBlockerPod)) {
    throw refuse('neither its workloads nor its PVCs exist', 'omit --in-place');
  }
  const operated = await operatedSets(client, stored);
  for (const set of operated) await checkDatabase(client, set, work);
  const added = operated.flatMap((set) => surplusMembers(set, { view, members }));
  const plan = { workloads, missing, members: [...members, ...added], operated };
  if (!isOfClaim) refuseNewerData({ ...plan, view, refuse, subject }, backup, work);
  else if (workloads.some((object) => isSet(object) && (object.spec?.replicas ?? 1) > 1))
    work.warn(`only PVC ${subject.name} is restored; members that replicate undo this or diverge`);
  refuseOtherPods({ ...plan, view, refuse, subject }, stored);
  await refuseUnsafeStops(client, { members, backup }, work);
  for (const { member } of added)
    work.warn(
      `the backup has no member ${member.name}, so its PVCs count as replaced data and are deleted; its operator then adds it again`,
    );
  // Objects of an operator that keeps data records need no warning, because it makes the restored
  // data accept the present Secrets.
  const unmanaged = stored.filter(
    (object) => !operated.some(({ objects }) => objects.includes(object)),
  );
  const passwords = isCopy
    ? []
    : await readPasswords(client, { backup, stored: unmanaged, members, view });
  await warnOfSecrets(cluster, { stored: unmanaged, decision, passwords }, work);
  return { ...plan, passwords };
}

async function presentWorkloads(
  { client }: OpenCluster,
  {
    stored,
    claims,
    refuse,
    isCopy,
  }: { stored: KubernetesObject[]; claims: string[]; refuse: Refuse; isCopy: boolean },
) {
  const live = await listWorkloads(client, namespaceOf(stored[0]!));
  const workloads: KubernetesObject[] = [];
  const missing: KubernetesObject[] = [];
  const users = claimWorkloads(claims, { live: [], stored, pods: [] });
  for (const { object, claims: own } of users.filter(
    (workload) => workload.object.kind !== 'Pod',
  )) {
    const present = isSet(object)
      ? await liveSet(client, object)
      : live.find((other) => other.kind === object.kind && nameOf(other) === nameOf(object));
    if (present) refuseMembersElsewhere(present, refuse);
    const unmounted =
      present && unmountedClaimsProblem({ live: present, stored: object, isCopy }, own);
    if (unmounted) throw refuse(unmounted.reason, unmounted.action);
    workloads.push(present ?? object);
    if (!present || present.metadata.annotations?.[RESTORING_ANNOTATION]) missing.push(object);
  }
  return { workloads, missing };
}

async function usersOfClaims(
  client: Client,
  { namespace, claims }: { namespace: string; claims: readonly string[] },
): Promise<KubernetesObject[]> {
  const live = await listWorkloads(client, namespace);
  return claimWorkloads(claims, { live, stored: [], pods: [] }).map(({ object }) => object);
}

function refuseMembersElsewhere(workload: KubernetesObject, refuse: Refuse): void {
  if (!isSet(workload)) return;
  const moved = moveObstacle(workload);
  if (moved) throw refuse(moved.reason, moved.action);
  if (isDividedSet(workload)) {
    const action = 'delete it with its PVCs, and restore it in each cluster';
    throw refuse('it has members in other clusters', action);
  }
}

interface PlanCheckContext extends InPlacePlan {
  readonly view: NamespaceView;
  readonly refuse: Refuse;
  readonly subject: SetName;
}

const restoredNames = ({ members }: InPlacePlan) =>
  members.flatMap(({ volumes, surplus = [] }) =>
    [...volumes.map(({ stored }) => stored), ...surplus].map(nameOf),
  );

/**
 * Refuses the restore if an active member has a PVC that is not in the backup. That member would
 * replicate its newer data back to the restored members.
 */
export function refuseNewerData(
  plan: PlanCheckContext,
  { info }: Pick<ReadBackup, 'info'>,
  { warn }: Pick<OperationContext, 'warn'>,
): void {
  const { workloads, view, refuse, subject } = plan;
  const sets = workloads.filter(isSet);
  const restored = restoredNames(plan);
  const templates = workloads.flatMap(namedPodTemplatesOf).map(([, template]) => template);
  const isNamed = (claim: KubernetesObject) =>
    templates.some((template) => namedClaims(template).has(nameOf(claim)));
  const rest = view.claims
    .filter((claim) => !restored.includes(nameOf(claim)))
    .filter(
      (claim) =>
        subject.kind === 'Namespace' ||
        isNamed(claim) ||
        sets.some((set) => isMemberClaim(claim, set)),
    );
  // These PVCs were created from the backup whose restore is now being undone, so they had no
  // previous data to store.
  const recreated = rest.filter(
    (claim) =>
      info.previous &&
      restoredFromOf(claim) === info.previous.replacedBy &&
      !replacedDataOf([claim]),
  );
  const others = rest.filter((claim) => !recreated.includes(claim));
  const ofMembers = others.filter(
    (claim) => !isExcluded(claim) && sets.some((set) => isMemberClaim(claim, set)),
  );
  const used = ofMembers.filter(
    (claim) => claim.spec?.volumeName && sets.some((set) => isClaimOfActiveMember(claim, set)),
  );
  const lacks = (claims: readonly KubernetesObject[]) =>
    `the backup has no data of PVC ${claims.map(nameOf).join(', ')}`;
  const larger = sets.filter((set) => used.some((claim) => isMemberClaim(claim, set)));
  if (used.length > 0)
    throw refuse(
      [lacks(used), ...larger.flatMap(stallNote)].join('. '),
      'choose another backup. Or store the present data with `ordinal backup`, scale these members away, and restore the earlier backup by its name. Scaling down can delete their PVCs, and undoing the restore does not bring those back',
    );
  if (recreated.length > 0)
    warn(`${lacks(recreated)}, which a restore has created, so it keeps its present data`);
  if (ofMembers.length > 0)
    warn(
      `${lacks(ofMembers)}; before you scale up, back them up with \`ordinal backup\` and then delete them`,
    );
  const named = others.filter(isNamed);
  if (named.length > 0) warn(`${lacks(named)}, so it keeps its present data`);
}

/** For advice to scale a set, whose spec may already have that number of replicas. */
export function stallNote(set: AnySet): string[] {
  const stall = reportedStall(set);
  if (isStopped(set))
    return [
      `${set.kind} ${nameOf(set)} is stopped, so a change of replicas counts only once it has started`,
    ];
  if (!stall) return [];
  return [
    `${set.kind} ${nameOf(set)} is stalled, and ignores a change of replicas that came with its last bad edit, so correct that first: ${stall.message}`,
  ];
}

/**
 * Throws if a pod that the restore must not stop uses one of the PVCs. The restore stops only pods
 * that belong to the named application and that will be recreated.
 */
function refuseOtherPods(plan: PlanCheckContext, stored: readonly KubernetesObject[]): void {
  const { workloads, view, refuse, subject } = plan;
  const claims = restoredNames(plan);
  const own = claimWorkloads(claims, { live: workloads, stored: [], pods: [] });
  // An operator's own pods are accepted only if the backup has a pod with the same controller. Once
  // they are stopped, only the backup shows which owner to resume.
  const operators = stored
    .filter(({ kind }) => kind === 'Pod')
    .flatMap((pod) => controllerOf(pod) ?? []);
  const isOfOperator = (pod: Pod) =>
    operators.some(
      ({ kind, name }) => controllerOf(pod)?.kind === kind && controllerOf(pod)?.name === name,
    );
  const isOwn = (pod: Pod) =>
    subject.kind === 'Namespace' ||
    isOfOperator(pod) ||
    own.some((workload) => !!controllerOf(pod) && isPodOf(workload, pod));
  // Stopping such a pod would not help, because its files are refused next.
  for (const claim of subject.kind === CLAIM_SUBJECT ? [] : claims) {
    const sharer = activePodsUsing([claim], view.pods).find(
      (pod) => !isOwn(pod) && mountsOtherPart(pod, { claim, workloads }),
    );
    if (!sharer) continue;
    const reason = `it mounts only a subPath of PVC ${claim}, but the restore would replace the whole volume, which pod ${nameOf(sharer)} uses too`;
    throw refuse(reason, sharedVolumeAdvice(claim));
  }
  for (const pod of activePodsUsing(claims, view.pods)) {
    if (isOwn(pod) && canBeStopped(pod) && !manualStopOf(pod)?.isAlwaysNeeded) continue;
    const advice = manualStopAdvice(pod) ?? stopAdvice(pod);
    throw refuse(`pod ${nameOf(pod)} uses one of its PVCs`, advice);
  }
}
