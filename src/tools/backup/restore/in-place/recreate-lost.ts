// Replaces the PVCs that have no usable volume with new ones, where their stopped members can run.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isConflict } from '../../../../core/api/meta/status-error.ts';
import { allOrFirstError } from '../../../../core/base/all-or-first-error.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { deleteClaim } from '../../../../core/volume-guard/guard.ts';
import { isUnexamined } from '../../../../core/volume-guard/plan/reason.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { Blockers } from '../blockers/blockers.ts';
import { restoreClaims } from '../claims/restore-claims.ts';
import { claimState } from '../plan/claim-state.ts';
import type { StoppedMemberHold } from './held-member.ts';
import type { RestoredMember } from './restored-members.ts';
import { refuseUsedClaim } from './unused-claims.ts';

export interface StoppedMember {
  readonly target: RestoredMember;
  /**
   * Undefined unless the pod is a member of a set. Other pods have no stable name by which they
   * could be kept stopped.
   */
  readonly held: StoppedMemberHold | undefined;
}

/**
 * Throws if a PVC that was missing or empty may have received data, because its member may have
 * started before the restore stopped it.
 */
export async function assertNotFilledMeanwhile(
  { client }: OpenCluster,
  { target, held, blockers }: StoppedMember & { readonly blockers: Blockers },
): Promise<void> {
  const empty = target.volumes.filter(({ loss }) => loss === 'empty');
  if (empty.length === 0) return;
  const view = await viewNamespace(client, namespaceOf(empty[0]!.stored));
  for (const { stored } of empty) {
    const facts = blockers.factsOf(nameOf(stored), view);
    const { live } = facts;
    // A pod is ignored if the PVC is known to be unused: the stopped pod may have a node although a
    // blocker has kept it from running. So is the Job of a killed restore that has yet to expire.
    const ignored = facts.isKnownUnused && { user: undefined, isBeingFilled: false };
    const state = claimState({ ...facts, ...ignored }, '');
    if (!live || state === 'unused') continue;
    const history = held && { first: target.member.pod, stopped: held.stopped };
    await refuseUsedClaim(client, live, history);
  }
}

interface Recreation {
  readonly backup: ReadBackup;
  readonly steps: readonly StoppedMember[];
  readonly blockers: Blockers;
  readonly ignorePlacement?: boolean | undefined;
}

/** Returns the new PVCs. */
export async function recreateLostClaims(
  cluster: OpenCluster,
  { backup, steps, blockers, ignorePlacement = false }: Recreation,
  work: OperationContext,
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
    ignorePlacement,
    volumeUse: 'own-data' as const,
  };
  return await restoreClaims(cluster, restore, work);
}

const LOST_VOLUME = { is: 'asked', by: '--in-place or --ordinal' } as const;
const HALF_FILLED = { is: 'own-copy', of: 'an interrupted restore' } as const;

async function deleteLost(
  { client }: OpenCluster,
  { target, held, backup }: StoppedMember & { readonly backup: ReadBackup },
  work: OperationContext,
): Promise<void> {
  // Only lost and half-filled PVCs are deleted here. `restoreClaims` deletes the others after it
  // has examined their volumes.
  for (const { live, state } of target.volumes) {
    if (live && state === 'lost')
      await deleteClaim(client, live, { reason: LOST_VOLUME }).catch(ignoring(isConflict));
    if (live && state === 'filling' && !isUnexamined(live))
      await deleteClaim(client, live, { reason: HALF_FILLED, ifUnchanged: true }).catch(
        ignoring(isConflict),
      );
  }
  if (!held) return;
  // A scheduled pod keeps its PVCs from being deleted, so it is released and its unscheduled
  // successor is held instead.
  const hasNoNode = async () => {
    if (!(await held.stop(work)).spec?.nodeName) return true;
    await held.release();
    await held.stop(work);
    await held.fill(backup.name);
    return undefined;
  };
  const what = `the lost PVCs of ${target.member.name} are no longer in use`;
  await pollUntilDefined(hasNoNode, { what, signal: work.signal, timeoutMs: timeoutOf(work) });
}
