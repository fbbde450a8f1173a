// Finds what the cluster holds after the user has applied a set, with the steps that this needs.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { changedFields, type FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import type { Stall } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { effectOnSet, type EffectOnSet } from '../../../owners/plan/recreation.ts';
import type { ClusterFacts } from '../facts.ts';
import type { Step } from '../reason.ts';
import { withAssumedObjects } from './assumed-objects.ts';
import { advanceRevisionStep, immutableChanges, workaroundFor } from './workarounds.ts';

export interface SetChange {
  /** The existing set, if any, with the spec that its members have. */
  readonly live: AnySet | undefined;
  /** The set after the apply, with all defaults. */
  readonly wanted: AnySet;
  /** Why the controller would not go by the new spec. */
  readonly stall?: Stall | undefined;
  /** The steps that the user is given for a Helm upgrade, in place of those for an apply. */
  readonly given?: readonly Step[] | undefined;
  /** A long rollout gets only the cautious answer about its PVCs, and some of its steps. */
  readonly isQuick?: boolean;
}

export function storedChange({ live, wanted, given }: SetChange, read: ClusterFacts) {
  const before = withAssumedObjects(live ?? bornAgain(wanted), read);
  const fields = live
    ? changedFields(live, wanted).filter((change) => !isDefaultStart(change))
    : [];
  const immutable = wanted.kind === 'OrdinalSet' ? [] : immutableChanges(fields);
  const steps =
    live && immutable.length > 0 && !given ? workaroundFor({ live, wanted }, before) : [];
  const commands = (given ?? steps).flatMap((step) => step.commands);
  const effect = effectOnSet(commands, live ?? wanted);
  const isCreated =
    live === undefined || effect.deletesSet || (immutable.length > 0 && !effect.expandsSet);
  const members = memberPodsOf(live ?? bornAgain(wanted), before.pods);
  const catchUp = isCreated ? undefined : advanceRevisionStep(live, wanted, members);
  return {
    fields,
    immutable: immutable.map(({ field }) => field),
    steps: [...(catchUp ? [catchUp] : []), ...steps],
    stored: isCreated ? bornAgain(wanted) : withGeneration(wanted, catchUp ? caughtUp(live) : live),
    facts: live && isCreated ? afterDeletion(live, before, effect) : before,
    /** The present pods, also those that the steps delete together with their set. */
    members,
    stopsPods: effect.stopsPods,
  };
}

/** Whether the steps for a rejected change keep the set, with what other writers have added. */
export function isOnlyExpanded(
  { live, wanted, given }: SetChange & { readonly live: AnySet },
  facts: ClusterFacts,
): boolean {
  const steps = given ?? workaroundFor({ live, wanted }, withAssumedObjects(live, facts));
  const commands = steps.flatMap((step) => step.commands);
  const { expandsSet, deletesSet } = effectOnSet(commands, live);
  return expandsSet && !deletesSet;
}

/** `ordinals.start` gets its default only when `ordinals` has another field. */
const isDefaultStart = ({ field, from = 0, to = 0 }: FieldChange) =>
  field === 'spec.ordinals.start' && from === to;

/** Increments the generation, so that the planner treats the spec as changed. */
function withGeneration(wanted: AnySet, live: AnySet): AnySet {
  const generation = (live.metadata.generation ?? 0) + 1;
  const { uid } = live.metadata;
  const metadata = { ...wanted.metadata, generation, ...(uid === undefined ? {} : { uid }) };
  return {
    ...wanted,
    metadata,
    ...(live.status && { status: live.status }),
  };
}

function caughtUp(set: AnySet): AnySet {
  const { status } = set;
  return status ? { ...set, status: { ...status, currentRevision: status.updateRevision } } : set;
}

function bornAgain({ status: _status, ...set }: AnySet): AnySet {
  return { ...set, metadata: { ...set.metadata, uid: 'new', generation: 1 } };
}

/** The facts after the set was deleted, either with `--cascade=orphan` or with its pods. */
function afterDeletion(
  live: AnySet,
  facts: ClusterFacts,
  { stopsPods, labels }: EffectOnSet,
): ClusterFacts {
  const isOwned = (object: { metadata: AnySet['metadata'] }) =>
    object.metadata.ownerReferences?.some(({ uid }) => uid === live.metadata.uid) === true;
  const orphaned = <T extends { metadata: AnySet['metadata'] }>(object: T): T =>
    isOwned(object) ? { ...object, metadata: { ...object.metadata, ownerReferences: [] } } : object;
  const relabelled = (pod: Pod): Pod => {
    const metadata = { ...pod.metadata, labels: { ...pod.metadata.labels, ...labels } };
    return isOwned(pod) ? orphaned({ ...pod, metadata }) : pod;
  };
  return {
    ...facts,
    pods: stopsPods ? facts.pods.filter((pod) => !isOwned(pod)) : facts.pods.map(relabelled),
    allPods: stopsPods ? facts.allPods?.filter((pod) => !isOwned(pod)) : facts.allPods,
    revisions: facts.revisions?.map(orphaned),
  };
}
