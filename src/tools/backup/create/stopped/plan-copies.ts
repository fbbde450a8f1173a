// In which order a backup without snapshots copies members, and what it cannot promise. Pure.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { controllerOf, keyOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { type Warning } from '../../../../core/base/pure/warning.ts';
import type { ClaimUser } from '../../objects/claim-users.ts';

export type SetMember = ClaimUser & { readonly set: AnySet };

/** A set, or all sets of an operator's object: some operators create a set for each member. */
export interface BackedUpApplication {
  readonly title: string;
  readonly sets: readonly AnySet[];
  readonly members: readonly SetMember[];
}

export function groupByApplication(users: readonly ClaimUser[]): BackedUpApplication[] {
  const members = users.filter((user): user is SetMember => user.set !== undefined);
  return [...new Set(members.map(titleOf))].map((title) => {
    const own = members.filter((member) => titleOf(member) === title);
    return { title, sets: [...new Set(own.map(({ set }) => set))], members: own };
  });
}

const titleOf = ({ set }: SetMember) => applicationTitleOf(set);

export function applicationTitleOf(set: AnySet): string {
  const owner = controllerOf(set);
  return owner ? `${owner.kind} ${namespaceOf(set)}/${owner.name}` : `${set.kind} ${keyOf(set)}`;
}

/**
 * Returns all PVCs of the applications that use any PVC in `some`, because an application's PVCs
 * have to be copied together.
 */
export function claimsOfSameApplications(
  some: readonly PersistentVolumeClaim[],
  users: readonly ClaimUser[],
): PersistentVolumeClaim[] {
  const groups = [
    ...groupByApplication(users).map(({ members }) => members.flatMap(({ claims }) => claims)),
    ...users.filter(({ set }) => !set).map(({ claims }) => claims),
  ];
  return groups.filter((claims) => claims.some((claim) => some.includes(claim))).flat();
}

/**
 * Orders the members with the leaders last, and otherwise by descending ordinal, because an
 * unrecognized leader most often has the lowest ordinal.
 */
export function inCopyOrder(
  members: readonly SetMember[],
  leaders: readonly string[],
): SetMember[] {
  const rankOf = ({ member }: SetMember) => Number(leaders.includes(member.name));
  return members.toReversed().toSorted((one, other) => rankOf(one) - rankOf(other));
}

export function warningsOf(
  { title, members }: BackedUpApplication,
  leaders: readonly string[],
): Warning[] {
  if (members.length < 2) return [];
  const warnings: Warning[] = [
    [
      `warning: the volumes of ${title} are not from one moment: its members are copied one after the other`,
    ],
  ];
  const running = members.flatMap(({ member }) => (member.pod ? member : []));
  if (running.length < 2) return warnings;
  if (leaders.length === 0) {
    warnings.push([
      `warning: no leader of ${title} was recognized. If it has one and that is not stopped last, the members may disagree after a restore`,
      'give the leader a label such as role=primary, or use snapshots',
    ]);
  }
  for (const { name, pod } of running.filter((member) => leaders.includes(member.name))) {
    if (
      !pod?.spec?.containers.some(
        ({ lifecycle }) => lifecycle?.preStop?.exec ?? lifecycle?.preStop?.httpGet,
      )
    )
      continue;
    warnings.push([
      `warning: the leader ${name} has a preStop hook. If that makes it follow another member before it stops, the members may disagree after a restore`,
      'use snapshots in that case',
    ]);
  }
  return warnings;
}
