// Handles a workload that no blocker can keep from starting: it has to be stopped, and whatever
// would start it again has to be suspended.
import { titleOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { sleep, systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { warningOf } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { apiOf } from '../../../owners/find-owners.ts';
import { fluxParentWarnings } from '../../../owners/plan/flux-parents.ts';
import {
  canSuspend,
  isSuspended,
  isSuspendedByOrdinal,
  resumeCommands,
  suspendCommands,
  type Owner,
} from '../../../owners/plan/suspension.ts';
import { refuseHarmfulSuspension, suspendOwners } from '../../../owners/suspend-owners.ts';
import type { StopGate } from '../../../stops/stop-gate.ts';
import { type ClaimWorkload, readWorkloadOwners } from '../../objects/claim-workloads.ts';
import { activePodsUsing } from '../live/claim-facts.ts';

export interface UnblockableWorkloads {
  /** The workloads that cannot be blocked, each with the reason. */
  readonly workloads: ReadonlyMap<ClaimWorkload, string>;
  readonly suspend: boolean;
  readonly gate: StopGate;
  readonly isDryRun?: boolean;
}

/** A sync that is under way when its owner is suspended may still scale the workload up again. */
const LAST_SYNC_MS = 8000;
const SUSPENSIONS_MAX = 5;

/**
 * Stops the workloads, and resolves when nothing will recreate their pods. Throws OrdinalError
 * `ORD_OWNER`.
 */
export async function stopUnblockableWorkloads(
  client: Client,
  unblockable: UnblockableWorkloads,
  work: OperationContext,
) {
  const workloads = [...unblockable.workloads.keys()];
  // Messages name a workload that exists, if there is one.
  const named = workloads.find(({ isLive }) => isLive) ?? workloads[0];
  if (!named) return;
  const owners = await readWorkloadOwners(client, workloads);
  refuseBarePods(unblockable, owners);
  const active = owners.filter((owner) => !isSuspended(owner));
  for (const parent of fluxParentWarnings(owners)) work.warn(...warningOf('active-owner', parent));
  refuseUnlessSuspendable(unblockable, named, active);
  if (unblockable.isDryRun) return;

  const toSuspend = active.filter(canSuspend);
  const namespace = namespaceOf(named.object);
  const claims = [...new Set(workloads.flatMap((workload) => workload.claims))];
  const purpose = { command: 'restore', namespace, claims } as const;
  const suspend = async (some: readonly Owner[]) =>
    await unblockable.gate.stop(activePodsUsing(claims, await listPods(client, namespace)), () =>
      suspendOwners(client, { purpose, report: work.warn, owners: some }),
    );
  // Owners that another command has already suspended are included, so that it does not resume them
  // while this restore relies on their suspension.
  const suspended = await suspend(
    owners.filter((owner) => toSuspend.includes(owner) || isSuspendedByOrdinal(owner)),
  );
  if (toSuspend.every(({ role }) => role === 'workload')) return;

  for (let round = 0; round < SUSPENSIONS_MAX; round++) {
    await sleep(systemClock, LAST_SYNC_MS, work.signal);
    const present = await Promise.all(suspended.map((owner) => readAgain(client, owner)));
    const undone = present.filter((owner) => owner.live && !isSuspended(owner));
    if (undone.length === 0) return;
    await suspend(undone);
  }
  const action =
    'something keeps undoing the suspension; find and stop it, and run the restore again';
  throw refusal(unblockable, named, action);
}

/** Nothing would bring such a pod back after the restore. */
function refuseBarePods(unblockable: UnblockableWorkloads, owners: readonly Owner[]): void {
  if (owners.some(({ role }) => role === 'operator')) return;
  for (const workload of unblockable.workloads.keys()) {
    if (workload.isLive && workload.object.kind === 'Pod')
      throw refusal(unblockable, workload, 'delete the pod first');
  }
}

function refuseUnlessSuspendable(
  unblockable: UnblockableWorkloads,
  named: ClaimWorkload,
  active: readonly Owner[],
): void {
  const unknown = active.find((owner) => !canSuspend(owner));
  if (unknown?.role === 'workload')
    throw refusal(unblockable, named, `delete ${unknown.title} first`);
  if (unknown && named.isLive) {
    const action = `tell ${unknown.title} to stop its pods, and run the restore again`;
    throw refusal(unblockable, named, action);
  }
  const known = active.filter(canSuspend);
  for (const owner of known) refuseHarmfulSuspension(owner);
  if (known.length > 0 && !unblockable.suspend) {
    const action = `before the restore, run${suspendCommands(known)}and after it, run${resumeCommands(known)}or add --suspend, which does both`;
    throw refusal(unblockable, named, action);
  }
}

function refusal({ workloads }: UnblockableWorkloads, workload: ClaimWorkload, action: string) {
  const message = `${titleOf(workload.object)} could start on partly restored data, and the restore cannot prevent that: ${workloads.get(workload)}`;
  return new OrdinalError('ORD_OWNER', message, { action });
}

async function readAgain(client: Client, owner: Owner): Promise<Owner> {
  const { namespace, name } = owner;
  return {
    ...owner,
    live: await apiOf(client, owner).get({ namespace, name }).catch(ignoring(isNotFound)),
  };
}
