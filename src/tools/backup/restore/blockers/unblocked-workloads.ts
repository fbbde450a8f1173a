// Handles a workload that no blocker can keep from starting: it has to be stopped, and whatever
// would start it again has to be suspended.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { sleep, systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { apiOf, asOwner, findOwners } from '../../../owners/find-owners.ts';
import { canSuspend, isSuspended, isSuspendedByOrdinal } from '../../../owners/plan/suspension.ts';
import { resumeCommands, suspendCommands, type Owner } from '../../../owners/plan/suspension.ts';
import { refuseHarmfulSuspension, suspendOwners } from '../../../owners/suspend-owners.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import type { ClaimWorkload } from './claim-workloads.ts';

/** The owners of the workloads, and then the workloads themselves, which own their pods. */
export async function ownersOf(
  client: Client,
  workloads: readonly ClaimWorkload[],
): Promise<Owner[]> {
  if (workloads.length === 0) return [];
  const { owners } = await findOwners(
    client,
    workloads.map(({ object }) => object),
  );
  const live = workloads.filter(({ isLive, object }) => isLive && object.kind !== 'Pod');
  return [...owners, ...live.map(({ object }) => asOwner(object))];
}

export interface UnblockableWorkloads {
  /** The workloads that cannot be blocked, each with the reason. */
  readonly workloads: ReadonlyMap<ClaimWorkload, string>;
  readonly suspend: boolean;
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
  { workloads, suspend, isDryRun }: UnblockableWorkloads,
  work: OperationContext,
) {
  const [[first, reason] = []] = [...workloads].toSorted(([a], [b]) => +b.isLive - +a.isLive);
  if (!first) return;
  const namespace = namespaceOf(first.object);
  const title = (object: KubernetesObject) => `${object.kind} ${namespace}/${nameOf(object)}`;
  const refusal = (action: string, { object } = first, cause = reason) =>
    new OrdinalError(
      'ORD_OWNER',
      `${title(object)} could start on partly restored data, and the restore cannot prevent that: ${cause}`,
      { action },
    );
  const all = await ownersOf(client, [...workloads.keys()]);
  const isOperated = all.some(({ role }) => role === 'operator');
  for (const [workload, cause] of workloads) {
    const { object, isLive } = workload;
    if (isLive && object.kind === 'Pod' && !isOperated)
      throw refusal('delete the pod first', workload, cause);
  }
  const owners = all.filter((one) => !isSuspended(one));
  const unknown = owners.find((one) => !canSuspend(one));
  if (unknown?.role === 'workload') throw refusal(`delete ${unknown.title} first`);
  if (unknown && first.isLive) {
    throw refusal(`tell ${unknown.title} to stop its pods, and run the restore again`);
  }
  const known = owners.filter(canSuspend);
  for (const owner of known) refuseHarmfulSuspension(owner);
  if (known.length > 0 && !suspend) {
    throw refusal(
      `before the restore, run${suspendCommands(known)}and after it, run${resumeCommands(known)}or add --suspend, which does both`,
    );
  }
  if (isDryRun) return;
  const claims = [...new Set([...workloads.keys()].flatMap((one) => one.claims))];
  const suspension = {
    purpose: { command: 'restore', namespace, claims },
    report: work.warn,
  } as const;
  // Owners that another command has already suspended are included, so that it does not resume them
  // while this restore relies on their suspension.
  const wanted = all.filter((one) => known.includes(one) || isSuspendedByOrdinal(one));
  const suspended = await suspendOwners(client, { ...suspension, owners: wanted });
  if (known.every(({ role }) => role === 'workload')) return;
  for (let round = 0; round < SUSPENSIONS_MAX; round++) {
    await sleep(systemClock, LAST_SYNC_MS, work.signal);
    const present = await Promise.all(suspended.map((one) => readAgain(client, one)));
    const undone = present.filter((one) => one.live && !isSuspended(one));
    if (undone.length === 0) return;
    await suspendOwners(client, { ...suspension, owners: undone });
  }
  throw refusal(
    'something keeps undoing the suspension; find and stop it, and run the restore again',
  );
}

async function readAgain(client: Client, owner: Owner): Promise<Owner> {
  const { namespace, name } = owner;
  return {
    ...owner,
    live: await apiOf(client, owner).get({ namespace, name }).catch(ignoring(isNotFound)),
  };
}
