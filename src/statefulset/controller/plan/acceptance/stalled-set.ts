// A stalled set is the one that the planner gets in place of a set with a bad edit (OS-109). It
// has the last accepted spec and is paused, so it repairs its members and changes none.
import { setCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import {
  isAccepted,
  withoutTemplate,
  type AcceptedSpecRecord,
  type Stall,
} from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet, AnySetCondition, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import type { Plan, Snapshot } from '../snapshot.ts';
import type { AcceptedSpec, SpecAcceptanceContext } from './last-accepted.ts';

/** A symbol, so that the mark survives copies of the spec but is never sent to the API server. */
const STALL = Symbol('stall');

type StalledSpec = AnySetSpec & {
  readonly [STALL]?: Stall & { readonly record: AcceptedSpecRecord };
};

export const stallOf = ({ spec }: AnySet) => (spec as StalledSpec | undefined)?.[STALL];

/** For cache keys. The generation is not enough, because a stall can end without an edit. */
export const specVersionOf = (set: AnySet) =>
  `${set.metadata.generation}${stallOf(set) ? ' stalled' : ''}`;

/** True for a set that only its stall has paused. */
export const isPausedByStall = (set: AnySet) =>
  stallOf(set) !== undefined && !(stallOf(set)?.record.spec as AnySetSpec | undefined)?.paused;

/** Undefined if the accepted spec cannot run either, as when the controller has lost its guard. */
export function stalledSet(
  { spec: present }: AnySet,
  { set, record }: AcceptedSpec,
  { stall, faultsOf }: { stall: Stall } & Pick<SpecAcceptanceContext, 'faultsOf'>,
): AnySet | undefined {
  if (!set.spec || !present) return undefined;
  const fenced = { ...set.spec, ...fencesOf(present, set.spec) };
  // The replicas that came with the bad edit are a part of it. A later scale-up is not.
  const { refusedReplicas = present.replicas } = record;
  const isScaled = present.replicas !== refusedReplicas;
  const larger = { ...fenced, ...addedMembers(present, fenced, isScaled) };
  const spec = [larger, fenced, set.spec].find(
    (one) => faultsOf({ ...set, spec: one }).length === 0,
  );
  if (!spec) return undefined;
  const next = { ...record, spec: withoutTemplate(spec), refusedReplicas };
  const stalled: StalledSpec = { ...spec, paused: true, [STALL]: { ...stall, record: next } };
  return { ...set, spec: stalled };
}

/** Fences must be obeyed whatever else is wrong with the spec. */
function fencesOf(present: AnySetSpec, { clusters }: AnySetSpec): Partial<AnySetSpec> {
  if (!clusters) return {};
  return {
    clusters: clusters.map(({ fenced, ...cluster }) => {
      const entry = present.clusters?.find(({ context }) => context === cluster.context);
      const wanted = entry ? entry.fenced : fenced;
      return wanted === undefined ? cluster : { ...cluster, fenced: wanted };
    }),
  };
}

/** Members may be added or brought back online, because that takes nothing away. */
function addedMembers(present: AnySetSpec, accepted: AnySetSpec, isScaled: boolean) {
  const { offline: wanted = [] } = present.ordinals ?? {};
  const isOnline = wanted.length === 0 && accepted.ordinals?.offline !== undefined;
  return {
    replicas: Math.max(accepted.replicas ?? 1, isScaled ? (present.replicas ?? 1) : 0),
    ...(isOnline && { ordinals: { ...accepted.ordinals, offline: undefined } }),
  };
}

/** Adds the record of the accepted spec to the plan's status, and the stall if there is one. */
export function withAcceptance({ set, revisions, nowMs }: Snapshot, plan: Plan): Plan {
  if (set.kind !== 'OrdinalSet') return plan;
  const stall = stallOf(set);
  if (!stall) {
    const accepted = (isAccepted(set) && set.status?.accepted) || {
      generation: set.metadata.generation ?? 0,
      spec: withoutTemplate(set.spec),
    };
    const revision = revisions.failed ?? nameOf(revisions.update);
    return { ...plan, status: { ...plan.status, accepted: { ...accepted, revision } } };
  }
  const { record: accepted, reason, message } = stall;
  const progressing = { type: 'Progressing', status: 'False', reason, message };
  const conditions = setCondition<AnySetCondition>(
    set.status?.conditions,
    progressing,
    formatTime(nowMs),
  );
  // A set that is refused on its way into several clusters keeps the report on them.
  const { cluster, clusters } = set.status ?? {};
  return {
    ...plan,
    status: {
      ...plan.status,
      accepted,
      conditions: [...conditions],
      ...(clusters && { cluster, clusters }),
    },
  };
}
