// Restores the PVCs of one namespace: it reads the cluster, and does what `nextRestoreStep` says.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import { existingClaimsError } from '../live/claim-facts.ts';
import { nextRestoreStep, type ClaimProgress } from '../plan/next-step.ts';
import { fillClaims, type ClaimsRestore } from './fill-claims.ts';

/** How long to wait for another command that is filling a PVC. The volume may be large. */
const FILLING_MS_MAX = 24 * 3600 * 1000;

/**
 * Resolves with the live PVCs once each one holds either the backup's data or the data that its
 * volume already had.
 */
export async function restoreClaims(
  cluster: OpenCluster,
  restore: ClaimsRestore & { readonly claims: readonly PersistentVolumeClaim[] },
  work: OperationContext,
): Promise<PersistentVolumeClaim[]> {
  const { claims, blockers, backup } = restore;
  const namespace = namespaceOf(claims[0] ?? {});
  const fills = new Map<string, number>();
  const look = async () => {
    const view = await viewNamespace(cluster.client, namespace);
    const progress = claims.map(nameOf).map((name) => ({
      ...blockers.factsOf(name, view),
      name,
      fills: fills.get(name) ?? 0,
    }));
    return { progress, pods: view.pods, step: nextRestoreStep(progress, backup.name) };
  };
  for (;;) {
    work.signal.throwIfAborted();
    const { progress, pods, step } = await look();
    if (step.do === 'nothing') return liveOnes(progress, claims.map(nameOf));
    const chosen = claims.filter((claim) => step.claims.includes(nameOf(claim)));
    const what = `PVC ${chosen.map(keyOf).join(', ')}`;
    if (step.do === 'refuse') throw existingClaimsError(liveOnes(progress, step.claims));
    if (step.do === 'give-up') {
      const action = 'find out what deletes it, such as a tool that prunes, and stop that';
      throw new OrdinalError('ORD_RESTORE', `${what} is deleted each time it was restored`, {
        action,
      });
    }
    if (step.do === 'block') await blockers.raise(step.claims);
    else if (step.do === 'fill') {
      for (const name of step.claims) fills.set(name, (fills.get(name) ?? 0) + 1);
      await fillClaims(cluster, { ...restore, missing: chosen, pods }, work);
    } else {
      work.warn(`waiting for ${what}, which is being filled or deleted`);
      const { signal, timeoutMs = FILLING_MS_MAX } = work;
      const isOver = async () => (await look()).step.do !== 'wait' || undefined;
      await pollUntilDefined(isOver, { signal, timeoutMs, what: `${what} is complete or deleted` });
    }
  }
}

const liveOnes = (progress: readonly ClaimProgress[], names: readonly string[]) =>
  progress.flatMap(({ name, live }) => (names.includes(name) && live) || []);
