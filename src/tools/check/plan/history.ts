// The record of one run of one schedule. It is plain JSON, and the verdict is computed from it
// alone. Times are milliseconds since the start of the run, so earlier ones are negative.
import type { WrittenFile } from '../../../core/api/ordinal/written-files.ts';
import type { Ids } from './id-ranges.ts';
import type { ApplicationLayout } from './layout.ts';
import type { FailureReason, MemberState, RunName } from './report.ts';
import type { FaultName, Schedule } from './schedules/schedule.ts';
import type { MemberRead, Role, WriteRun } from './traffic.ts';

export const HISTORY_FORMAT = 2;
/** Format 1 lists every file, and lacks some events and fields. */
export const HISTORY_FORMATS = [1, HISTORY_FORMAT] as const;

/** What an entry of `accept` in the options file can name, besides the rules of `lint`. */
export const ACCEPTABLE_RULES = ['nothing-verified', 'separate-servers'] as const;

export interface CheckAcceptance {
  readonly rule: (typeof ACCEPTABLE_RULES)[number];
  /** `KIND/NAME`. Absent: any store. */
  readonly object?: string;
  readonly reason: string;
}

/** What the user has asked the rules to accept. */
export interface CheckTolerances {
  readonly maxDowntimeMs?: number | undefined;
  readonly maxLossMs?: number | undefined;
  readonly notData?: readonly string[] | undefined;
  readonly accepted?: readonly CheckAcceptance[] | undefined;
}

export const acceptanceOf = (
  { accepted = [] }: CheckTolerances,
  rule: CheckAcceptance['rule'],
  store: string,
) =>
  accepted.find(
    (acceptance) =>
      acceptance.rule === rule && (acceptance.object?.toLowerCase() ?? store) === store,
  );

export interface ClaimMount {
  readonly path: string;
  readonly subPath: string;
  readonly claim: string;
  /** The name of the PersistentVolume. */
  readonly volume: string;
}

export interface TableRows {
  readonly count: number;
  /** A digest of each of the first rows. */
  readonly digests: readonly string[];
}

export interface SqliteState {
  readonly path: string;
  /** What the integrity check has found. Absent: the database is sound. */
  readonly error?: string;
  /** Whether each table has rows. */
  readonly tables: Readonly<Record<string, boolean>>;
  /** By table. Before the faults, only the tables that are not changing are included. */
  readonly rows?: Readonly<Record<string, TableRows>>;
}

export interface MemberFiles {
  readonly member: string;
  readonly group: string;
  /** When its first container started. */
  readonly startedMs: number;
  /**
   * Whether a command, argument or environment variable of the member's containers mentions one of
   * its mount paths.
   */
  readonly namesMount: boolean;
  readonly mounts: readonly ClaimMount[];
  /** Absent: the cluster cannot list files. */
  readonly files?: readonly WrittenFile[] | undefined;
  /** A PVC has more files than could be listed. */
  readonly isTruncated?: boolean;
  /** The stored files that are left out of `files`, because they are the same at the end. */
  readonly unchanged?: { readonly count: number; readonly bytes: number };
  readonly sqlite: readonly SqliteState[];
}

interface Events {
  /**
   * An action of the check. If `fault` is set, the step begins that fault, and `after` describes it
   * in words that complete "after …", such as "all members were stopped".
   */
  step: { text: string; fault?: FaultName; members?: readonly string[]; after?: string };
  member: { name: string; state: MemberState };
  roles: { database: string; roles: Readonly<Record<string, Role>> };
  /** A pod that was deleted has outlasted its grace period, and is gone. */
  stopped: {
    pod: string;
    group: string;
    graceSeconds: number;
    /** The containers that got SIGKILL. */
    killed: readonly string[];
    /** None of its containers reacts to SIGTERM. */
    isDeaf?: boolean;
    /** The end of its log, shortly before it was killed. */
    lines?: readonly string[];
  };
  /** The last errors in the log of a pod that was deleted. */
  'logged-errors': { member: string; group: string; lines: readonly string[] };
  /**
   * The replacement for a deleted pod is ready. `lines` are the lines of its log that show a crash
   * recovery.
   */
  started: { member: string; group: string; wasLeader: boolean; lines: readonly string[] };
  /** Snapshots were taken. `byClaim` maps each PVC's name to the name of its snapshot. */
  snapshots: { byClaim: Readonly<Record<string, string>> };
  /** A file of the member was damaged, so it may refuse to start. */
  damaged: { member: string };
  /** The workloads do not write until the data is compared. */
  'writes-stopped': { cause: string };
  /** No write has succeeded within the time limit for a recovery. */
  'writes-overdue': { database: string };
  /** A wait for readiness has ended. `waits` is what was still not ready. */
  recovery: { after: string; waitedMs: number; waits: readonly string[] };
  /** A new client has tried to write after the last fault. It began at `fromMs`. */
  'write-check': { database: string; fromMs: number; outcome: 'ok' | 'none' | 'brief' };
  writes: { database: string; runs: readonly WriteRun[] };
  /**
   * The IDs that each member returned. Final reads follow the last write, and are repeated while
   * members catch up. Reads before the first fault are repeated while a member lacks one of the
   * `awaited` IDs.
   */
  reads: { database: string; members: readonly MemberRead[]; isFinal: boolean; awaited?: Ids };
  /** `claims` are the PVCs that exist. */
  files: { moment: 'before' | 'after'; members: readonly MemberFiles[]; claims: readonly string[] };
  /** The cluster has refused an operation that must be possible. */
  refusal: { reason: FailureReason; message: string; evidence: readonly string[] };
  /**
   * An upgrade has changed the user that a group's server runs as. `from` is absent if the image
   * used to determine the user.
   */
  user: { group: string; from?: number | undefined; to?: number | undefined };
  passwords: { changed: readonly string[] };
  /** A member with a damaged volume has not started, and is left out from now on. */
  excused: { member: string };
  diagnosis: { why: string; logs: readonly { member: string; lines: readonly string[] }[] };
  note: { text: string };
  /**
   * The run has ended early. `isError` is true unless the cause is a known limitation of the
   * machine.
   */
  skip: { cause: string; isError: boolean; isInterrupted?: boolean };
}

