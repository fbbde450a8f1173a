// Which events queue which sets (section 15 of the rules). Upstream's triggers act immediately. Our
// additional ones are delayed, so that short-term behaviour matches upstream.
import { isFileSystemResizePending } from '../../core/api/core/volume/claim-size.ts';
import type {
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../core/api/generated/types.ts';
import { findCondition } from '../../core/api/meta/conditions.ts';
import { semanticEqual } from '../../core/api/meta/json-equal.ts';
import { matches } from '../../core/api/meta/labels.ts';
import {
  controllerOf,
  isTerminating,
  type KubernetesObject,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { isProtectedFromPruning } from '../../core/api/ordinal/claim-marks.ts';
import { OTHER_BUDGET_CONDITION } from '../../core/api/ordinal/condition-names.ts';
import { noteNextVersion } from '../../core/api/ordinal/ordinalset-defaults.ts';
import type { Controller } from '../../core/client/controller-context.ts';
import { budgetSelectsLabels } from '../../core/workload/plan/budgets.ts';
import { isRunningReady, isTerminal } from '../../core/workload/plan/pod-state.ts';
import { parsedSelector } from '../../core/workload/plan/selector.ts';
import { hasBudgets } from './membership/keep-budget.ts';
import { originsOfClaim } from './plan/acceptance/existing-claims.ts';
import { groupKeyOf } from './plan/rollout/group.ts';
import { isRevisionChosenByStatusCounts, onlyCountsDiffer } from './plan/status.ts';
import { ABANDONED_ANNOTATION } from './plan/volumes/abandoned-migration.ts';
import { isToBeReplaced } from './plan/volumes/replacement.ts';
import type { SetCaches } from './set-caches.ts';
import type { WaitIndex } from './wait-index.ts';

/**
 * The delay before a set is queued after an awaited PVC changed or disappeared. Upstream has no
 * such trigger (SS-259). The delay lets upstream's triggers and the garbage collector act first.
 */
export const CLAIM_WAKE_DELAY_MS = 2000;

/**
 * The delay before a new, unready orphan pod is considered. Its creator may still be starting or
 * labelling it, and adopting it can mean deleting it (SS-576).
 */
export const ORPHAN_DELAY_MS = 150;

/**
 * The longest delay for events that affect only status counts. They are batched, because a starting
 * pod is written half a dozen times before it is ready.
 */
export const COUNTS_DELAY_MS = 1000;

/** Queues sets on cache events, and returns the unsubscribe functions. */
export function subscribeTriggers(
  controller: Controller,
  caches: SetCaches,
  waits: WaitIndex,
): (() => void)[] {
  const podEvents = createPodEvents(controller, caches);
  return [
    caches.informers.sets.addEventHandler(setEvents(controller, caches)),
    caches.informers.pods.addEventHandler(podEvents),
    caches.informers.claims.addEventHandler(claimEvents(controller, { waits, caches })),
    ...(caches.informers.budgets
      ? [caches.informers.budgets.addEventHandler(budgetEvents(controller, caches))]
      : []),
  ];
}

/** Sets of one rollout group wait for each other (OS-319). */
function setEvents(controller: Controller, caches: SetCaches) {
  const wake = (set: AnySet) => {
    controller.enqueue(keyOf(set));
    for (const other of caches.group(set)) controller.enqueue(keyOf(other));
  };
  const update = (previous: AnySet, set: AnySet) => {
    noteNextVersion(previous, set);
    const isInGroup = groupKeyOf(set) !== undefined;
    if (isInGroup || !onlyCountsChanged(previous, set)) wake(set);
    else controller.enqueueWithin(keyOf(set), COUNTS_DELAY_MS);
  };
  return { add: wake, update, delete: wake };
}

/** Detects the controller's own status writes while pods are created and deleted. */
function onlyCountsChanged(previous: AnySet, set: AnySet): boolean {
  if (previous.metadata.generation !== set.metadata.generation || !set.status) return false;
  return sameMarks(previous, set) && onlyCountsDiffer(previous, set.status);
}

/** Compares labels and annotations, which can carry instructions without a spec change. */
function sameMarks({ metadata: previous }: KubernetesObject, { metadata }: KubernetesObject) {
  return (
    semanticEqual(previous.labels, metadata.labels) &&
    semanticEqual(previous.annotations, metadata.annotations)
  );
}

/**
 * True for a pod that is terminating or not ready yet. Its updates cannot change the plan until it
 * becomes ready, terminates or disappears.
 */
const decidesNothing = (pod: Pod) =>
  isTerminating(pod) || (!isRunningReady(pod) && !isTerminal(pod));

/** A set that waits for its quorum continues when its PDB allows it (OS-311). */
function budgetEvents(controller: Controller, { informers, sets }: SetCaches) {
  const wake = (budget: PodDisruptionBudget, isNewSelection: boolean) => {
    const owner = controllerOf(budget);
    const isOfSet = owner?.kind === informers.sets.resource.kind;
    if (isOfSet) controller.enqueue(`${namespaceOf(budget)}/${owner.name}`);
    // Also queue the sets whose pods this PDB selects or used to select, because a set keeps no PDB
    // of its own while another one selects its pods (OS-329, OS-333).
    for (const set of sets.list(namespaceOf(budget)).filter(hasBudgets)) {
      const hasGivenWay =
        findCondition(set.status?.conditions, OTHER_BUDGET_CONDITION) !== undefined;
      const isSelected = budgetSelectsLabels(budget, set.spec?.template.metadata?.labels);
      if (hasGivenWay || isSelected || (isNewSelection && !isOfSet)) controller.enqueue(keyOf(set));
    }
  };
  return {
    add: (budget: PodDisruptionBudget) => wake(budget, true),
    update: (previous: PodDisruptionBudget, budget: PodDisruptionBudget) =>
      wake(budget, !semanticEqual(previous.spec?.selector, budget.spec?.selector)),
    delete: (budget: PodDisruptionBudget) => wake(budget, true),
  };
}

/** SS-576, SS-577, SS-832, SS-834: wakes the set of a pod, or all that may adopt it. */
function createPodEvents(controller: Controller, caches: SetCaches) {
  const ownerOf = (pod: Pod): AnySet | undefined => {
    const reference = controllerOf(pod);
    if (reference?.kind !== caches.informers.sets.resource.kind) return undefined;
    const set = caches.sets.get({ namespace: namespaceOf(pod), name: reference.name });
    return set && uidOf(set) === reference.uid ? set : undefined;
  };
  const enqueueOwner = (pod: Pod, canWait = false): AnySet | undefined => {
    const set = ownerOf(pod);
    if (!set) return undefined;
    if (!canWait || isRevisionChosenByStatusCounts(set, set.status)) controller.enqueue(keyOf(set));
    else controller.enqueueWithin(keyOf(set), COUNTS_DELAY_MS);
    return set;
  };
  const enqueueMatching = (pod: Pod, delayMs = 0) => {
    if (Object.keys(pod.metadata.labels ?? {}).length === 0) return;
    for (const set of caches.sets.list(namespaceOf(pod))) {
      const selector = parsedSelector(set.spec?.selector);
      if (selector && matches(selector, pod.metadata.labels)) {
        controller.enqueueAfter(keyOf(set), delayMs);
      }
    }
  };
  return {
    add(pod: Pod) {
      if (controllerOf(pod)) enqueueOwner(pod, decidesNothing(pod));
      else if (!isTerminating(pod)) enqueueMatching(pod, isRunningReady(pod) ? 0 : ORPHAN_DELAY_MS);
    },
    update(previous: Pod, pod: Pod) {
      const controllerChanged = controllerOf(previous)?.uid !== controllerOf(pod)?.uid;
      if (controllerChanged) enqueueOwner(previous);
      if (controllerOf(pod)) {
        const wasIdle = decidesNothing(previous) || isTerminating(pod);
        const canWait = wasIdle && decidesNothing(pod) && sameMarks(previous, pod);
        const set = enqueueOwner(pod, canWait && !controllerChanged);
        const minReadySeconds = set?.spec?.minReadySeconds ?? 0;
        if (set && minReadySeconds > 0 && !isRunningReady(previous) && isRunningReady(pod)) {
          controller.enqueueAfter(keyOf(set), minReadySeconds * 1000);
        }
        return;
      }
      const labelsChanged = !semanticEqual(previous.metadata.labels, pod.metadata.labels);
      if (labelsChanged || controllerChanged) enqueueMatching(pod);
    },
    delete: (pod: Pod) => void enqueueOwner(pod),
  };
}

/** Upstream has no PVC triggers: see CLAIM_WAKE_DELAY_MS. */
function claimEvents(
  controller: Controller,
  { waits, caches }: { waits: WaitIndex; caches: SetCaches },
) {
  const wake = (claim: PersistentVolumeClaim) => {
    for (const key of waits.waitingForClaim(namespaceOf(claim), nameOf(claim))) {
      controller.enqueueAfter(key, CLAIM_WAKE_DELAY_MS);
    }
  };
  const wakeUsers = (claim: PersistentVolumeClaim) => {
    for (const { set, isInSpec, isInStatus } of namesakesOf(claim, caches)) {
      if (isInSpec || isInStatus) controller.enqueueAfter(keyOf(set), CLAIM_WAKE_DELAY_MS);
    }
  };
  return {
    add(claim: PersistentVolumeClaim) {
      const marksClaims = caches.informers.sets.resource.kind === 'OrdinalSet';
      if (marksClaims && !isProtectedFromPruning(claim)) wakeUsers(claim);
      // OS-113: the edit that uses a prepared PVC may follow at once.
      for (const { set, isInStatus } of namesakesOf(claim, caches)) {
        if (isInStatus === false) controller.enqueue(keyOf(set));
      }
    },
    update(previous: PersistentVolumeClaim, claim: PersistentVolumeClaim) {
      wake(claim);
      // OS-410: queue the set when a PVC starts waiting for a pod restart, even if a user expanded
      // the PVC directly.
      if (isFileSystemResizePending(claim) && !isFileSystemResizePending(previous))
        wakeUsers(claim);
      if (isToBeReplaced(claim) || isToBeReplaced(previous)) wakeUsers(claim);
      // OS-422: the removal of this mark asks for another attempt.
      if (previous.metadata.annotations?.[ABANDONED_ANNOTATION]) wakeUsers(claim);
      // If an earlier set of the same name has released this PVC, queue the new set, which has
      // treated the PVC as settled until now (SS-264).
      const before = controllerOf(previous);
      if (before?.kind !== caches.informers.sets.resource.kind || controllerOf(claim)) return;
      const set = caches.sets.get({ namespace: namespaceOf(claim), name: before.name });
      if (set && uidOf(set) !== before.uid) {
        controller.enqueueAfter(keyOf(set), CLAIM_WAKE_DELAY_MS);
      }
    },
    delete(claim: PersistentVolumeClaim) {
      wake(claim);
      // A Pending pod may have been created while the cache still had this PVC. Its set must then
      // recreate the PVC (SS-212).
      wakeUsers(claim);
    },
  };
}

/** The sets after which a PVC is named, each with the claim template that gives it this name. */
function namesakesOf(claim: PersistentVolumeClaim, { sets }: SetCaches) {
  return originsOfClaim(claim).flatMap(({ template, set: name }) => {
    const set = name && sets.get({ namespace: namespaceOf(claim), name });
    if (!set) return [];
    const isInSpec = (set.spec?.volumeClaimTemplates ?? []).some(
      (other) => nameOf(other) === template,
    );
    return { set, isInSpec, isInStatus: set.status?.claimTemplatesWithPVCs?.includes(template) };
  });
}
