// The two ends between which the volumes of a member are copied.
import { nameOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../core/api/ordinal/members.ts';
import {
  claimNamesOf,
  isOfflineMember,
  type MoveRecord,
} from '../../core/api/ordinal/move-record.ts';
import { memberOf } from '../../core/volume-copy/plan/member.ts';
import { blueprintOf, groupCopiesOf } from './plan/group/copies.ts';
import { namesakeOf } from './plan/group/workloads.ts';
import type { GroupView, SideView } from './plan/view.ts';
import type { CopyRequest } from './pod-operations.ts';
import type { MoveCluster } from './site.ts';

export interface CopyRoute {
  readonly from: SideView & { readonly site: MoveCluster };
  readonly to: {
    readonly site: MoveCluster;
    readonly set: AnySet;
    readonly group?: Pick<GroupView, 'workloads'>;
  };
  readonly record: Pick<MoveRecord, 'own' | 'shared'>;
}

/** One for each member of a set. A group has one for each workload, and for each unused PVC. */
export function copyRequestsOf(route: CopyRoute, ordinals: readonly number[]): CopyRequest[] {
  const { from, to } = route;
  const { group } = from;
  const ofMembers = ordinals.map((ordinal) => copyRequestOf(route, ordinal));
  if (!group || !ofMembers[0]) return ofMembers;
  return groupCopiesOf(group, ofMembers[0].claims).map(({ workload, member, claims }) => {
    const next = workload && (namesakeOf(workload, to.group?.workloads ?? []) ?? workload);
    const isActive = workload !== undefined;
    return {
      claims,
      from: { site: from.site, member, isActive },
      to: { site: to.site, member: next ? blueprintOf(next) : member, isActive },
    };
  });
}

export function copyRequestOf({ from, to, record }: CopyRoute, ordinal: number): CopyRequest {
  const names = claimNamesOf(from.set, ordinal, record);
  const pod = from.pods.find((candidate) => nameOf(candidate) === podNameOf(from.set, ordinal));
  const isActive = !isOfflineMember(record, ordinal);
  return {
    claims: from.claims.filter(
      (claim) => names.includes(nameOf(claim)) && claim.status?.phase !== 'Pending',
    ),
    from: { site: from.site, member: memberOf(from.set, ordinal, pod), isActive },
    to: { site: to.site, member: memberOf(to.set, ordinal), isActive },
  };
}
