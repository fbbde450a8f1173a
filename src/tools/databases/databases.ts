// The databases that have steps of their own. Commands reach them only through this list.
import type { PodSpec } from '../../core/api/generated/types.ts';
import { CASSANDRA_STEPS } from './cassandra/cassandra.ts';
import { GALERA_STEPS } from './galera/galera.ts';
import { MONGODB_STEPS } from './mongodb/mongodb.ts';
import { POSTGRESQL_STEPS } from './postgresql/postgresql.ts';
import { REDIS_STEPS } from './redis/redis.ts';
import type { DatabaseSteps } from './steps.ts';

const DATABASES: readonly DatabaseSteps[] = [
  CASSANDRA_STEPS,
  GALERA_STEPS,
  MONGODB_STEPS,
  POSTGRESQL_STEPS,
  REDIS_STEPS,
];

/** That step of each database which has it. A command calls them all. */
export const stepsFor = <Name extends keyof DatabaseSteps>(name: Name) =>
  DATABASES.map((steps) => steps[name]).filter((step) => step !== undefined);

/** The containers of a pod that may have keys only in memory, each with its way to save them. */
export const savingServersOf = (spec: Partial<PodSpec> = {}) =>
  stepsFor('saving').flatMap(({ serversOf, save }) =>
    serversOf(spec).map((server) => ({ ...server, save })),
  );

/** The rules for a kind of Ordinal's own operators. */
export const operatedKind = (kind: string | undefined) =>
  stepsFor('operated').find((operated) => operated.kind === kind);
