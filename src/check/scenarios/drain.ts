// The scenario `drain` evicts the pods of each node, as `kubectl drain` does.
import type { Pod } from '../../api/generated/types.ts';
import { matchesSelector } from '../../api/meta/match-selector.ts';
import { controllerOf, isTerminating, nameOf, namespaceOf, uidOf } from '../../api/meta/object.ts';
import { isConflict, isNotFound, StatusError } from '../../api/meta/status-error.ts';
import { nodes, podDisruptionBudgets, pods } from '../../api/resources.ts';
import { allMembers, isUnschedulable, replicasOf } from '../plan/application-state.ts';
import { objectName, type Trial } from '../trial.ts';

/** How long a budget may refuse while everything is ready. Its status may be out of date. */
const BLOCKED_MS_MAX = 8000;

export async function cordon(trial: Trial, name: string, unschedulable: boolean): Promise<void> {
  const body = { spec: { unschedulable } };
  await trial.client.resource(nodes).patch({ name }, { type: 'merge', body });
}

export async function nodesWithMembers(trial: Trial): Promise<string[]> {
  const members = await trial.application.members();
  return [...new Set(members.flatMap(({ spec }) => spec?.nodeName ?? []))];
}

export async function drain(trial: Trial): Promise<void> {
  for (const node of await nodesWithMembers(trial)) {
    trial.step(`drain ${node}`);
    await cordon(trial, node, true);
    const state = await trial.application.read();
    const namespaces = new Set(allMembers(state).map(namespaceOf));
    const evicted = state.pods.filter(
      (pod) =>
        pod.spec?.nodeName === node &&
        namespaces.has(namespaceOf(pod)) &&
        /^(Stateful|Ordinal|Replica)Set$/.test(controllerOf(pod)?.kind ?? ''),
    );
    for (const pod of evicted) await evict(trial, pod, node);
    await untilRescheduled(trial, node);
  }
}

/** Uncordons the node when the evicted members run elsewhere, or when they fit nowhere else. */
async function untilRescheduled(trial: Trial, node: string): Promise<void> {
  await trial.until(async () => {
    const state = await trial.application.read();
    const placed = allMembers(state).filter((pod) => pod.spec?.nodeName && !isTerminating(pod));
    const wanted = state.sets.reduce((sum, set) => sum + replicasOf(set), 0);
    return placed.length >= wanted || state.pods.some(isUnschedulable);
  });
  await cordon(trial, node, false);
  await trial.untilReady(`node ${node} was drained`);
}

async function evict(trial: Trial, pod: Pod, node: string): Promise<void> {
  const budgets = (await trial.application.list(podDisruptionBudgets)).filter(
    ({ metadata, spec }) =>
      metadata.namespace === namespaceOf(pod) &&
      spec?.selector &&
      matchesSelector(spec.selector, pod.metadata.labels),
  );
  // An operator may hand over leadership first, and change its budget then.
  const isManaged = budgets.some((budget) => controllerOf(budget));
  const patienceMs = isManaged ? trial.setting.timeoutMs : BLOCKED_MS_MAX;
  let refusal = await tryEviction(trial, pod);
  if (refusal === undefined) return;
  // The budget rightly waits for a pod that was evicted before this one.
  await untilRescheduled(trial, node);
  await cordon(trial, node, true);
  const isEvicted = async () => (refusal = await tryEviction(trial, pod)) === undefined;
  if (await trial.until(isEvicted, patienceMs)) return;
  await trial.stop({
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
async function tryEviction(trial: Trial, pod: Pod): Promise<string | undefined> {
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: objectName(pod),
    deleteOptions: { preconditions: { uid: uidOf(pod) } },
  };
  try {
    const name = { ...objectName(pod), subresource: 'eviction' };
    await trial.client.resource(pods).createSubresource(name, eviction);
    return undefined;
  } catch (error) {
    if (isNotFound(error) || (isConflict(error) && !(await trial.reread(pod)))) return undefined;
    if (error instanceof StatusError) return error.message;
    throw error;
  }
}
