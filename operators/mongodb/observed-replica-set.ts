// What the planner knows about a MongoDB, and the simple questions that it asks about that.
import {
  podProblem,
  type OrdinalSet,
  type PersistentVolumeClaim,
  type Pod,
  type Waiting,
} from 'ordinalset';
import { compareOpTimes, type MemberReport, type OpTime } from './member-report.ts';
import type { MongoDB } from './mongodb-kind.ts';
import { desiredOrdinals, ordinalOfHost, podName } from './names.ts';
import type { Document } from './session.ts';

/** All maps and lists are by ordinal. */
export interface ObservedReplicaSet {
  readonly mongodb: MongoDB;
  readonly set: OrdinalSet | undefined;
  readonly pods: ReadonlyMap<number, Pod>;
  /** The PVCs that exist and are not being deleted. */
  readonly claims: ReadonlyMap<number, PersistentVolumeClaim>;
  /** Undefined before the replica set exists, and while the volumes disagree about it. */
  readonly replicaSetId: string | undefined;
  /** The replica set whose data each volume holds, where that is known. */
  readonly volumeIds: ReadonlyMap<number, string>;
  /** The reports of the members that have no data or belong to this replica set. */
  readonly reports: ReadonlyMap<number, MemberReport>;
  /** From the members that run with the data of another replica set. */
  readonly foreignReports: ReadonlyMap<number, MemberReport>;
  /** Why a pod gave no report, as a phrase that follows its name. */
  readonly unreachable: ReadonlyMap<number, string>;
  /** Members without a report whose pods are new or about to be created, and have not failed. */
  readonly starting: readonly number[];
  /** Members that refuse the key in the keyfile Secret. */
  readonly rejectingKey: readonly number[];
  /** Removed or recovering members whose last write is not in the primary's oplog. */
  readonly diverged: ReadonlyMap<number, OplogDivergence>;
  /** True if the VolumeSnapshot of `spec.restoreFrom` is needed and does not exist. */
  readonly isSnapshotMissing: boolean;
}

export interface OplogDivergence {
  readonly lastWrite: string;
  readonly since: string;
  /**
   * True if the member's last write has been unchanged for so long that no rollback can be in
   * progress.
   */
  readonly hasLasted: boolean;
}

/**
 * What the operator is waiting for and, optionally, a command to run on one member to make
 * progress.
 */
export interface ReconcileStep extends Waiting {
  readonly action?: { readonly ordinal: number; readonly command: Document };
}

/** Two members can claim to be primary for a moment. The newer configuration and term win. */
export function primaryOf({ reports }: Pick<ObservedReplicaSet, 'reports'>) {
  const primaries = [...reports]
    .filter(([, { state }]) => state === 'PRIMARY')
    .flatMap(([ordinal, { config, ...report }]) => (config ? { ...report, config, ordinal } : []));
  primaries.sort((a, b) => b.config.version - a.config.version || (b.term ?? 0) - (a.term ?? 0));
  return primaries[0];
}

export type Primary = NonNullable<ReturnType<typeof primaryOf>>;

export function wasInitiated(facts: ObservedReplicaSet): boolean {
  return facts.mongodb.status?.wasInitiated === true || primaryOf(facts) !== undefined;
}

/** The members that have data, starting with the one that has the latest write. */
export function membersByLastWrite({
  reports,
}: ObservedReplicaSet): { ordinal: number; lastWrite: OpTime }[] {
  return [...reports]
    .flatMap(([ordinal, { lastWrite }]) => (lastWrite ? { ordinal, lastWrite } : []))
    .sort((a, b) => compareOpTimes(b.lastWrite, a.lastWrite));
}

/** The members in the primary's configuration or, without a primary, in any member's. */
export function configuredOrdinals(facts: ObservedReplicaSet): number[] {
  const primary = primaryOf(facts);
  return (primary ? [primary] : [...facts.reports.values()])
    .flatMap(({ config }) => config?.members ?? [])
    .flatMap(({ host }) => ordinalOfHost(facts.mongodb, host) ?? []);
}

/**
 * The members whose container has exited or cannot start. Unscheduled pods do not count, because
 * new pods often wait for a node.
 */
export function failingOrdinals({ pods, unreachable }: ObservedReplicaSet): number[] {
  return [...unreachable.keys()].filter((ordinal) => {
    const pod = pods.get(ordinal);
    return pod?.status?.containerStatuses !== undefined && podProblem(pod) !== undefined;
  });
}

/** After this time, a pod that has not started counts as down. */
const START_MS = 120_000;

export function startingOrdinals(facts: ObservedReplicaSet, nowMs: number): number[] {
  const { set, pods, claims, reports } = facts;
  const isNew = ({ metadata }: Pod) =>
    nowMs - Date.parse(metadata.creationTimestamp ?? '') < START_MS;
  return [...new Set(configuredOrdinals(facts))].filter((ordinal) => {
    const pod = pods.get(ordinal);
    if (reports.has(ordinal) || !claims.has(ordinal)) return false;
    // A member without a pod counts as starting while other pods are new. A restore can bring back
    // members that the spec no longer has, and their pods are created after the others.
    if (!pod)
      return !set?.spec?.ordinals?.offline?.includes(ordinal) && [...pods.values()].some(isNew);
    const hasStarted = pod.status?.containerStatuses?.some(
      ({ name, ready, restartCount }) => name === 'mongod' && (ready || restartCount > 0),
    );
    return isNew(pod) && !hasStarted && !podProblem(pod);
  });
}

const STATE_PHRASES: Readonly<Record<string, string>> = {
  STARTUP: 'has not joined the replica set yet',
  STARTUP2: 'is running its initial sync',
};

/** Describes the members that gave no report or are not in an expected state. Empty if none. */
export function describeProblems(
  facts: ObservedReplicaSet,
  isExpected: (state: string) => boolean,
): string {
  const { mongodb, reports, unreachable, foreignReports } = facts;
  const problemOf = (ordinal: number) => {
    const state = reports.get(ordinal)?.state;
    if (foreignReports.has(ordinal)) return 'belongs to another replica set';
    if (state === undefined) return unreachable.get(ordinal) ?? 'has no pod';
    return isExpected(state) ? undefined : (STATE_PHRASES[state] ?? `is in state ${state}`);
  };
  return [...new Set([...desiredOrdinals(mongodb), ...unreachable.keys()])]
    .filter((ordinal) => problemOf(ordinal) !== undefined)
    .map((ordinal) => `${podName(mongodb, ordinal)} ${problemOf(ordinal)}`)
    .join('; ');
}
