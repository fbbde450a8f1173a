// The fault `drain` evicts the pods of a node, as `kubectl drain` does.
import type { Pod } from '../../../core/api/generated/types.ts';
import { matchesSelector } from '../../../core/api/meta/match-selector.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { isConflict, isNotFound, StatusError } from '../../../core/api/meta/status-error.ts';
import { nodes, podDisruptionBudgets, pods } from '../../../core/api/resources.ts';
import { allMembers, isUnschedulable } from '../plan/application-state.ts';
import { recover } from '../run/recover.ts';
import type { Run } from '../run/run.ts';
import type { Fault } from './fault.ts';

/**
 * How long a PDB may refuse an eviction while all pods are ready, because its status may be out of
 * date.
 */
const BLOCKED_MS_MAX = 8000;

export async function cordon(run: Run, name: string, unschedulable: boolean): Promise<void> {
  const body = { spec: { unschedulable } };
  await run.client.resource(nodes).patch({ name }, { type: 'merge', body });
}

export const drain: Fault = async (run, { nodes: [node = ''], begin }) => {
  begin(`drain ${node}`, `node ${node} was drained`);
  await cordon(run, node, true);
  const evicted = allMembers(await run.application.read()).filter(
    ({ pod }) => pod.spec?.nodeName === node,
  );
  for (const { pod } of evicted) await evict(run, pod, node);
  return { heal: () => uncordon(run, node) };
};

/** Uncordons the node when the evicted members run elsewhere, or when they fit nowhere else. */
async function uncordon(run: Run, node: string): Promise<void> {
  await run.until(async () => {
    const { groups, pods: all } = await run.application.read();
    const isPlaced = ({ pod }: { pod: Pod }) => pod.spec?.nodeName && !isTerminating(pod);
    return (
      groups.every((group) => group.members.filter(isPlaced).length >= group.replicas) ||
      all.some(isUnschedulable)
    );
  });
  await cordon(run, node, false);
}

async function evict(run: Run, pod: Pod, node: string): Promise<void> {
  const budgets = (await run.application.list(podDisruptionBudgets)).filter(
    ({ metadata, spec }) =>
      metadata.namespace === namespaceOf(pod) &&
      spec?.selector &&
      matchesSelector(spec.selector, pod.metadata.labels),
  );
  // Wait longer if an operator owns the PodDisruptionBudget, because it may hand over leadership
  // first and only then relax the budget.
  const isManaged = budgets.some((budget) => controllerOf(budget));
  const patienceMs = isManaged ? run.setting.timeoutMs : BLOCKED_MS_MAX;
  let refusal = await tryEviction(run, pod);
  if (refusal === undefined) return;
  // The PodDisruptionBudget may rightly be waiting for a pod that was evicted earlier, so let the
  // application recover and try again.
  await uncordon(run, node);
  await recover(run);
  await cordon(run, node, true);
  const isEvicted = async () => (refusal = await tryEviction(run, pod)) === undefined;
  if (await run.until(isEvicted, patienceMs)) return;
  throw run.refusal({
    reason: 'eviction-blocked',
    message: `Node ${node} cannot be drained: pod ${nameOf(pod)} may not be evicted, although all members are ready.`,
    evidence: [
      refusal,
      ...budgets.map(
        (budget) =>
          `PodDisruptionBudget ${nameOf(budget)} requires ${budget.status?.desiredHealthy} of ${budget.status?.expectedPods} pods`,
      ),
    ],
  });
}

/** Returns the refusal, if there is one. */
async function tryEviction(run: Run, pod: Pod): Promise<string | undefined> {
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: namespacedName(pod),
    deleteOptions: { preconditions: { uid: uidOf(pod) } },
  };
  try {
    const name = { ...namespacedName(pod), subresource: 'eviction' };
    await run.client.resource(pods).createSubresource(name, eviction);
    return undefined;
  } catch (error) {
    if (isNotFound(error) || (isConflict(error) && !(await run.reread(pod)))) return undefined;
    if (error instanceof StatusError) return error.message;
    throw error;
  }
}
