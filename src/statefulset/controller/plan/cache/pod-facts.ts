// The few values of a pod that every plan needs, read once for each version of the pod. In a large
// set nearly all pods are unchanged since the previous plan.
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import { matches } from '../../../../core/api/meta/labels.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { internString } from '../../../../core/base/pure/intern-string.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import {
  isCreated,
  isReady,
  isRunningReady,
  readySinceMs,
  type Readiness,
} from '../../../../core/workload/plan/pod-state.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import { specVersionOf } from '../acceptance/stalled-set.ts';
import { hasIdentityAndStorage } from '../new-pod.ts';

export interface PodSummary extends Readiness {
  readonly pod: Pod;
  readonly ordinal: number;
  readonly revisionName: string;
  readonly isCreated: boolean;
  readonly isTerminating: boolean;
  readonly isRunningReady: boolean;
  /** The key of the last spec whose identity and storage the pod matched. */
  specKey: string | undefined;
  /** The key of the last spec whose selector matched the pod. */
  chosenIn: string | undefined;
}

export const podSummariesOf = (pods: readonly Pod[]): readonly PodSummary[] =>
  pods.map(podSummaryOf);

export const podSummaryOf = memoized((pod: Pod): PodSummary => ({
  pod,
  ordinal: ordinalOf(pod),
  revisionName: internString(revisionOf(pod)),
  isCreated: isCreated(pod),
  isTerminating: isTerminating(pod),
  isRunningReady: isRunningReady(pod),
  isReady: isReady(pod),
  readySinceMs: readySinceMs(pod),
  specKey: undefined,
  chosenIn: undefined,
}));

/** The name as an interned string, which compares quickly with the revisions of members. */
export function internedNameOf(revision: ControllerRevision): string {
  return internString(nameOf(revision));
}

/** Changes whenever the identity or the storage that the set requires of its pods may change. */
export function specKeyOf(set: AnySet): string {
  const { kind, spec } = set;
  const name = [kind, namespaceOf(set), nameOf(set)];
  if (kind === 'OrdinalSet') return internString([...name, specVersionOf(set)].join('/'));
  return internString([...name, ...(spec?.volumeClaimTemplates ?? []).map(nameOf)].join('/'));
}

/** False while a selector that was changed does not match all pods of the set yet (OS-103). */
export function selectorMatchesAll(set: AnySet, pods: readonly Pod[]): boolean {
  const selector = parsedSelector(set.spec?.selector);
  const specKey = specKeyOf(set);
  return podSummariesOf(pods).every((facts) => {
    if (facts.chosenIn === specKey) return true;
    const isChosen = selector !== undefined && matches(selector, facts.pod.metadata.labels);
    if (isChosen) facts.chosenIn = specKey;
    return isChosen;
  });
}

/** Caches a true result of `hasIdentityAndStorage` for `specKey`. */
export function matchesSpec(facts: PodSummary, set: AnySet, specKey: string): boolean {
  if (facts.specKey === specKey) return true;
  const fits = hasIdentityAndStorage(set, facts.pod, facts.ordinal);
  if (fits) facts.specKey = specKey;
  return fits;
}
