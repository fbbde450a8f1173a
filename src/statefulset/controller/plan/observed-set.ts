// Derives the planner's input from objects that a command has read, so that the command gets the
// decisions of the controller.
import { DEFAULT_VERSION } from '../../../core/api/emulated-version.ts';
import type {
  ControllerRevision,
  PersistentVolumeClaim,
  Pod,
} from '../../../core/api/generated/types.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import {
  controllerOf,
  isControlledBy,
  isObserved,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { reportedStall, type Stall } from '../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { withDefaults } from '../../../core/api/ordinal/ordinalset-defaults.ts';
import { validationErrorsOf as faultsOf } from '../../../core/api/ordinal/ordinalset-validation.ts';
import { isMemberOf } from '../../../core/api/ordinal/pod-identity.ts';
import { indexedBy } from '../../../core/base/pure/memoize.ts';
import { sortRevisions } from '../../../core/workload/plan/revision-data.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { lastAcceptedSpec } from './acceptance/last-accepted.ts';
import { stalledSet } from './acceptance/stalled-set.ts';
import {
  currentRevisionOf,
  decideUpdateRevision,
  isRevisionOfSet,
  revisionData,
} from './revisions.ts';
import { failedRevision } from './rollout/progress.ts';
import type { Snapshot } from './snapshot.ts';

/** The objects of a set's namespace. A list that is undefined was not read. */
export interface ObservedObjects {
  readonly pods: readonly Pod[];
  readonly claims?: readonly PersistentVolumeClaim[] | undefined;
  readonly revisions?: readonly ControllerRevision[] | undefined;
}

/** Applies the defaults that the OrdinalSet controller applies. */
export const withSetDefaults = withDefaults({
  featureGates: new Map(),
  emulatedVersion: DEFAULT_VERSION,
});

/** OS-109. Undefined for a stalled set that has no earlier spec with which it could run. */
export function plannedSet(
  set: AnySet,
  stall: Stall | undefined,
  facts: ObservedObjects,
): AnySet | undefined {
  if (!stall) return set;
  const accepted = lastAcceptedSpec(set, {
    revisions: sortRevisions(
      (facts.revisions ?? []).filter((revision) => isControlledBy(revision, set)),
    ),
    pods: memberPodsOf(set, facts.pods),
    claim: (name) => facts.claims?.find((claim) => nameOf(claim) === name),
    read: withSetDefaults,
    faultsOf,
  });
  return accepted && stalledSet(set, accepted, { stall, faultsOf });
}

/** No option changes the revision or the spec of a new pod, except for the guard's image. */
const OPTIONS = { maxUnavailable: false, emulatedVersion: DEFAULT_VERSION };

/** The input of an outlook. Undefined if the controller plans nothing for the set. */
export function observedSnapshot(
  stored: AnySet,
  observed: ObservedObjects & { readonly nowMs: number },
): Snapshot | undefined {
  const read = stored.kind === 'OrdinalSet' ? withSetDefaults(stored) : stored;
  const set = plannedSet(read, reportedStall(read), observed);
  return (
    set && {
      set,
      revisions: snapshotRevisionsOf(set, observed),
      pods: memberPodsOf(set, observed.pods),
      claim: (name) => observed.claims?.find((claim) => nameOf(claim) === name),
      nowMs: observed.nowMs,
      options: OPTIONS,
    }
  );
}

/** Orphans have the empty key. */
const controlledBy = indexedBy((object: KubernetesObject) => controllerOf(object)?.uid ?? '');

/** What a set may own, without a look at the objects of all other sets. */
const candidatesOf = <T extends KubernetesObject>(set: AnySet, objects: readonly T[]) =>
  [...new Set([uidOf(set), ''])].flatMap((owner) => controlledBy(objects, owner));

/** The set's pods, and the orphans that it is about to adopt. */
export function memberPodsOf(set: AnySet, pods: readonly Pod[]): Pod[] {
  const selector = parsedSelector(set.spec?.selector);
  return candidatesOf(set, pods).filter((pod) => {
    const owner = controllerOf(pod);
    if (owner) return owner.uid === uidOf(set);
    return selector !== undefined && isMemberOf(set, pod) && matches(selector, pod.metadata.labels);
  });
}

/** Without the list of revisions, each has the name from the status and the set's template. */
export function snapshotRevisionsOf(
  set: AnySet,
  { revisions }: ObservedObjects,
): Snapshot['revisions'] {
  const collisionCount = set.status?.collisionCount ?? 0;
  if (!revisions) {
    const named = (name = '') => ({ ...unnamedRevision(set), metadata: { name } });
    const { currentRevision, updateRevision } = set.status ?? {};
    return { current: named(currentRevision), update: named(updateRevision), collisionCount };
  }
  const own = sortRevisions(
    candidatesOf(set, revisions).filter((revision) => isRevisionOf(set, revision)),
  );
  const update = observedRevision(set, own) ?? decidedRevision(set, own, collisionCount);
  const current = currentRevisionOf(set, own, update);
  const failed = failedRevision(set, nameOf(update));
  const known = [...own, update];
  return {
    current,
    update: failed === undefined ? update : current,
    collisionCount,
    known,
    failed,
  };
}

function isRevisionOf(set: AnySet, revision: ControllerRevision): boolean {
  const selector = parsedSelector(set.spec?.selector);
  return selector !== undefined && isRevisionOfSet(set, selector, revision);
}

/** The update revision that the controller chose, if it has observed the current spec. */
function observedRevision(
  set: AnySet,
  revisions: readonly ControllerRevision[],
): ControllerRevision | undefined {
  if (!isObserved(set)) return undefined;
  return revisions.find((revision) => nameOf(revision) === set.status?.updateRevision);
}

function decidedRevision(
  set: AnySet,
  revisions: readonly ControllerRevision[],
  collisionCount: number,
): ControllerRevision {
  const decision = decideUpdateRevision(set, revisions, collisionCount);
  return decision.type === 'create' ? decision.candidate : decision.revision;
}

const unnamedRevision = (set: AnySet): ControllerRevision => ({
  apiVersion: 'apps/v1',
  kind: 'ControllerRevision',
  metadata: {},
  data: revisionData(set),
  revision: 0,
});
