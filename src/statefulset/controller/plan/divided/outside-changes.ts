// Notices that a user has changed a copy instead of the set in its home cluster (OS-713). The home
// may revert the change before the copy's own controller has seen it, so both go by annotations.
import { findCondition, setCondition } from '../../../../core/api/meta/conditions.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { pendingCondition } from '../../../../core/api/meta/kstatus.ts';
import {
  type AnySet,
  type AnySetCondition,
  type AnySetStatus,
  AWAITS_RESTORE,
  type ClusterAssignment,
  ORDINAL_GROUP,
  LAST_COPIED,
} from '../../../../core/api/ordinal/any-set.ts';
import {
  CHANGE_DISCARDED,
  CHANGED_OUTSIDE_HOME,
} from '../../../../core/api/ordinal/condition-names.ts';
import {
  annotatedFences,
  FENCED_CLUSTERS_ANNOTATION,
  isMarkedFenced,
} from '../../../../core/api/ordinal/fence-marks.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import type { ClusterObservation } from './observation.ts';

/** The UID and the generation of the set that the copy was last made from. */
const HOME_VERSION = `${ORDINAL_GROUP}/home-version`;
const identityOf = ({ metadata }: AnySet) => `${metadata.uid},${metadata.generation}`;
const versionOf = (generation: number | undefined, set: AnySet) =>
  [generation ?? 1, ...annotatedFences(set)].join();

/**
 * The spec for the set's copies. It always has `clusters`, because otherwise a copy that has no
 * status yet would run all members.
 */
export function specOfCopies({ spec }: AnySet, { home }: ClusterAssignment): AnySet['spec'] {
  const clusters = spec?.clusters ?? [{ context: home, ordinals: '0-999999999' }];
  return spec && { ...spec, clusters };
}

/** A copy of an earlier release has no record, and one that a user has created has no division. */
function isEdited(copy: AnySet): boolean {
  const { annotations = {}, generation } = copy.metadata;
  const last = annotations[LAST_COPIED];
  const isNew = !copy.status?.division;
  if (isNew && annotations[AWAITS_RESTORE] !== undefined) return false;
  return last === undefined ? isNew : last !== versionOf(generation, copy);
}

const agree = (copy: AnySet, source: AnySet) =>
  jsonEqual(copy.spec, source.spec) && jsonEqual(annotatedFences(copy), annotatedFences(source));

/** The copy with the spec and the fences of `source`. A new copy has no generation yet. */
export function updatedCopy(copy: AnySet, source: AnySet, hasChange = isEdited(copy)): AnySet {
  const {
    [FENCED_CLUSTERS_ANNOTATION]: _fenced,
    [CHANGE_DISCARDED]: mark,
    ...others
  } = copy.metadata.annotations ?? {};
  const { generation = 0 } = copy.metadata;
  const isDiscarded = agree(copy, source) ? mark !== undefined : hasChange && generation > 0;
  const fenced = annotatedFences(source).join();
  const annotations = {
    ...others,
    [LAST_COPIED]: versionOf(generation + (jsonEqual(copy.spec, source.spec) ? 0 : 1), source),
    [HOME_VERSION]: identityOf(source),
    ...(fenced && { [FENCED_CLUSTERS_ANNOTATION]: fenced }),
    ...(isDiscarded && { [CHANGE_DISCARDED]: 'true' }),
  };
  return { ...copy, metadata: { ...copy.metadata, annotations }, spec: source.spec };
}

/** A set that has learned of a new home. A former home may have changes that never reached that. */
export function demotedCopy(own: AnySet, source: AnySet): AnySet {
  const { division, cluster } = own.status ?? {};
  if (!division || division.home !== cluster) return updatedCopy(own, source);
  const received = source.metadata.annotations?.[HOME_VERSION];
  return updatedCopy(own, source, received !== undefined && received !== identityOf(own));
}

/** Replaces the progress in the status of a copy whose change has no effect. */
export function withOutsideChange(
  status: AnySetStatus,
  { self, seen, nowMs }: ClusterObservation,
  division: ClusterAssignment,
): AnySetStatus {
  const { home } = division;
  const copy = seen.get(self)?.set;
  const source = seen.get(home)?.set;
  // Fencing the home is the one change that belongs in a copy.
  const isPending =
    copy &&
    isEdited(copy) &&
    !isMarkedFenced(copy, home) &&
    !(source && agree(copy, { ...source, spec: specOfCopies(source, division) }));
  if (!copy || (!isPending && copy.metadata.annotations?.[CHANGE_DISCARDED] === undefined)) {
    const conditions = status.conditions?.map((condition) =>
      condition.reason === CHANGED_OUTSIDE_HOME && condition.type === 'Progressing'
        ? pendingCondition('Progressing', 'Unknown')
        : condition,
    );
    return { ...status, conditions };
  }
  const message = `the set was changed in ${self}, which only has a copy, so the change is discarded; make it in the home cluster ${home}`;
  const before = findCondition(copy.status?.conditions, 'Progressing');
  const refusal = { type: 'Progressing', status: 'False', reason: CHANGED_OUTSIDE_HOME, message };
  const progress = setCondition<AnySetCondition>(before && [before], refusal, formatTime(nowMs));
  const others = (status.conditions ?? []).filter(({ type }) => type !== 'Progressing');
  return {
    ...status,
    observedGeneration: copy.metadata.generation,
    conditions: [...progress, ...others],
  };
}
