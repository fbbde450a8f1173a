// A stalled set is the one that the planner gets in place of a set with a bad edit (OS-109). It
// has the last accepted spec and is paused, so it repairs and scales. It updates only a member
// whose own template can no longer start, and gives it the accepted one.
import { setCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import {
  isAccepted,
  withoutTemplate,
  type AcceptedSpecRecord,
  type Stall,
} from '../../../../core/api/ordinal/accepted-spec.ts';
import {
  isDividedSet,
  type AnySet,
  type AnySetCondition,
  type AnySetSpec,
} from '../../../../core/api/ordinal/any-set.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import type { Plan, Snapshot } from '../snapshot.ts';
import { templatesWithClaims } from './existing-claims.ts';
import type { AcceptedSpec, SpecAcceptanceContext } from './last-accepted.ts';
import { laterScaling } from './later-scaling.ts';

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

export const isPausedByUser = (set: AnySet) => set.spec?.paused === true && !isPausedByStall(set);

/** True for a stalled set in which it is uncertain whether the user wants a member removed. */
export const holdsRemovals = (set: AnySet) => stallOf(set)?.record.lastEdit?.holdsRemovals === true;

/** Undefined if the accepted spec cannot run either, as when the controller has lost its guard. */
export function stalledSet(
  edited: AnySet,
  { set, record }: AcceptedSpec,
  { stall, faultsOf }: { stall: Stall } & Pick<SpecAcceptanceContext, 'faultsOf'>,
): AnySet | undefined {
  const { spec: present } = edited;
  if (!set.spec || !present) return undefined;
  const retention = saferRetention(present, set.spec);
  // A stalled set can be stopped and started, unless it is divided (OS-212).
  const stopped = isDividedSet(set) ? undefined : present.stopped;
  const retained = { ...set.spec, stopped, persistentVolumeClaimRetentionPolicy: retention };
  const fenced = { ...retained, ...fencesOf(present, set.spec) };
  const scaling = laterScaling(edited, { spec: set.spec, record }, faultsOf(edited));
  const spec = [{ ...fenced, ...scaling.fields }, fenced, retained].find(
    (candidate) => faultsOf({ ...set, spec: candidate }).length === 0,
  );
  if (!spec) return undefined;
  const stalled: StalledSpec = {
    ...spec,
    paused: true,
    persistentVolumeClaimRetentionPolicy: { ...retention, whenScaled: 'Retain' },
    [STALL]: { ...stall, record: { ...record, ...scaling.seen, spec: withoutTemplate(spec) } },
  };
  return { ...set, spec: stalled };
}

/** `Retain` in either spec wins. */
function saferRetention(...specs: AnySetSpec[]) {
  const policy = (when: 'whenDeleted' | 'whenScaled') =>
    specs.every((spec) => spec.persistentVolumeClaimRetentionPolicy?.[when] === 'Delete')
      ? 'Delete'
      : 'Retain';
  return { whenDeleted: policy('whenDeleted'), whenScaled: policy('whenScaled') };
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

/** Adds the record of the accepted spec to the plan's status, and the stall if there is one. */
export function withAcceptance(snapshot: Snapshot, plan: Plan): Plan {
  const { set, revisions, nowMs } = snapshot;
  if (set.kind !== 'OrdinalSet') return plan;
  const status = { ...plan.status, claimTemplatesWithPVCs: templatesWithClaims(snapshot) };
  const stall = stallOf(set);
  if (!stall) {
    // OS-209: a stop keeps the record, so that the edits since are judged after the start.
    if (status.accepted) return { ...plan, status };
    const { generation, spec } = (isAccepted(set) && set.status?.accepted) || {
      generation: set.metadata.generation ?? 0,
      spec: withoutTemplate(set.spec),
    };
    const revision = revisions.failed ?? nameOf(revisions.update);
    return { ...plan, status: { ...status, accepted: { generation, spec, revision } } };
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
      ...status,
      accepted,
      conditions: [...conditions],
      ...(clusters && { cluster, clusters }),
    },
  };
}
