// The part of a restore that creates PVCs with their data. A failure affects only its application.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { StatusError } from '../../../../core/api/meta/status-error.ts';
import { hasKeptData } from '../../../../core/api/ordinal/restore-marks.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { StopGate } from '../../../stops/stop-gate.ts';
import { byNamespace, claimUsers } from '../../objects/claim-users.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { Blockers, type BlockerOptions } from '../blockers/blockers.ts';
import type { ClaimsRestore, ExistingVolumePolicy } from '../claims/fill-claims.ts';
import { keptDataWarning } from '../claims/new-volumes.ts';
import { restoreClaims } from '../claims/restore-claims.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import type { RestoreQueue } from './restore-queue.ts';

const NOT_WRITTEN_AGAIN =
  'no data was written to these PVCs, which were restored from this backup before and may have ' +
  'changed since';

interface DataRestore extends BlockerOptions {
  readonly backup: ReadBackup;
  readonly all: readonly ObjectToRestore[];
  readonly ignorePlacement: boolean;
  readonly volumeUse: ExistingVolumePolicy;
  readonly adviceToReplace?: string | undefined;
  /**
   * The queue learns of each PVC that was not restored, and holds back the objects that need it.
   */
  readonly queue: RestoreQueue;
}

interface Outcome {
  /** The PVCs that this run has filled. */
  readonly filled: Set<PersistentVolumeClaim>;
  readonly failures: Map<PersistentVolumeClaim, unknown>;
  /** The PVCs in the cluster that have the data. */
  readonly restored: PersistentVolumeClaim[];
}

export async function restoreData(
  cluster: OpenCluster,
  { backup, all, ignorePlacement, volumeUse, queue, suspend, adviceToReplace }: DataRestore,
  work: OperationContext,
): Promise<Outcome> {
  const objects = all.map(({ object }) => object);
  const volumes = new Map(
    all.flatMap(({ object, volume, obstacle, skipped }) =>
      volume && !obstacle && !skipped && isClaim(object) ? [[object, volume] as const] : [],
    ),
  );
  const member = all.find((object) => object.member)?.member;
  const outcome: Outcome = { filled: new Set(), failures: new Map(), restored: [] };
  for (const claims of byNamespace([...volumes.keys()])) {
    const scope = {
      namespace: namespaceOf(claims[0]!),
      claims: claims.map(nameOf),
      backup: backup.name,
      objects,
      suspend,
    };
    const gate = new StopGate(cluster, 'restore', work);
    const blockers = new Blockers(cluster.client, { ...scope, gate }, work);
    const restore = { objects, backup, volumes, ignorePlacement, volumeUse, blockers, member };
    try {
      await restoreTogether(cluster, { ...restore, ...outcome, claims }, work);
    } catch (error) {
      // The first error is the one to report.
      await blockers.release().catch(() => blockers.report().catch(() => {}));
      throw error;
    }
    await blockers.release();
  }
  for (const [claim, error] of outcome.failures) queue.giveUp(claim, errorMessage(error));
  const written = new Set([...outcome.filled].map(keyOf));
  const earlier = outcome.restored
    .filter((claim) => !hasKeptData(claim))
    .map(keyOf)
    .filter((key) => !written.has(key));
  const advice = adviceToReplace ?? 'to replace their data, use --in-place';
  if (earlier.length > 0) work.warn(`${NOT_WRITTEN_AGAIN}: ${earlier.join(', ')}; ${advice}`);
  for (const claim of outcome.restored.filter(hasKeptData)) work.warn(...keptDataWarning(claim));
  return outcome;
}

type Attempt = Omit<ClaimsRestore, 'failed'> &
  Outcome & { readonly claims: readonly PersistentVolumeClaim[] };

/** If the PVCs of a namespace cannot be filled together, each application is tried by itself. */
async function restoreTogether(
  cluster: OpenCluster,
  attempt: Attempt,
  work: OperationContext,
): Promise<void> {
  const { claims, objects, filled, failures, restored } = attempt;
  const failed = new Map<PersistentVolumeClaim, unknown>();
  try {
    restored.push(...(await restoreClaims(cluster, { ...attempt, failed }, work)));
  } catch (error) {
    work.signal.throwIfAborted();
    if (!(error instanceof OrdinalError || error instanceof StatusError)) throw error;
    // The user gets the commands for all owners at once, before anything is written.
    if (error instanceof OrdinalError && error.code === 'ORD_OWNER') throw error;
    const applications = byApplication(claims, objects);
    if (applications.length > 1) {
      for (const own of applications)
        await restoreTogether(cluster, { ...attempt, claims: own }, work);
      return;
    }
    const [first] = failed.keys();
    const left = claims.filter((claim) => !filled.has(claim));
    for (const claim of failed.keys()) failures.set(claim, failed.get(claim));
    for (const claim of left.length > 0 ? left : claims) {
      failures.set(claim, failed.get(claim) ?? (first ? stoppedAt(first) : error));
    }
  }
}

const stoppedAt = (claim: PersistentVolumeClaim) =>
  new Error(`the restore of its application stopped at PVC ${keyOf(claim)}`);

/** The sets of one operator's object count as one application. */
function byApplication(
  claims: readonly PersistentVolumeClaim[],
  objects: readonly KubernetesObject[],
): PersistentVolumeClaim[][] {
  const groups = new Map<string, PersistentVolumeClaim[]>();
  for (const { set, member, claims: own } of claimUsers(claims, { objects, pods: [] })) {
    const key = set ? (controllerOf(set)?.uid ?? uidOf(set)) : member.name;
    groups.set(key, [...(groups.get(key) ?? []), ...own]);
  }
  return [...groups.values()];
}
