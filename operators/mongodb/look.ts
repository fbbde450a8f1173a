// What each member says of itself and of the replica set, or why it says nothing.
import type { Opaque } from './bson.ts';
import type { Run } from './session.ts';

export interface Member {
  readonly _id: number;
  readonly host: string;
  readonly votes: number;
  readonly priority: number;
  readonly hidden: boolean;
  readonly arbiterOnly: boolean;
  readonly secondaryDelaySecs: number;
}

export interface Config {
  readonly _id: string;
  readonly version: number;
  readonly members: readonly Member[];
}

export interface Report {
  /** As MongoDB names it; `STARTUP` without a configuration, `REMOVED` when it is not in it. */
  readonly state: string;
  readonly config?: Config;
  /** A majority has that configuration, and all that was written before it. */
  readonly isCommitted?: boolean | undefined;
  readonly term?: number | undefined;
  /** How it sees all members. */
  readonly peers?: readonly { name: string; stateStr: string; self?: boolean }[] | undefined;
  /** Of its newest write: the term, and seconds with a count in the lower 32 bits. */
  readonly newest?: readonly [number, bigint] | undefined;
}

const NOT_YET_INITIALIZED = 94;
const NOT_IN_ITS_CONFIG = 93;

export const isInStep = (state = '') => ['PRIMARY', 'SECONDARY', 'ARBITER'].includes(state);

export async function readReport(run: Run): Promise<Report> {
  type Status = { term: number; members: NonNullable<Report['peers']> };
  const status = await run<Status>({ replSetGetStatus: 1 }).catch((error: { code?: number }) => {
    if (error.code === NOT_YET_INITIALIZED || error.code === NOT_IN_ITS_CONFIG) return error.code;
    throw error;
  });
  if (status === NOT_YET_INITIALIZED) return { state: 'STARTUP' };
  const { term, members: peers } = status === NOT_IN_ITS_CONFIG ? ({} as Partial<Status>) : status;
  const state = peers?.find(({ self }) => self)?.stateStr ?? 'REMOVED';
  const asked = { replSetGetConfig: 1, commitmentStatus: state === 'PRIMARY' };
  const answer = await run<{ config: Config; commitmentStatus?: boolean }>(asked);
  const last = { find: 'oplog.rs', sort: { $natural: -1 }, limit: 1, projection: { ts: 1, t: 1 } };
  type Found = { cursor: { firstBatch: { t?: number; ts: Opaque }[] } };
  const hasData = ['PRIMARY', 'SECONDARY', 'REMOVED'].includes(state);
  const [entry] = hasData ? (await run<Found>(last, 'local')).cursor.firstBatch : [];
  const newest = entry && ([entry.t ?? 0, entry.ts.bytes.readBigUInt64LE()] as const);
  const { config, commitmentStatus: isCommitted } = answer;
  return { state, config, isCommitted, term, peers, newest };
}
