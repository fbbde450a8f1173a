// A required anti-affinity works in both directions. After the template has dropped one, the old
// pods still repel the new ones, and wait for those to become ready.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { matchesSelector } from '../../../../core/api/meta/match-selector.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { kubectl } from '../command.ts';
import { makeReason, type Reason } from '../reason.ts';
import { mayForceRollout, updateNowSteps } from './forced-rollout.ts';
import { hasNewTemplate } from './replacement.ts';

const termsOf = ({ spec }: Pod) =>
  spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];

/** Undefined unless the scheduler refuses the pod for a term that only outdated pods have. */
export function explainRepelled(pod: Pod, snapshot: Snapshot): Reason | undefined {
  const { message = '', lastTransitionTime } =
    findCondition(pod.status?.conditions, 'PodScheduled') ?? {};
  if (pod.spec?.nodeName || !message.includes('existing pods anti-affinity')) return undefined;
  if (hasNewTemplate(pod, snapshot)) return undefined;
  const repels = (other: Pod) =>
    termsOf(other).some((term) => {
      const isDropped = !termsOf(pod).some((own) => semanticEqual(own, term));
      return isDropped && matchesSelector(term.labelSelector, pod.metadata.labels);
    });
  const repelling = snapshot.pods.filter(
    (other) =>
      other.spec?.nodeName &&
      !isTerminating(other) &&
      hasNewTemplate(other, snapshot) &&
      repels(other),
  );
  const old = repelling.find((other) => !isRunningReady(other)) ?? repelling.at(-1);
  if (!old) return undefined;
  const price = isRunningReady(old)
    ? 'That member is down until its new pod has a node, which may cost the quorum'
    : 'It is not ready anyway';
  const reason = makeReason('RepelledByOldPod', {
    message: `the required anti-affinity of ${nameOf(old)}, which has an old template, keeps this pod off its node`,
    since: lastTransitionTime,
    opens: `add a node, or delete ${nameOf(old)}. ${price}:`,
    commands: [kubectl('delete', old)],
  });
  if (!mayForceRollout(snapshot.set)) return reason;
  const introduction = `add a node, or give ${nameOf(old)} the new template. ${price}`;
  return { ...reason, opens: updateNowSteps(snapshot.set, [old], introduction) };
}
