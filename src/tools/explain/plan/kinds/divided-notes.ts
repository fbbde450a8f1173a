// The notes of `plan` and `why` about a multi-cluster set.
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { type KubernetesObject, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  clusterByOrdinal,
  contextsOf,
  isFenced,
} from '../../../../core/api/ordinal/cluster-assignment.ts';
import { MEMBER_NAMES_MISSING_CONDITION } from '../../../../core/api/ordinal/condition-names.ts';
import {
  annotatedFences,
  destinationOf,
  discardingHomeOf,
  FENCED_CLUSTERS_ANNOTATION,
  isMarkedFenced,
  liftsFence,
} from '../../../../core/api/ordinal/fence-marks.ts';
import { claimNames, ordinalsOf, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { parseOrdinals, rangeContaining } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { findLeaderElectionRole } from '../../../../core/workload/plan/api-election.ts';
import { objectArguments } from '../command.ts';
import { truncatedListText, type Note } from '../reason.ts';

/**
 * The notes that `ordinal plan` prints for a multi-cluster set. It cannot forecast such a set,
 * because it cannot see the pods of other clusters.
 */
export function notesOnDividedSet(live: AnySet | undefined, wanted: AnySet): Note[] {
  const { division, cluster } = live?.status ?? {};
  const notes = ['The set spans several clusters, so its steps and times cannot be forecast.'];
  if (!live) return notes;
  if (division && division.home !== cluster) {
    if (!isMarkedFenced(wanted, division.home)) return warningsOnCopy(live, wanted);
    return [
      ...notes,
      `This cluster takes over from ${division.home}, where no member may be running.`,
    ];
  }
  if (!division) {
    return [
      ...notes,
      'Members whose ordinals are assigned to other clusters start there without their data.',
    ];
  }
  const clusters = division.clusters.map(({ fencedBy, ...share }) =>
    liftsFence(wanted, { ...share, fencedBy }) ? share : { ...share, fencedBy },
  );
  const targetOf = (ordinal: number) => destinationOf(wanted, { ...division, clusters }, ordinal);
  const moves = new Map<string, string[]>();
  for (const ordinal of ordinalsOf(wanted)) {
    const from = clusterByOrdinal(division).get(ordinal);
    const to = targetOf(ordinal);
    if (from === undefined || from === to) continue;
    const way = `from ${from} to ${to}`;
    moves.set(way, [...(moves.get(way) ?? []), podNameOf(wanted, ordinal)]);
  }
  const told = [...moves].map(
    ([way, names]) =>
      `${truncatedListText(names)}: ${way}, without the data; the old PVCs are retained.`,
  );
  return [...notes, ...told, ...notesOnOldVolumes({ ...wanted, status: live.status }, targetOf)];
}

/** OS-713. Only the spec and the fences of a copy follow its home. */
export function warningsOnCopy(live: AnySet | undefined, wanted: AnySet): Concern[] {
  const home = live && discardingHomeOf({ ...wanted, status: live.status });
  if (!home) return [];
  const followed = (set: AnySet) => [set.spec, annotatedFences(set)];
  return jsonEqual(followed(live), followed(wanted))
    ? []
    : [
        asWarning(
          'change-of-copy',
          `this is a copy, so the home cluster ${home} will revert the change; make it there`,
        ),
      ];
}

export function notesOnElection(set: AnySet, roles: readonly KubernetesObject[] = []): string[] {
  const role = (set.spec?.clusters?.length ?? 0) > 1 && findLeaderElectionRole(set, roles);
  if (!role) return [];
  return [
    `Warning: the members may elect their leader through the Kubernetes API (Role ${nameOf(role)}). Each cluster would then get its own leader, so keep such a set in one cluster.`,
  ];
}

/** Names the members that would find earlier PVCs in the cluster that `targetOf` gives. */
function notesOnOldVolumes(
  set: AnySet,
  targetOf: (ordinal: number) => string | undefined,
  when = '',
): string[] {
  return (set.status?.clusters ?? []).flatMap(({ context, oldVolumes }) => {
    const ordinals = ordinalsOf(set).filter(
      (ordinal) =>
        targetOf(ordinal) === context && rangeContaining(parseOrdinals(oldVolumes), ordinal),
    );
    const claims = ordinals.flatMap((ordinal) => claimNames(set, ordinal));
    if (claims.length === 0) return [];
    const pods = truncatedListText(ordinals.map((ordinal) => podNameOf(set, ordinal)));
    const words = ['delete', 'pvc', ...claims, '-n', namespaceOf(set), '--context', context];
    return `${when}${pods} would return to earlier PVCs in ${context}, whose data is older than the present data. To start with empty volumes instead, first run ${quotedCommand('kubectl', ...words)}`;
  });
}

/** What setting or lifting a fence would do, and what keeps members from finding each other. */
export function notesOnClusters(set: AnySet): string[] {
  const { division, cluster, clusters = [], conditions } = set.status ?? {};
  if (!division) return [];
  const askedOf = (ordinal: number) =>
    set.spec?.clusters?.find(({ ordinals }) => rangeContaining(parseOrdinals(ordinals), ordinal))
      ?.context;
  const returnOf = (ordinal: number) =>
    isFenced(division, askedOf(ordinal) ?? '') ? askedOf(ordinal) : undefined;
  const lost = clusters.filter(({ state }) => state === 'Lost').map(({ context }) => context);
  const home = lost.includes(division.home) ? cluster : division.home;
  const failoverOf = (ordinal: number) =>
    lost.includes(clusterByOrdinal(division).get(ordinal) ?? '') ? home : undefined;
  const annotated = annotatedFences(set);
  const unknown = annotated.filter((name) => !contextsOf(set, division).includes(name));
  const back = clusters.filter(
    ({ context, state, message }) =>
      state === 'Fenced' && message !== undefined && annotated.includes(context),
  );
  return [
    ...unknown.map(
      (name) =>
        `The annotation ${FENCED_CLUSTERS_ANNOTATION} names ${name}, which is not a cluster of this set.`,
    ),
    ...notesOnOldVolumes(set, failoverOf, 'After a fence, '),
    ...notesOnOldVolumes(set, returnOf, 'When the fence is lifted, '),
    ...back.map(({ context }) => {
      const others = annotated.filter((name) => name !== context).join();
      const change = others
        ? ['--overwrite', `${FENCED_CLUSTERS_ANNOTATION}=${others}`]
        : [`${FENCED_CLUSTERS_ANNOTATION}-`];
      const words = ['annotate', ...objectArguments(set), '--context', division.home, ...change];
      return `${context} is reachable again. To lift its fence, run ${quotedCommand('kubectl', ...words)}`;
    }),
    ...[findCondition(conditions, MEMBER_NAMES_MISSING_CONDITION)?.message ?? []].flat(),
  ];
}
