// Maintains a set's PodDisruptionBudgets: one for `minAvailable`, so that drains and evictions
// respect its quorum (OS-310), and one that protects its leader (OS-329).
import type { Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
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
import { podDisruptionBudgets, pods } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { TransientError } from '../../../core/client/controller-context.ts';
import { hasLeaderHandOver } from '../leader/cordoned-nodes.ts';
import {
  budgetWrites,
  PROTECTED_LEADER,
  type BudgetWritesInput,
  type BudgetSpec,
} from '../plan/leader/leader-budgets.ts';
import { isBudgetOf, BUDGET_SET_ANNOTATION } from '../plan/membership/other-budgets.ts';
import type { Plan } from '../plan/snapshot.ts';
import type { SetEvents } from '../status/set-events.ts';

export interface BudgetContext extends Omit<BudgetWritesInput, 'set'> {
  readonly client: Client;
  readonly events: Pick<SetEvents, 'budgetFailed'>;
  readonly onWritten: (cache: 'budgets' | 'pods', written: PodDisruptionBudget | Pod) => void;
}

/** True for a set that asks for a budget of either kind. */
export const hasBudgets = (set: AnySet) =>
  set.spec?.minAvailable !== undefined || hasLeaderHandOver(set);

export const leaderBudgetName = (set: AnySet) => `${nameOf(set)}-ordinal-leader`;

/** Reconciles the set's PDBs; an undefined `minAvailable` means none. Returns the error, if any. */
export async function keepBudgets(
  set: AnySet,
  wanted: Pick<Plan, 'minAvailable' | 'protectedLeader'>,
  context: BudgetContext,
): Promise<unknown> {
  for (const write of budgetWrites({ ...context, set }, wanted)) {
    const name = write.type === 'members' ? nameOf(set) : leaderBudgetName(set);
    const cached = write.type === 'members' ? context.ofMembers : context.ofLeader;
    try {
      if ('pod' in write)
        await writeLabel(write.pod, write.type === 'label' ? nameOf(set) : null, context);
      else await keep(set, { name, cached, spec: write.spec }, context);
    } catch (error) {
      // These errors are harmless races: another controller may write the PDB's status at any time,
      // and our cache may be stale.
      const isRace = isNotFoundOrConflict(error) || isAlreadyExists(error);
      if (isRace) return new TransientError(errorMessage(error), { cause: error });
      context.events.budgetFailed(name, error);
      // A quota may reject the leader's PDB. The leader then stays under the set's PDB, which
      // requires the whole quorum.
      return write.type === 'leader' && write.spec && !(cached && isBudgetOf(set, cached))
        ? undefined
        : error;
    }
  }
  return undefined;
}

async function writeLabel(pod: Pod, value: string | null, context: BudgetContext): Promise<void> {
  const body = { metadata: { uid: uidOf(pod), labels: { [PROTECTED_LEADER]: value } } };
  const api = context.client.resource(pods);
  context.onWritten('pods', await api.patch(namespacedName(pod), { type: 'merge', body }));
}

interface Wanted {
  readonly name: string;
  /** Undefined if the PDB should not exist. */
  readonly spec: BudgetSpec | undefined;
  /** The cached PDB of that name, whoever owns it. */
  readonly cached: PodDisruptionBudget | undefined;
}

async function keep(set: AnySet, wanted: Wanted, context: BudgetContext): Promise<void> {
  const { spec, cached } = wanted;
  if (spec) await writeBudget(set, wanted, context);
  else if (cached && isBudgetOf(set, cached)) await dropBudget(cached, context);
}

async function dropBudget(budget: PodDisruptionBudget, { client }: BudgetContext): Promise<void> {
  const name = namespacedName(budget);
  const preconditions = { uid: uidOf(budget) };
  await client.resource(podDisruptionBudgets).delete(name, { preconditions });
}

async function writeBudget(
  set: AnySet,
  { name, spec: wanted, cached }: Wanted,
  { client, onWritten }: BudgetContext,
): Promise<void> {
  const api = client.resource(podDisruptionBudgets);
  // Unready pods do not count towards the quorum, and must not block a drain.
  const policy = { unhealthyPodEvictionPolicy: 'AlwaysAllow' };
  const spec = { ...wanted, ...policy };
  const marks = {
    annotations: { ...cached?.metadata.annotations, [BUDGET_SET_ANNOTATION]: nameOf(set) },
    ownerReferences: [controllerReference(set)],
  };
  if (!cached) {
    const metadata = { namespace: namespaceOf(set), name, ...marks };
    const type = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget' };
    onWritten('budgets', await api.create({ ...type, metadata, spec }));
    return;
  }
  if (!isBudgetOf(set, cached)) {
    throw new Error(
      `first delete the PodDisruptionBudget ${name}, which does not belong to the set`,
    );
  }
  const isReady =
    controllerOf(cached) && cached.metadata.annotations?.[BUDGET_SET_ANNOTATION] === nameOf(set);
  if (isReady && semanticEqual(cached.spec, spec)) return;
  onWritten(
    'budgets',
    await api.update({ ...cached, metadata: { ...cached.metadata, ...marks }, spec }),
  );
}
