// Takes the VolumeSnapshots of `spec.backup`, from a member that clients do not depend on.
import {
  findCondition,
  keepSnapshots,
  type JobTimes,
  type OrdinalSet,
  type Waiting,
} from 'ordinalset';
import { opTimeSeconds } from './member-report.ts';
import type { MongoDB } from './mongodb-kind.ts';
import { claimName, labelsOf, memberType, trailingOrdinalOf } from './names.ts';
import type { MongoDBContext, MemberSessions } from './observe.ts';
import { membersByLastWrite, primaryOf, type ObservedReplicaSet } from './observed-replica-set.ts';

const MAX_LAG_SECONDS = 30;

/** Prefers a hidden secondary. The primary is used only if no other member has current data. */
export function backupSource(facts: ObservedReplicaSet): number | undefined {
  const latest = primaryOf(facts)?.lastWrite;
  if (!latest) return undefined;
  const { members, hidden } = facts.mongodb.spec;
  const state = members + hidden === 1 ? 'PRIMARY' : 'SECONDARY';
  const candidates = membersByLastWrite(facts)
    .filter(({ lastWrite }) => opTimeSeconds(latest) - opTimeSeconds(lastWrite) <= MAX_LAG_SECONDS)
    .map(({ ordinal }) => ordinal)
    .filter((ordinal) => memberType(ordinal) !== 'delayed')
    .filter((ordinal) => facts.reports.get(ordinal)?.state === state);
  return candidates.find((ordinal) => memberType(ordinal) === 'hidden') ?? candidates[0];
}

/** Returns the state of the condition `BackedUp`, or undefined if the MongoDB has none. */
export async function backUp(
  facts: ObservedReplicaSet,
  { sessions, onTimes }: { sessions: MemberSessions; onTimes: (times: JobTimes) => void },
  context: MongoDBContext,
): Promise<Waiting | string | undefined> {
  const { mongodb } = facts;
  const { backup } = mongodb.spec;
  if (!backup) {
    return findCondition(mongodb.status?.conditions, 'BackedUp') && 'Backups are not configured';
  }
  const source = async () => {
    const ordinal = backupSource(facts);
    if (ordinal === undefined) {
      const message = `Waiting for a secondary within ${MAX_LAG_SECONDS} seconds of the primary`;
      return { reason: 'NoSecondary', message };
    }
    // The journal is on the same volume, so a flush suffices. `fsyncLock` is avoided, because the
    // member would stay locked if the operator crashed.
    await sessions.get(ordinal)?.({ fsync: 1 });
    return claimName(mongodb, ordinal);
  };
  return await keepSnapshots(
    mongodb,
    { ...backup, labels: labelsOf(mongodb), source, onTimes },
    context,
  );
}

/** No member can be asked, so the PVC of the last primary is used, which has the latest writes. */
export async function backUpStopped(
  mongodb: MongoDB,
  set: OrdinalSet | undefined,
  context: MongoDBContext,
): Promise<{ backup?: Waiting | string; snapshot?: JobTimes | undefined }> {
  if (!mongodb.spec.backup || !set?.status?.stop?.members) return {};
  const { leader } = set.status;
  const source = () =>
    Promise.resolve(claimName(mongodb, leader ? trailingOrdinalOf(leader.name) : 0));
  let snapshot: JobTimes | undefined;
  const onTimes = (times: JobTimes) => (snapshot = times);
  const options = { ...mongodb.spec.backup, labels: labelsOf(mongodb), source, onTimes };
  const backup = await keepSnapshots(mongodb, options, context);
  return { backup, snapshot };
}
