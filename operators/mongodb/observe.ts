// Collects the facts about a MongoDB from the API server and from its members.
import type { Duplex } from 'node:stream';
import {
  ignoring,
  isControlledBy,
  isNotFound,
  isTerminating,
  persistentVolumeClaims,
  podProblem,
  pods,
  volumeSnapshots,
  type connectToPod,
  type OrdinalSet,
  type PersistentVolumeClaim,
  type Pod,
  type ReconcileContext,
} from 'ordinalset';
import {
  hasOplogEntry,
  hasOplogMovedPast,
  readReport,
  type MemberReport,
  type OpTime,
} from './member-report.ts';
import type { MongoDB } from './mongodb-kind.ts';
import {
  claimName,
  desiredOrdinals,
  nameOf,
  namespaceOf,
  OWNER_LABEL,
  podName,
  PORT,
  trailingOrdinalOf,
} from './names.ts';
import {
  configuredOrdinals,
  primaryOf,
  startingOrdinals,
  wasInitiated,
  type OplogDivergence,
  type ObservedReplicaSet,
} from './observed-replica-set.ts';
import { stageOf, usesTls } from './pod-stage.ts';
import { errorCode, logIn, wrapInTls, type RunCommand } from './session.ts';
import { identifyMembers } from './volumes.ts';

const AUTHENTICATION_FAILED = 18;

export interface MongoDBContext extends ReconcileContext<MongoDB> {
  readonly connect: typeof connectToPod;
  /** How long a member may take to give its report. */
  readonly reportTimeoutMs: number;
  /** How long a member must keep a write that the primary lacks, before a resync is advised. */
  readonly divergedAfterMs: number;
  /** The cluster assigns the user and group IDs of pods. */
  readonly openshift: boolean;
}

/** Authenticated connections by ordinal. They are closed when the context's signal is aborted. */
export type MemberSessions = ReadonlyMap<number, RunCommand>;

export function podsOfSet(set: OrdinalSet | undefined, context: MongoDBContext): Map<number, Pod> {
  const all = set ? context.cached(pods).list(set.metadata.namespace) : [];
  const own = all.filter((pod) => set && isControlledBy(pod, set));
  const entries = own.map((pod) => [trailingOrdinalOf(pod.metadata.name), pod] as const);
  return new Map(entries.sort(([a], [b]) => a - b));
}

export const isRunning = (pod: Pod) =>
  pod.status?.containerStatuses?.some(({ name, state }) => name === 'mongod' && state?.running) ===
  true;

export async function observeReplicaSet(
  known: Pick<ObservedReplicaSet, 'mongodb' | 'set' | 'pods'>,
  keys: readonly string[],
  context: MongoDBContext,
): Promise<{ facts: ObservedReplicaSet; sessions: MemberSessions }> {
  const { sessions, reports, ...silent } = await askMembers(known.pods, keys, context);
  const claims = await readClaims(known.mongodb, context);
  const basic: ObservedReplicaSet = {
    ...known,
    ...silent,
    ...identifyMembers({ ...known, claims }, reports),
    claims,
    starting: [],
    diverged: new Map(),
    isSnapshotMissing: false,
  };
  const diverged = await findDiverged(basic, sessions, context);
  const isSnapshotMissing = await lacksSnapshot(basic, context);
  const starting = startingOrdinals(basic, context.clock.now());
  return { facts: { ...basic, starting, diverged, isSnapshotMissing }, sessions };
}

async function askMembers(
  members: ObservedReplicaSet['pods'],
  keys: readonly string[],
  context: MongoDBContext,
) {
  const answers = await Promise.all(
    [...members].map(async ([ordinal, pod]) => ({ ordinal, ...(await ask(pod, keys, context)) })),
  );
  const sessions = new Map<number, RunCommand>();
  const reports = new Map<number, MemberReport>();
  const unreachable = new Map<number, string>();
  for (const { ordinal, run, report, problem } of answers) {
    if (run) sessions.set(ordinal, run);
    if (report) reports.set(ordinal, report);
    if (problem) unreachable.set(ordinal, problem);
  }
  const rejectingKey = answers.filter(({ rejectsKey }) => rejectsKey).map(({ ordinal }) => ordinal);
  return { sessions, reports, unreachable, rejectingKey };
}

interface Answer {
  readonly run?: RunCommand;
  readonly report?: MemberReport;
  readonly problem?: string;
  readonly rejectsKey?: boolean;
}

async function ask(pod: Pod, keys: readonly string[], context: MongoDBContext): Promise<Answer> {
  if (isTerminating(pod)) return { problem: 'is terminating' };
  if (!isRunning(pod)) return { problem: podProblem(pod) ?? 'is starting' };

  const timeout = new AbortController();
  const timer = context.clock.schedule(context.reportTimeoutMs, () =>
    timeout.abort(new Error('timed out')),
  );
  const { namespace = '', name = '' } = pod.metadata;
  const signal = AbortSignal.any([context.signal, timeout.signal]);
  try {
    const target = { namespace, pod: name, port: PORT, signal };
    const open = async () => {
      const socket = await context.connect(context.connection, target);
      return usesTls(stageOf(pod).tlsMode) ? wrapInTls(socket) : socket;
    };
    const run = await logInWithAny(open, keys);
    return { run, report: await readReport(run) };
  } catch (error) {
    return {
      problem: podProblem(pod) ?? `does not respond: ${(error as Error).message}`,
      rejectsKey: errorCode(error) === AUTHENTICATION_FAILED,
    };
  } finally {
    timer.cancel();
  }
}

