// Reports a set's clusters in its status (OS-711), as the local cluster sees them.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition, setCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import {
  type AnySetCondition,
  type AnySetStatus,
  type ClusterReport,
  isDividedSet,
} from '../../../../core/api/ordinal/any-set.ts';
import {
  clusterByOrdinal,
  clusterShareOf,
  clusterSpecOf,
  contextsOf,
} from '../../../../core/api/ordinal/cluster-assignment.ts';
import { LINK_MISSING } from '../../../../core/api/ordinal/condition-names.ts';
import { isMarkedFenced } from '../../../../core/api/ordinal/fence-marks.ts';
import { claimNames } from '../../../../core/api/ordinal/members.ts';
import {
  formatOrdinals,
  parseOrdinals,
  rangeContaining,
} from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { awaitedMembersInCluster } from './awaited-members.ts';
import { membersIn, type ClusterObservation } from './observation.ts';

export const CLUSTERS_READY = 'ClustersReady';

/** The link problems that block an otherwise valid set. */
export function linkFaults({ self, set, seen, silent }: ClusterObservation): string[] {
  if (self === '') return ['spec.clusters: there is no link to any of them: see `ordinal link`'];
  const division = set.status?.division;
  const faults = (set.spec?.clusters ?? []).flatMap(({ context }, at) => {
    const path = `spec.clusters[${at}].context`;
    const other = seen.get(context)?.set;
    if (other && !isDividedSet(other)) {
      return [
        `${path}: ${context} already has another OrdinalSet ` +
          `${nameOf(set)}, without spec.clusters`,
      ];
    }
    const isUnknown =
      silent.get(context)?.cause === 'NotLinked' && !clusterShareOf(division, context);
    if (!isUnknown || isMarkedFenced(set, context) || context === self) return [];
    return [`${path}: there is no link to ${JSON.stringify(context)}: see \`ordinal link\``];
  });
  if (faults.length > 0 || !set.spec?.clusters || clusterSpecOf(set, self)) return faults;
  return [`spec.clusters: this cluster, ${self}, must be one of them; it needs no ordinals`];
}

/** How many members are seen to be ready. */
export function readyMembers(observation: ClusterObservation): number {
  return [...observation.seen.keys()].flatMap((key) => membersIn(observation, key)).filter(isUp)
    .length;
}

/**
 * Adds the state of each cluster and its summary condition to the status. `troubles` has the errors
 * by cluster.
 */
export function withClusterReports(
  status: AnySetStatus,
  observation: ClusterObservation,
  troubles: ReadonlyMap<string, string> = new Map(),
): AnySetStatus {
  const { self, set, nowMs } = observation;
  const clusters = contextsOf(set, status.division).map((context) => {
    const report = reportOf(observation, { context, status, trouble: troubles.get(context) });
    const oldVolumes = oldVolumesIn(observation, status, context);
    return { ...report, ...(oldVolumes && { oldVolumes }) };
  });
  const before = findCondition(set.status?.conditions, CLUSTERS_READY);
  const seenHere = verdictOf(clusters, status, troubles);
  const verdict = (seenHere.status === 'True' && missingLinkOf(observation, clusters)) || seenHere;
  const condition = { type: CLUSTERS_READY, ...verdict };
  const told = setCondition<AnySetCondition>(before && [before], condition, formatTime(nowMs));
  // Put this condition last, because users' scripts wait on the first condition in the list.
  const others = (status.conditions ?? []).filter(({ type }) => type !== CLUSTERS_READY);
  return { ...status, ...(self && { cluster: self }), clusters, conditions: [...others, ...told] };
}

function reportOf(
  observation: ClusterObservation,
  of: { context: string; status: AnySetStatus; trouble: string | undefined },
): ClusterReport {
  const { context, status, trouble } = of;
  if (clusterShareOf(status.division, context)?.fencedBy) {
    const left = membersIn(observation, context).map(nameOf).join(', ');
    const message = left === '' ? 'it is reachable again' : `it still has ${left}`;
    return { context, state: 'Fenced', ...(observation.seen.has(context) && { message }) };
  }
  const silence = observation.silent.get(context);
  if (silence) {
    const { cause, message } = silence;
    return { context, state: cause === 'Lost' ? 'Lost' : 'Refuses', message };
  }
  const members = membersIn(observation, context);
  const ready = members.filter(isUp);
  const updated = ready.filter((pod) => revisionOf(pod) === status.updateRevision);
  const text = (pods: readonly Pod[]) => formatOrdinals(pods.map(ordinalOf));
  const awaited = awaitedMembersInCluster(observation, status.division, context);
  const message =
    trouble ??
    awaited ??
    foreignPodMessage(observation, context) ??
    members.map(startFailureOf).find(Boolean);
  const counts = { ready: text(ready), updated: text(updated) };
  return { context, state: 'Answers', ...counts, ...(message && { message }) };
}