export type EventKind = keyof Events;
export type EventOf<K extends EventKind> = Readonly<{ kind: K; atMs: number } & Events[K]>;
export type HistoryEvent = { [K in EventKind]: EventOf<K> }[EventKind];
export type NewEvent = { [K in EventKind]: { kind: K } & Events[K] }[EventKind];

export interface History {
  readonly format: (typeof HISTORY_FORMATS)[number];
  readonly name: RunName;
  readonly schedule: Schedule;
  /** The application was installed in its previous version. */
  readonly isFromPrevious: boolean;
  /** The files on the PVCs are to be compared. */
  readonly comparesFiles: boolean;
  readonly layout: ApplicationLayout;
  readonly limits: CheckTolerances;
  readonly durationMs: number;
  readonly events: readonly HistoryEvent[];
}

/** A history, or a run that is still recording one. */
export type RecordedEvents = Pick<History, 'events'>;

export function eventsOf<K extends EventKind>({ events }: RecordedEvents, kind: K): EventOf<K>[] {
  return events.filter((event) => event.kind === kind) as unknown as EventOf<K>[];
}

export const faultStepsOf = (history: RecordedEvents): EventOf<'step'>[] =>
  eventsOf(history, 'step').filter(({ fault }) => fault !== undefined);

export const excusedMembersIn = ({ events }: RecordedEvents): string[] =>
  events.flatMap((event) => (event.kind === 'excused' ? event.member : []));

export const filesAt = (history: History, moment: 'before' | 'after') =>
  eventsOf(history, 'files').find((event) => event.moment === moment);

/** The fields whose text comes from the application or the cluster. */
const FOREIGN_TEXT = new Set(['why', 'lines', 'evidence', 'error', 'waits', 'cause']);

export function redactHistory(history: History, redact: (text: string) => string): History {
  const visit = (value: unknown, isForeign: boolean): unknown => {
    if (typeof value === 'string') return isForeign ? redact(value) : value;
    if (Array.isArray(value)) return value.map((item) => visit(item, isForeign));
    if (typeof value !== 'object' || value === null) return value;
    const entries = Object.entries(value);
    return Object.fromEntries(
      entries.map(([key, one]) => [key, visit(one, FOREIGN_TEXT.has(key))]),
    );
  };
  return visit(history, false) as History;
}

/** Turns the times of the clock into those of a history that began at `startMs`. */
export function withRelativeTimes(startMs: number, event: HistoryEvent): HistoryEvent {
  const since = (ms: number) => Math.round(ms - startMs);
  const atMs = since(event.atMs);
  if (event.kind === 'write-check') return { ...event, atMs, fromMs: since(event.fromMs) };
  if (event.kind === 'writes') {
    const runs = event.runs.map((run) => ({
      ...run,
      startMs: since(run.startMs),
      endMs: since(run.endMs),
    }));
    return { ...event, atMs, runs };
  }
  if (event.kind !== 'files') return { ...event, atMs };
  const members = event.members.map((member) => ({
    ...member,
    startedMs: since(member.startedMs),
    files: member.files?.map((file) => ({
      ...file,
      modifiedMs: since(file.modifiedMs),
      createdMs: file.createdMs === undefined ? undefined : since(file.createdMs),
    })),
  }));
  return { ...event, atMs, members };
}

/** The history of a run that never began. */
export function skippedHistory(name: RunName, skip: Events['skip']): History {
  return {
    format: HISTORY_FORMAT,
    name,
    schedule: [],
    isFromPrevious: false,
    comparesFiles: false,
    layout: { groups: [], databases: [], refused: [] },
    limits: {},
    durationMs: 0,
    events: [{ kind: 'skip', atMs: 0, ...skip }],
  };
}
