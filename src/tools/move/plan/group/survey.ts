// What is known of a group in both clusters before its move.
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import type { WorkloadGroup } from '../../../../core/api/ordinal/move-group.ts';
import type { ConfigComparison } from '../concerns.ts';
import type { PreMoveState } from '../pre-move-state.ts';
import type { SideView, Workload } from '../view.ts';
import type { Content } from './content.ts';
import type { ClaimEnds } from './target-claims.ts';
import { claimsOfPodsOf } from './workloads.ts';

/** A workload or a bare pod outside the group that uses one of its PVCs. */
export interface OtherUser {
  readonly object: KubernetesObject;
  readonly claims: readonly string[];
}

export interface GroupSurvey extends ConfigComparison {
  readonly group: WorkloadGroup;
  readonly content: Content;
  readonly source: SideView;
  readonly claims: readonly ClaimEnds[];
  /** The names of the PVCs that are copied. */
  readonly shared: readonly string[];
  readonly users: readonly OtherUser[];
  readonly target: ConfigComparison['target'] & {
    readonly carrier: AnySet | undefined;
    /** The namesakes of the group's workloads. */
    readonly workloads: readonly Workload[];
    readonly pods: readonly Pod[];
    readonly users: readonly OtherUser[];
    readonly classes: readonly string[] | undefined;
    readonly configs: PreMoveState['target']['configs'];
  };
}

/** The PVCs that keep the group from moving after its sets, without downtime. */
export const claimsInUse = ({ claims, workloads, claimsOfSets }: Content) => [
  ...new Set([
    ...claims.map(({ metadata }) => metadata.name!),
    ...workloads.flatMap(claimsOfPodsOf).filter((claim) => claimsOfSets.has(claim)),
  ]),
];
