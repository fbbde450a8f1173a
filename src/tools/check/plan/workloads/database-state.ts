// Follows a database through the changes of its application.
import type { CheckedApplication } from '../subject.ts';
import type { ServerRole } from './agent-messages.ts';
import { findServedDatabases, type ServedDatabase, type WorkloadChoice } from './find-databases.ts';

/** A database as it is at one moment. */
export interface DatabaseState extends ServedDatabase {
  readonly subject: CheckedApplication;
}

/**
 * Finds the database `earlier` in a newer state of the application. If an upgrade has renamed its
 * set, the new database with the same protocol is taken.
 */
export function findDatabaseAgain(
  subject: CheckedApplication,
  earlier: DatabaseState,
  choice: WorkloadChoice,
): DatabaseState {
  const { database } = earlier;
  const candidates = findServedDatabases(subject, choice).filter(
    (other) => other.database.workload === database.workload,
  );
  const isAmong = ({ servers }: ServedDatabase, known: CheckedApplication['groups']) =>
    servers.some(({ group }) =>
      known.some((other) => other.object === group.object && other.namespace === group.namespace),
    );
  const own = earlier.servers.map(({ group }) => group);
  const found =
    candidates.find((candidate) => isAmong(candidate, own)) ??
    candidates.find((candidate) => !isAmong(candidate, earlier.subject.groups));
  if (found) return { ...found, database, subject };
  // The database was scaled to zero or deleted. The earlier subject is kept, so that a set that
  // replaces it later is recognized as new.
  const [first, ...others] = earlier.servers;
  const emptied = (server: typeof first) => ({
    ...server,
    group: { ...server.group, members: [] },
  });
  return { ...earlier, servers: [emptied(first), ...others.map(emptied)] };
}

/**
 * Splits the database into one for each member if all members are leaders, because such members do
 * not replicate to each other.
 */
export function splitIndependentMembers(
  site: DatabaseState,
  roles: Readonly<Record<string, ServerRole>>,
): DatabaseState[] {
  const members = site.servers.flatMap(({ group }) => group.members);
  const areIndependent =
    members.length > 1 &&
    site.sentinels.length === 0 &&
    members.every(({ name }) => roles[name] === 'leader');
  if (!areIndependent) return [site];
  return members.map(({ name, group }) => ({
    ...site,
    database: { ...site.database, name, groups: [group], member: name },
  }));
}
