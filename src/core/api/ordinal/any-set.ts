// The types of OrdinalSets (apps.ordinal.dev). They have all fields of a StatefulSet and only
// optional additions, so that one controller handles both kinds.
import { defineBuiltinResource } from '../define-resource.ts';
import type {
  RollingUpdateStatefulSetStrategy,
  StatefulSet,
  StatefulSetCondition,
  StatefulSetOrdinals,
  StatefulSetSpec,
  StatefulSetStatus,
} from '../generated/types.ts';
import { groupKindOf } from '../meta/group-kind.ts';
import type { KubernetesObject } from '../meta/object.ts';
import type {
  ordinalSetOrdinalsFields,
  ordinalSetRollingUpdateFields,
  ordinalSetSpecFields,
  ordinalSetStatusFields,
  ValuesOf,
} from './ordinalset-fields.ts';

/** Ordinals as users write them: `3`, `"3"`, `"3-5"`. */
export type OrdinalRange = number | string;

type OwnSpec = ValuesOf<typeof ordinalSetSpecFields>;
type OwnStatus = ValuesOf<typeof ordinalSetStatusFields>;

export interface AnySetOrdinals
  extends StatefulSetOrdinals, ValuesOf<typeof ordinalSetOrdinalsFields> {}

export interface AnyRollingUpdate
  extends RollingUpdateStatefulSetStrategy, ValuesOf<typeof ordinalSetRollingUpdateFields> {}

export interface AnySetSpec extends Omit<StatefulSetSpec, 'ordinals' | 'updateStrategy'>, OwnSpec {
  ordinals?: AnySetOrdinals | undefined;
  updateStrategy?:
    | { type?: string | undefined; rollingUpdate?: AnyRollingUpdate | undefined }
    | undefined;
}

export interface AnySetCondition extends StatefulSetCondition {
  /** When the update last made progress. */
  lastUpdateTime?: string | undefined;
}

export interface AnySetStatus extends Omit<StatefulSetStatus, 'conditions'>, OwnStatus {
  conditions?: AnySetCondition[] | undefined;
}

export type AnySetOverride = NonNullable<OwnSpec['overrides']>[number];
/** A command that the controller runs in a member. */
export type SetHook = NonNullable<NonNullable<OwnSpec['hooks']>['join']>;
export type SetCluster = NonNullable<OwnSpec['clusters']>[number];
export type VolumeGrowth = NonNullable<OwnSpec['volumeGrowth']>;
/**
 * The layout of a multi-cluster set: which cluster makes the decisions, and in which clusters its
 * members may run.
 */
export type ClusterAssignment = NonNullable<OwnStatus['division']>;
export type ClusterShare = ClusterAssignment['clusters'][number];
/** The reported state of one cluster of a set. */
export type ClusterReport = NonNullable<OwnStatus['clusters']>[number];

/** A StatefulSet or an OrdinalSet, as `kind` says. */
export interface AnySet extends Omit<StatefulSet, 'spec' | 'status'> {
  spec?: AnySetSpec | undefined;
  status?: AnySetStatus | undefined;
}

/**
 * True for a multi-cluster set, also while its members return after `spec.clusters` was removed.
 */
export const isDividedSet = ({ spec, status }: AnySet): boolean =>
  spec?.clusters !== undefined || status?.division !== undefined;

/** OS-208. A set that runs in several clusters ignores the field, which is invalid there. */
export const isStopped = ({ spec, status }: AnySet): boolean =>
  spec?.stopped === true && status?.division === undefined;

/** True from a stop until the earlier members are back. Changes wait during that time (OS-209). */
export const isStoppedOrStarting = (set: AnySet): boolean =>
  isStopped(set) || set.status?.stop !== undefined;

export const ORDINAL_GROUP = 'apps.ordinal.dev';

/**
 * The annotation on a leader's pod that records when it handed over its leadership so that it can
 * be evicted (OS-329).
 */
export const HANDED_OVER_ANNOTATION = `${ORDINAL_GROUP}/handed-over`;

/**
 * The annotation on a restored set that keeps its members in other clusters from starting until
 * their PVCs exist.
 */
export const AWAITS_RESTORE = `${ORDINAL_GROUP}/awaits-restore`;

/** On a copy of a divided set: its generation and its fences after the last write of the home. */
export const LAST_COPIED = `${ORDINAL_GROUP}/last-copied`;

export const ordinalSets = defineBuiltinResource<AnySet>(
  `${ORDINAL_GROUP}/v1alpha1`,
  ['ordinalsets', 'OrdinalSet'],
  { shortNames: ['oset'], categories: ['all'], subresources: ['status', 'scale'] },
);

export function isSet(object: KubernetesObject): object is AnySet {
  return ['apps/StatefulSet', `${ORDINAL_GROUP}/OrdinalSet`].includes(groupKindOf(object));
}

/** The same default as for a Deployment. */
const DEADLINE_SECONDS = 600;

export const progressDeadlineSeconds = ({ spec }: AnySet) =>
  spec?.progressDeadlineSeconds ?? DEADLINE_SECONDS;

/** True with the policy OrderedReady, under which each pod waits for the previous one. */
export const isOrdered = ({ spec }: AnySet) => spec?.podManagementPolicy !== 'Parallel';