async function logInWithAny(
  open: () => Promise<Duplex>,
  [key = '', ...others]: readonly string[],
): Promise<RunCommand> {
  try {
    return await logIn(await open(), key);
  } catch (error) {
    if (errorCode(error) !== AUTHENTICATION_FAILED || others.length === 0) throw error;
    return await logInWithAny(open, others);
  }
}

/** Reads from the API server, because a stale cache could hide a volume with foreign data. */
async function readClaims(
  mongodb: MongoDB,
  { client }: MongoDBContext,
): Promise<ObservedReplicaSet['claims']> {
  const api = client.resource(persistentVolumeClaims);
  const namespace = namespaceOf(mongodb);
  const labelSelector = `${OWNER_LABEL}=${nameOf(mongodb)}`;
  const { items: labelled } = await api.list({ namespace, labelSelector });
  const unlabelled = await Promise.all(
    desiredOrdinals(mongodb)
      .map((ordinal) => claimName(mongodb, ordinal))
      .filter((name) => !labelled.some(({ metadata }) => metadata.name === name))
      .map((name) => api.get({ namespace, name }).catch(ignoring(isNotFound))),
  );
  const claims = new Map<number, PersistentVolumeClaim>();
  for (const claim of [...labelled, ...unlabelled]) {
    if (!claim || isBeingDeleted(claim)) continue;
    const ordinal = trailingOrdinalOf(claim.metadata.name);
    if (claim.metadata.name === claimName(mongodb, ordinal)) claims.set(ordinal, claim);
  }
  return claims;
}

/** After a scale-down, the PVC is owned by its pod and is garbage-collected with it. */
const isBeingDeleted = (claim: PersistentVolumeClaim) =>
  isTerminating(claim) || claim.metadata.ownerReferences?.some(({ kind }) => kind === 'Pod');

async function findDiverged(
  facts: ObservedReplicaSet,
  sessions: MemberSessions,
  context: MongoDBContext,
) {
  const diverged = new Map<number, OplogDivergence>();
  const primary = primaryOf(facts);
  const runOnPrimary = primary && sessions.get(primary.ordinal);
  if (!runOnPrimary) return diverged;
  const configured = configuredOrdinals(facts);
  for (const ordinal of desiredOrdinals(facts.mongodb)) {
    const report = facts.reports.get(ordinal);
    if (!report || (report.state === 'REMOVED' && configured.includes(ordinal))) continue;
    const write = await writeThatPrimaryLacks(report, runOnPrimary);
    if (write) diverged.set(ordinal, divergenceOf(facts.mongodb, { ordinal, ...write }, context));
  }
  return diverged;
}

async function writeThatPrimaryLacks(
  { state, lastWrite, peers }: MemberReport,
  runOnPrimary: RunCommand,
): Promise<OpTime | undefined> {
  if (state === 'REMOVED' && lastWrite)
    return (await hasOplogEntry(runOnPrimary, lastWrite)) ? undefined : lastWrite;
  // A member that has fallen off the oplog stays in this state, in which it refuses all reads.
  const applied = state === 'RECOVERING' ? peers?.find(({ self }) => self)?.optime : undefined;
  return applied && (await hasOplogMovedPast(runOnPrimary, applied)) ? applied : undefined;
}

/**
 * Describes a diverged member: its last write, and since when that write has been its last. The
 * time is carried over from the MongoDB's status.
 */
export function divergenceOf(
  mongodb: MongoDB,
  { ordinal, t, ts }: OpTime & { ordinal: number },
  { clock, divergedAfterMs }: Pick<MongoDBContext, 'clock' | 'divergedAfterMs'>,
): OplogDivergence {
  const lastWrite = `${t}.${ts.toBigInt()}`;
  const member = mongodb.status?.members.find(({ name }) => name === podName(mongodb, ordinal));
  const before = member?.divergence;
  const since =
    before?.lastWrite === lastWrite ? before.since : new Date(clock.now()).toISOString();
  return { lastWrite, since, hasLasted: clock.now() - Date.parse(since) >= divergedAfterMs };
}

async function lacksSnapshot(
  facts: ObservedReplicaSet,
  { client }: MongoDBContext,
): Promise<boolean> {
  const { mongodb, claims } = facts;
  const name = mongodb.spec.restoreFrom;
  if (!name || wasInitiated(facts) || claims.get(0)?.status?.phase === 'Bound') return false;
  const { items } = await client
    .resource(volumeSnapshots)
    .list({ namespace: namespaceOf(mongodb) });
  return !items.some(({ metadata }) => metadata.name === name);
}
