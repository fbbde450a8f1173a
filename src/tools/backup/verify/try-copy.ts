// Restores an application into an isolated scratch namespace, observes it, and deletes the copy.
import { namedPodTemplatesOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { isSet } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { asDoubt, type Concern } from '../../../core/base/pure/concern.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { memberOf, type MemberBlueprint } from '../../../core/volume-copy/plan/member.ts';
import { withoutPlacement } from '../../../core/volume-copy/plan/placement.ts';
import { isUnexamined } from '../../../core/volume-guard/plan/reason.ts';
import { REFUSED } from '../../../core/volume-guard/return-volume.ts';
import { deleteRetainedVolumes, isProvisionedFor } from '../create/snapshots/retained-copies.ts';
import { assertClaimsStillExist } from '../restore/claims/claim-identity.ts';
import { deleteUnexaminedClaim, cleanupContextOf } from '../restore/claims/new-volumes.ts';
import { restoreObjects } from '../restore/creation/restore-objects.ts';
import type { GatedObjects } from '../restore/isolated/gated-objects.ts';
import {
  isolate,
  isolateAndCheck,
  labelFetchingHelpers,
  type Isolation,
} from '../restore/isolated/isolation.ts';
import { withStartGate } from '../restore/isolated/start-gate.ts';
import { isolationLeakOf, trialCopy } from '../restore/isolated/trial-copy.ts';
import type { ObjectToRestore } from '../restore/objects/restore-selection.ts';
import { refuseExistingVolumes, withProvisioningClasses } from './fresh-volumes.ts';
import { observeCopy, type RestoredCopy } from './observe-copy.ts';
import type { Observation } from './plan/verdict.ts';
import { withScratchNamespace, type ScratchNamespace } from './scratch-namespace.ts';

interface Attempt extends RestoredCopy {
  readonly withoutIsolation?: boolean | undefined;
  readonly storageClass?: string | undefined;
  /** Called before the copy is deleted. */
  readonly onSeen: (seen: Observation) => void;
}

export async function runTrialCopy(
  cluster: OpenCluster,
  attempt: Attempt,
  work: OperationContext,
): Promise<void> {
  const { backup, original: set, namespace: name, withoutIsolation, apiUsers } = attempt;
  const leak = isolationLeakOf(attempt.wanted);
  if (leak && !withoutIsolation) throw new NotIsolated(asDoubt('reaches-original', leak));
  const { client } = cluster;
  const provisionsAll = attempt.storageClass === undefined;
  const placed = provisionsAll
    ? await withProvisioningClasses(client, attempt.wanted, work)
    : attempt.wanted;
  // PVCs that get no data are always checked here, because the restore does not examine their
  // volumes.
  await refuseExistingVolumes(
    client,
    placed.filter(({ volume }) => provisionsAll || !volume),
  );
  const request = {
    name,
    original: set.namespace,
    custom: set.custom,
    dispose: disposer(cluster, attempt, work),
  };
  await withScratchNamespace(cluster.client, { request, work }, async (scratch) => {
    const key = `${set.namespace}/${set.name}`;
    const wanted = trialCopy(placed, {
      owner: scratch.owner,
      customKind: set.custom && `${set.custom.group}/${set.kind}`,
      cluster: backup.info.divided?.find((part) => part.set === key)?.cluster,
    });
    const isStarted = (object: KubernetesObject) =>
      attempt.workloads.some(
        (other) => other.kind === object.kind && nameOf(other) === nameOf(object),
      );
    const workloads = wanted.map(({ object }) => object).filter(isStarted);
    const [member] = workloads.flatMap(membersOf);
    if (!member || (attempt.unused.length > 0 && !wanted.some(({ volume }) => volume))) {
      const message = `cannot verify ${backup.name}: ${set.kind} ${set.name} has no members to start on its data`;
      const action = "if an operator runs them, name the operator's object, such as mongodb/shop";
      throw new OrdinalError('ORD_VERIFY_INCONCLUSIVE', message, { action });
    }
    const { backup: source, fetchers } = labelFetchingHelpers(backup, scratch.owner);
    const policy = 'ordinal-verify';
    const isolation = { scratch, policy, member: withoutPlacement(member), apiUsers, fetchers };
    const gated = await isolateTrialCopy(
      cluster,
      { isolation, wanted, isChecked: !withoutIsolation },
      work,
    );
    if (gated.caveat) attempt.onCaveat(gated.caveat);
    const owners = [scratch.owner];
    try {
      const restoring = {
        backup: source,
        wanted: gated.wanted,
        owners,
        ignorePlacement: false,
        provisionsAll,
      };
      await assertClaimsStillExist(client, (await restoreObjects(cluster, restoring, work)).claims);
    } finally {
      await dropVolumesAfterwards(cluster, { scratch, wanted }, work);
    }
    attempt.onSeen(await observeCopy(cluster, { ...attempt, workloads }, work));
  });
}

/**
 * Returns a function that removes a PVC that a failed or killed verification has left unexamined.
 */
function disposer(cluster: OpenCluster, { backup, workloads }: Attempt, work: OperationContext) {
  const [member = { name: 'the copy', template: {} }] = workloads.flatMap(membersOf);
  const findUser = async () =>
    backup.volumes[0] && (await backup.reader.ownerOf(backup.volumes[0], undefined));
  const examiner = { ...backup.reader.helper, member, findUser };
  return (claim: PersistentVolumeClaim) =>
    deleteUnexaminedClaim(cluster, { claim, examiner }, cleanupContextOf(work));
}

const membersOf = (workload: KubernetesObject): MemberBlueprint[] =>
  isSet(workload)
    ? runningOrdinalsOf(workload).map((ordinal) => memberOf(workload, ordinal))
    : namedPodTemplatesOf(workload).map(([name, template]) => ({ name, template }));

interface CopyToIsolate {
  readonly isolation: Isolation;
  readonly wanted: readonly ObjectToRestore[];
  readonly isChecked: boolean;
}

async function isolateTrialCopy(
  cluster: OpenCluster,
  { isolation, wanted, isChecked }: CopyToIsolate,
  work: OperationContext,
): Promise<GatedObjects> {
  if (!isChecked) {
    work.warn('the isolation is not checked: the copy may be able to reach the original');
    await isolate(cluster.client, isolation);
    return { wanted };
  }
  const doubt = await isolateAndCheck(cluster, isolation, work);
  if (doubt) throw new NotIsolated(doubt);
  const place = { namespace: isolation.scratch.name, name: isolation.policy };
  const gated = await withStartGate(cluster.client, place, wanted);
  if (gated.caveat) work.warn(`warning: ${gated.caveat}`);
  return gated;
}

/**
 * Makes sure that the copy's volumes are deleted with it, even if their storage class retains
 * volumes.
 */
async function dropVolumesAfterwards(
  { client }: OpenCluster,
  { scratch, wanted }: { scratch: ScratchNamespace; wanted: readonly ObjectToRestore[] },
  work: OperationContext,
): Promise<void> {
  const list = await client
    .resource(persistentVolumeClaims)
    .list({ namespace: scratch.name })
    .catch(() => {});
  const live = list?.items ?? [];
  const volumes = live.flatMap(({ spec }) => spec?.volumeName ?? []);
  // The planned PVCs are included, because a PVC that could not be filled has already been deleted.
  const claims = [...live, ...wanted.map(({ object }) => object).filter(isClaim)];
  const isTemporary = ({ metadata, spec }: PersistentVolume) =>
    !metadata.annotations?.[REFUSED] &&
    !live.some((claim) => isUnexamined(claim) && claim.spec?.volumeName === metadata.name) &&
    spec?.claimRef?.namespace === scratch.name &&
    isProvisionedFor(metadata.name ?? '', spec.claimRef.uid) &&
    Date.parse(metadata.creationTimestamp ?? '') >= scratch.sinceMs;
  await deleteRetainedVolumes(client, { claims, volumes, isTemporary }, work);
}

export class NotIsolated extends OrdinalError {
  readonly rule: string;

  constructor({ rule, message }: Concern) {
    super('ORD_VERIFY_ISOLATION', `the copy would not be isolated from the original: ${message}`, {
      action:
        'add --without-isolation only if the copy cannot reach the original or never connects to it',
    });
    this.rule = rule;
  }
}
