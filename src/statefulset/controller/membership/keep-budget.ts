// Maintains a set's PodDisruptionBudgets: one for `minAvailable`, so that drains and evictions
// respect its quorum (OS-310), and one that protects its leader (OS-329).
import type { LabelSelector, Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import {
  controllerOf,
  controllerReference,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { isAlreadyExists, isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { podDisruptionBudgets } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { TransientError } from '../../../core/client/controller-context.ts';
import { handsOver } from '../leader/cordoned-nodes.ts';
import { POD_NAME_LABEL, podNameOf } from '../plan/identity.ts';
import { choosesAll } from '../plan/cache/pod-facts.ts';
import { isBudgetOf, MADE_FOR } from '../plan/membership/other-budgets.ts';
import { desiredOrdinals } from '../plan/ordinals.ts';
import type { Plan } from '../plan/snapshot.ts';
import type { SetEvents } from '../status/set-events.ts';

export interface BudgetContext {
  readonly client: Client;
  readonly events: Pick<SetEvents, 'budgetFailed'>;
  /** The set's existing pods. */
  readonly pods: readonly Pod[];
  /** The cached PDB of that name, whoever owns it. */
  readonly cached: PodDisruptionBudget | undefined;
  readonly onWritten: (written: PodDisruptionBudget) => void;
}

/** Reconciles the set's PDB; an undefined `minAvailable` means none. Returns the error, if any. */
export function keepBudget(
  set: AnySet,
  minAvailable: number | undefined,
  context: BudgetContext,
): Promise<unknown> {
  const spec =
    minAvailable === undefined
      ? undefined
      : { minAvailable, selector: membersOf(set, context.pods) };
  return keep(set, { name: nameOf(set), spec }, context);
}

/** True for a set that asks for a budget of either kind. */
export const hasBudgets = (set: AnySet) => set.spec?.minAvailable !== undefined || handsOver(set);

export const leaderBudgetName = (set: AnySet) => `${nameOf(set)}-ordinal-leader`;

/**
 * Like `keepBudget`, but gives a protected leader a PDB of its own (OS-329). The set's PDB then
 * selects only the other members. The writes are ordered so that every member is covered by a PDB
 * at all times.
 */
export async function keepBudgets(
  set: AnySet,
  { minAvailable, protectedLeader }: Pick<Plan, 'minAvailable' | 'protectedLeader'>,
  context: BudgetContext & { readonly cachedOfLeader: PodDisruptionBudget | undefined },
): Promise<unknown> {
  const { cachedOfLeader: cached } = context;
  const ofLeader = (spec?: Wanted['spec']) =>
    keep(set, { name: leaderBudgetName(set), spec }, { ...context, cached });
  // When the leader changes, first restore the set's PDB so that it covers all members again, and
  // only then remove the old leader's PDB.
  const held = cached?.spec?.selector?.matchLabels?.[POD_NAME_LABEL];
  if (protectedLeader === undefined || (held !== undefined && held !== protectedLeader)) {
    return (await keepBudget(set, minAvailable, context)) ?? (await ofLeader());
  }
  const selector = { matchLabels: { [POD_NAME_LABEL]: protectedLeader } };
  const refused = await ofLeader({ minAvailable: 1, selector });
  if (refused instanceof TransientError) return refused;
  // A quota may reject the leader's PDB. In that case, an event reports it, and the set's PDB still
  // protects the quorum.
  if (refused !== undefined || minAvailable === undefined) {
    return await keepBudget(set, minAvailable, context);
  }
  const all = membersOf(set, context.pods);
  const others = { key: POD_NAME_LABEL, operator: 'NotIn', values: [protectedLeader] };
  const spec = {
    minAvailable: Math.max(minAvailable - 1, 0),
    selector: { ...all, matchExpressions: [...(all?.matchExpressions ?? []), others] },
  };
  return await keep(set, { name: nameOf(set), spec }, context);
}

interface Wanted {
  readonly name: string;
  /** Undefined if the PDB should not exist. */
  readonly spec: { minAvailable: number; selector: LabelSelector | undefined } | undefined;
}

async function keep(set: AnySet, wanted: Wanted, context: BudgetContext): Promise<unknown> {
  const { cached } = context;
  try {
    if (wanted.spec) await writeBudget(set, wanted, context);
    else if (cached && isBudgetOf(set, cached)) await dropBudget(cached, context);
    return undefined;
  } catch (error) {
    // These errors are harmless races: another controller may write the PDB's status at any time,
    // and our cache may be stale.
    const isRace = isNotFoundOrConflict(error) || isAlreadyExists(error);
    if (isRace) return new TransientError(errorMessage(error), { cause: error });
    context.events.budgetFailed(wanted.name, error);
    return error;
  }
}

async function dropBudget(budget: PodDisruptionBudget, { client }: BudgetContext): Promise<void> {
  const name = namespacedName(budget);
  const preconditions = { uid: uidOf(budget) };
  await client.resource(podDisruptionBudgets).delete(name, { preconditions });
}

async function writeBudget(
  set: AnySet,
  { name, spec: wanted }: Wanted,
  { client, cached, onWritten }: BudgetContext,
): Promise<void> {
  const api = client.resource(podDisruptionBudgets);
  // Unready pods do not count towards the quorum, and must not block a drain.
  const policy = { unhealthyPodEvictionPolicy: 'AlwaysAllow' };
  const spec = { ...wanted, ...policy };
  const marks = {
    annotations: { ...cached?.metadata.annotations, [MADE_FOR]: nameOf(set) },
    ownerReferences: [controllerReference(set)],
  };
  if (!cached) {
    const metadata = { namespace: namespaceOf(set), name, ...marks };
    const type = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget' };
    onWritten(await api.create({ ...type, metadata, spec }));
    return;
  }
  if (!isBudgetOf(set, cached)) {
    throw new Error(
      `first delete the PodDisruptionBudget ${name}, which does not belong to the set`,
    );
  }
  const isReady = controllerOf(cached) && cached.metadata.annotations?.[MADE_FOR] === nameOf(set);
  if (isReady && semanticEqual(cached.spec, spec)) return;
  onWritten(await api.update({ ...cached, metadata: { ...cached.metadata, ...marks }, spec }));
}

/**
 * The selector for the set's PDB. While a changed `spec.selector` does not match all members yet,
 * the PDB selects them by pod name (OS-103).
 */
function membersOf(set: AnySet, pods: readonly Pod[]): LabelSelector | undefined {
  if (choosesAll(set, pods)) return set.spec?.selector;
  const { count, ordinalAt } = desiredOrdinals(set);
  const names = Array.from({ length: count }, (_, index) => podNameOf(set, ordinalAt(index)));
  const values = [...new Set([...names, ...pods.map(nameOf)])].toSorted();
  return { matchExpressions: [{ key: POD_NAME_LABEL, operator: 'In', values }] };
}
