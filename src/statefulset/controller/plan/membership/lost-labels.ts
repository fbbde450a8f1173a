// Gives a member the labels back that it has lost (OS-103). An OrdinalSet keeps such a pod, but its
// Service and its PodDisruptionBudget no longer select it.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { matches } from '../../../../core/api/meta/labels.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import { memberTemplate } from '../../../../core/api/ordinal/overrides.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { templateAtRevision } from '../../../../core/workload/plan/revision-data.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import { revisionNamed } from '../rollout/history.ts';
import type { Snapshot } from '../snapshot.ts';

/** Undefined if the pod matches the selector, or is from before a change of the selector. */
export function withRestoredLabels(snapshot: Snapshot, pod: Pod): Pod | undefined {
  const { set, revisions } = snapshot;
  const selector = parsedSelector(set.spec?.selector);
  if (!selector || isTerminating(pod) || matches(selector, pod.metadata.labels)) return undefined;
  const revision = revisionNamed(snapshot, revisionOf(pod)) ?? revisions.update;
  const template = memberTemplate(set, ordinalOf(pod), templateAtRevision(set, revision));
  const { labels: built = {} } = template.metadata ?? {};
  if (!matches(selector, built)) return undefined;
  // Other labels keep their values, because a database may use one to show its role.
  const { matchLabels = {}, matchExpressions = [] } = set.spec?.selector ?? {};
  const keys = new Set([...Object.keys(matchLabels), ...matchExpressions.map(({ key }) => key)]);
  const others = Object.entries(pod.metadata.labels ?? {}).filter(([key]) => !keys.has(key));
  return {
    ...pod,
    metadata: { ...pod.metadata, labels: { ...built, ...Object.fromEntries(others) } },
  };
}