/** The members that have left PVCs in a cluster. It is remembered while that is unreachable. */
function oldVolumesIn(
  { set, seen }: ClusterObservation,
  { division }: AnySetStatus,
  context: string,
) {
  if (!division) return undefined;
  const names = seen
    .get(context)
    ?.claims.filter((claim) => !isTerminating(claim))
    .map(nameOf);
  const last = set.status?.clusters?.find((cluster) => cluster.context === context);
  const before = set.status?.division && clusterByOrdinal(set.status.division);
  const hasVolume = (ordinal: number) =>
    names
      ? claimNames(set, ordinal).some((name) => names.includes(name))
      : before?.get(ordinal) === context ||
        rangeContaining(parseOrdinals(last?.oldVolumes), ordinal);
  const elsewhere = [...clusterByOrdinal(division)].filter(([, holder]) => holder !== context);
  return formatOrdinals(elsewhere.map(([ordinal]) => ordinal).filter(hasVolume));
}

function foreignPodMessage(observation: ClusterObservation, context: string): string | undefined {
  const members = membersIn(observation, context);
  const foreign = observation.seen.get(context)?.pods.find((pod) => !members.includes(pod));
  return (
    foreign && `${nameOf(foreign)} does not belong to this set, which is waiting for its deletion`
  );
}

/** The reason in a pod's status why it does not start. */
function startFailureOf(pod: Pod): string | undefined {
  const { conditions, initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const placed = findCondition(conditions, 'PodScheduled');
  const waiting = [...initContainerStatuses, ...containerStatuses].map(
    (status) => status.state?.waiting,
  );
  const causes = [placed?.reason === 'Unschedulable' ? placed : undefined, ...waiting];
  const cause = causes.find((candidate) => candidate?.message);
  return cause && `${nameOf(pod)}: ${cause.message}`;
}

/** The home sees only its own links, so it goes by what the copies report about each other. */
function missingLinkOf({ self, set, seen }: ClusterObservation, own: readonly ClusterReport[]) {
  if (set.status?.division?.home !== self) return undefined;
  const answers = (name: string) =>
    name !== self && own.some(({ context, state }) => context === name && state === 'Answers');
  const gaps = own
    .filter(({ context }) => answers(context))
    .flatMap(({ context: from }) =>
      (seen.get(from)?.set?.status?.clusters ?? [])
        .filter(({ context, state }) => state === 'Refuses' && answers(context))
        .map(({ context, message }) => `${from} cannot reach ${context} (${message})`),
    );
  if (gaps.length === 0) return undefined;
  const message = `${gaps.join(', and ')}, so the loss of ${self} could end the quorum`;
  return { status: 'False', reason: LINK_MISSING, message };
}

function verdictOf(
  clusters: readonly ClusterReport[],
  { division }: AnySetStatus,
  troubles: ReadonlyMap<string, string>,
): Pick<AnySetCondition, 'status' | 'reason' | 'message'> {
  const named = (wanted: ClusterReport['state']) =>
    clusters.filter(({ state }) => state === wanted).map(({ context }) => context);
  const lost = named('Lost');
  const refusing = named('Refuses');
  const fenced = named('Fenced');
  if (lost.length > 0) {
    const reason = division && lost.includes(division.home) ? 'HomeLost' : 'ClusterLost';
    const then = division
      ? 'its members wait until it responds or is fenced'
      : 'the set waits for it';
    return { status: 'False', reason, message: `no answer from ${lost.join(', ')}: ${then}` };
  }
  const troubled = clusters.find(
    ({ context }) => refusing.includes(context) || troubles.has(context),
  );
  if (troubled) {
    const message = `${troubled.context}: ${troubled.message ?? troubles.get(troubled.context)}`;
    return { status: 'False', reason: 'ClusterRefuses', message };
  }
  if (!division)
    return { status: 'False', reason: 'NoHome', message: 'there is no home cluster yet' };
  const message = `${division.home} is the home cluster`;
  if (fenced.length === 0) return { status: 'True', reason: 'AllAnswer', message };
  return { status: 'True', reason: 'Fenced', message: `${message}; fenced: ${fenced.join(', ')}` };
}
