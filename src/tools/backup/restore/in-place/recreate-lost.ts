// Replaces the PVCs that have no usable volume with new ones, where their stopped members can run.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isConflict, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../../../core/api/resources.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { untilSeen } from '../../../../core/client/until-seen.ts';
import { timeoutOf, type Work } from '../../../../core/volume-copy/work.ts';
import { allOrFirstError } from '../../all-or-first-error.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import { viewNamespace } from '../claims/claim-facts.ts';
import type { HeldMember } from './held-member.ts';
import type { Blockers } from '../blockers/blockers.ts';
import { hasNoOwnData } from '../plan/next-step.ts';
import { restoreClaims } from '../claims/restore-claims.ts';
import type { RestoredMember } from './restored-members.ts';
import { refuseUsedClaim } from './unused-claims.ts';

export interface StoppedMember {
  readonly target: RestoredMember;
  /** Only a member of a set has a name by which it can be kept stopped. */
  readonly held: HeldMember | undefined;
}

const placeOf = (claim: PersistentVolumeClaim) => ({
  namespace: namespaceOf(claim),
  name: nameOf(claim),
});

/** A member whose PVC was missing or empty may have started before it was stopped. */
export async function refuseFilledMeanwhile(
  { client }: OpenCluster,
  { target, held, blockers }: StoppedMember & { readonly blockers: Blockers },
): Promise<void> {
  const empty = target.volumes.filter(({ loss }) => loss === 'empty');
  if (empty.length === 0) return;
  const view = await viewNamespace(client, namespaceOf(empty[0]!.stored));
  for (const { stored } of empty) {
    const { live, isKnownUnused } = blockers.factsOf(nameOf(stored), view);
    if (!live || (isKnownUnused && hasNoOwnData(live))) continue;
    const history = held && { first: target.member.pod, stopped: held.stopped };
    await refuseUsedClaim(client, live, history);
  }
}

interface Recreation {
  readonly backup: ReadBackup;
  readonly steps: readonly StoppedMember[];
  readonly blockers: Blockers;
}

/** Returns the new PVCs. */
export async function recreateLost(
  cluster: OpenCluster,
  { backup, steps, blockers }: Recreation,
  work: Work,
): Promise<PersistentVolumeClaim[]> {
  const affected = steps.filter(({ target }) => target.volumes.some(({ loss }) => loss));
  if (affected.length === 0) return [];
  const all = affected.flatMap(({ target }) => target.volumes);
  const claims = all.filter(({ loss }) => loss).map(({ stored }) => stored);
  await blockers.recordUnused(claims.map(nameOf));
  await allOrFirstError(affected.map((step) => deleteLost(cluster, { ...step, backup }, work)));
  const restore = {
    backup,
    blockers,
    claims,
    beside: all.filter(({ loss }) => !loss).map(({ stored }) => stored),
    objects: [...new Set(affected.flatMap(({ target }) => target.workloads))],
    volumes: new Map(all.map(({ stored, files }) => [stored, files])),
    filled: new Set<PersistentVolumeClaim>(),
    failed: new Map(),
    ignorePlacement: false,
  };
  return await restoreClaims(cluster, restore, work);
}

async function deleteLost(
  { client }: OpenCluster,
  { target, held, backup }: StoppedMember & { readonly backup: ReadBackup },
  work: Work,
): Promise<void> {
  const isReplaced = (error: unknown) => isNotFound(error) || isConflict(error);
  for (const claim of target.volumes.flatMap(({ loss, live }) => (loss && live) || [])) {
    await client
      .resource(persistentVolumeClaims)
      .delete(placeOf(claim), { preconditions: { uid: uidOf(claim) } })
      .catch(ignoring(isReplaced));
  }
  if (!held) return;
  // A pod with a node keeps its PVCs from being deleted. It gives way to one that has no node.
  const hasNoNode = async () => {
    if (!(await held.stop(work)).spec?.nodeName) return true;
    await held.release();
    await held.stop(work);
    await held.fill(backup.name);
    return undefined;
  };
  const what = `the lost PVCs of ${target.member.name} are no longer in use`;
  await untilSeen(hasNoNode, { what, signal: work.signal, timeoutMs: timeoutOf(work) });
}
