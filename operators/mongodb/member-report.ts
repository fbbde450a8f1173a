// Asks one member for its state, its replica set configuration and the end of its oplog.
import { Timestamp, type ObjectId } from 'bson';
import { errorCode, type RunCommand } from './session.ts';

export interface MemberConfig {
  readonly _id: number;
  readonly host: string;
  readonly votes: number;
  readonly priority: number;
  readonly hidden: boolean;
  readonly arbiterOnly: boolean;
  readonly secondaryDelaySecs: number;
}

export interface ReplicaSetConfig {
  readonly _id: string;
  readonly version: number;
  readonly members: readonly MemberConfig[];
  readonly settings?: { readonly replicaSetId?: ObjectId };
}

/** Identifies an oplog entry by its timestamp and its election term. */
export interface OpTime {
  readonly ts: Timestamp;
  readonly t?: number;
}

export const NO_OP_TIME: OpTime = { ts: new Timestamp(0n), t: -1 };

interface Peer {
  readonly name: string;
  readonly stateStr: string;
  readonly self?: boolean;
  /** In seconds. For `self`, it counts from the start of mongod. */
  readonly uptime?: number;
  /** When the last heartbeat to it was answered or has failed. */
  readonly lastHeartbeat?: Date;
  /** The last write that it has applied. */
  readonly optime?: OpTime;
}

interface Status {
  readonly date?: Date;
  readonly term: number;
  readonly members: readonly Peer[];
}

export interface MemberReport {
  /**
   * The member's state. It is `STARTUP` if the member has no configuration, and `REMOVED` if the
   * configuration does not list the member.
   */
  readonly state: string;
  readonly config?: ReplicaSetConfig;
  /**
   * True if a majority has the current configuration and all writes that preceded it. Only the
   * primary reports this.
   */
  readonly isCommitted?: boolean | undefined;
  readonly term?: number | undefined;
  /** The states of all members, as this member sees them. */
  readonly peers?: readonly Peer[] | undefined;
  /** The time of the report, by the clock of this member. */
  readonly date?: Date | undefined;
  readonly lastWrite?: OpTime | undefined;
  /** The version of mongod and the feature compatibility version, if the member has all data. */
  readonly version?: string;
  readonly fcv?: string;
}

const INVALID_REPLICA_SET_CONFIG = 93;
const NOT_YET_INITIALIZED = 94;

export const isHealthy = (state = '') => ['PRIMARY', 'SECONDARY', 'ARBITER'].includes(state);

/** MongoDB generates this ID when a replica set is initiated. It is stored with the data. */
export const replicaSetIdIn = ({ config }: MemberReport) =>
  config?.settings?.replicaSetId?.toHexString();

export const opTimeSeconds = ({ ts }: OpTime) => ts.t;

/** False if what `report` says of the host is older than `uptimeSeconds`, or is not good. */
export function hasRecentHeartbeatFrom(
  { peers, date }: MemberReport,
  host: string,
  uptimeSeconds: number,
) {
  const peer = peers?.find(({ name }) => name === host);
  if (!date || !peer?.lastHeartbeat) return true;
  const ageMs = date.getTime() - peer.lastHeartbeat.getTime();
  return isHealthy(peer.stateStr) && ageMs < uptimeSeconds * 1000;
}

export function compareOpTimes(a: OpTime, b: OpTime): number {
  const byTerm = (a.t ?? 0) - (b.t ?? 0);
  return byTerm || a.ts.compare(b.ts);
}

export async function readReport(run: RunCommand): Promise<MemberReport> {
  let status: Status | undefined;
  try {
    status = await run<Status>({ replSetGetStatus: 1 });
  } catch (error) {
    if (errorCode(error) === NOT_YET_INITIALIZED) return { state: 'STARTUP' };
    if (errorCode(error) !== INVALID_REPLICA_SET_CONFIG) throw error;
  }
  const state = status?.members.find(({ self }) => self)?.stateStr ?? 'REMOVED';
  const { config, commitmentStatus } = await readConfig(run, state);
  const canReadOplog = ['PRIMARY', 'SECONDARY', 'REMOVED'].includes(state);
  return {
    state,
    config,
    isCommitted: commitmentStatus,
    term: status?.term,
    peers: status?.members,
    date: status?.date,
    lastWrite: canReadOplog ? await findInOplog(run, { sort: { $natural: -1 } }) : undefined,
    // A failure to read the versions does not make the member unreachable. Its last FCV is recorded
    // on its PVC.
    ...(['PRIMARY', 'SECONDARY'].includes(state) && (await readVersions(run).catch(() => ({})))),
  };
}

async function readVersions(run: RunCommand) {
  type Reply = { featureCompatibilityVersion: Record<string, string | undefined> };
  const { version } = await run<{ version: string }>({ buildInfo: 1 });
  const reply = await run<Reply>({ getParameter: 1, featureCompatibilityVersion: 1 });
  // During a change, `version` is the lower one.
  const parts = ['version', 'targetVersion', 'previousVersion'].flatMap(
    (key) => reply.featureCompatibilityVersion[key] ?? [],
  );
  return { version, fcv: [...new Set(parts)].join('/') };
}

async function readConfig(run: RunCommand, state: string) {
  type Reply = { config: ReplicaSetConfig; commitmentStatus?: boolean };
  if (state === 'PRIMARY') {
    try {
      return await run<Reply>({ replSetGetConfig: 1, commitmentStatus: true });
    } catch (error) {
      // A new primary refuses `commitmentStatus` until it has caught up, which does not mean that
      // it is down.
      if (errorCode(error) === undefined) throw error;
    }
  }
  return await run<Reply>({ replSetGetConfig: 1 });
}

export async function hasOplogEntry(run: RunCommand, entry: OpTime): Promise<boolean> {
  const found = await findInOplog(run, { filter: { ts: entry.ts } });
  return found !== undefined && compareOpTimes(found, entry) === 0;
}

/** True if the oplog begins after this write, so that a member cannot continue from there. */
export async function hasOplogMovedPast(run: RunCommand, write: OpTime): Promise<boolean> {
  const oldest = await findInOplog(run, { sort: { $natural: 1 } });
  return (
    oldest !== undefined && opTimeSeconds(write) > 0 && opTimeSeconds(oldest) > opTimeSeconds(write)
  );
}

async function findInOplog(run: RunCommand, query: object): Promise<OpTime | undefined> {
  const command = { find: 'oplog.rs', ...query, limit: 1, projection: { ts: 1, t: 1 } };
  const { cursor } = await run<{ cursor: { firstBatch: OpTime[] } }>(command, 'local');
  return cursor.firstBatch[0];
}
