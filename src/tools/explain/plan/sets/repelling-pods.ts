// A required anti-affinity works in both directions. After the template has dropped one, the old
// pods still repel the new ones, and wait for those to become ready.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { matchesSelector } from '../../../../core/api/meta/match-selector.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { plainKubectl } from '../command.ts';
import { makeReason, type Reason, type Step } from '../reason.ts';
import { mayForceRollout, updateNowSteps } from './forced-rollout.ts';
import { hasNewTemplate } from './replacement.ts';

const termsOf = ({ spec }: Pod) =>
  spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];

const scheduling = (pod: Pod) => findCondition(pod.status?.conditions, 'PodScheduled');

const isRefused = (pod: Pod, snapshot: Snapshot) =>
  !pod.spec?.nodeName &&
  scheduling(pod)?.message?.includes('existing pods anti-affinity') &&
  !hasNewTemplate(pod, snapshot);

/** Undefined unless the scheduler refuses the pod for a term that only outdated pods have. */
export function explainRepelled(pod: Pod, snapshot: Snapshot): Reason | undefined {
  if (!isRefused(pod, snapshot)) return undefined;
  const repels = (other: Pod) =>
    termsOf(other).some((term) => {
      const isDropped = !termsOf(pod).some((own) => semanticEqual(own, term));
      return isDropped && matchesSelector(term.labelSelector, pod.metadata.labels);
    });
  const repelling = snapshot.pods.filter(
    (other) => !isTerminating(other) && hasNewTemplate(other, snapshot) && repels(other),
  );
  const placed = repelling.filter((other) => other.spec?.nodeName);
  const old = placed.find((other) => !isRunningReady(other)) ?? placed.at(-1);
  if (!old) return undefined;
  const first = snapshot.pods.find((other) => isRefused(other, snapshot)) ?? pod;
  const waiting = repelling.filter((other) => !other.spec?.nodeName);
  const reason = makeReason('RepelledByOldPod', {
    message: `the required anti-affinity of ${nameOf(old)}, which has an old template, keeps this pod off its node`,
    since: scheduling(pod)?.lastTransitionTime,
    opens: `see the steps for ${nameOf(first)}`,
  });
  return first === pod ? { ...reason, opens: steps(pod, { old, waiting }, snapshot) } : reason;
}

/** The old pods that wait for a node go first, or one of them would take the node and repel. */
function steps(
  pod: Pod,
  { old, waiting }: { old: Pod; waiting: readonly Pod[] },
  snapshot: Snapshot,
): Step[] {
  const { set } = snapshot;
  const replaced = [...waiting, old];
  const names = replaced.map(nameOf).join(', ');
  const price = isRunningReady(old)
    ? `${nameOf(old)} is down until its new pod has a node, which may cost the quorum`
    : `${nameOf(old)} is not ready anyway`;
  const risk =
    termsOf(pod).length > 0
      ? '. The new template has a required anti-affinity too, so another member may take its node for good'
      : '';
  const how = `add a node, or give ${names} the new template. ${price}${risk}`;
  // A pod without a node returns at once, and kubectl may then wait for its successor's deletion.
  const deletion = (pods: readonly Pod[]) =>
    plainKubectl('delete', 'pod', ...pods.map(nameOf), '-n', namespaceOf(set), '--wait=false');
  if (!mayForceRollout(set)) return [{ how: `${how}:`, commands: [deletion(replaced)] }];
  const refused = snapshot.pods.filter((other) => isRefused(other, snapshot));
  const retry = {
    how: 'then delete the pods that it has repelled, because the scheduler may not try them again for five minutes:',
    commands: [deletion([...waiting, ...refused])],
  };
  return updateNowSteps(set, replaced, how).toSpliced(-1, 0, retry);
}
