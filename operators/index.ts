// The operators that come with Ordinal. The build bundles this file with the built package.
import { createClient, createHttpTransport, createOperator, systemClock } from 'ordinalset';
import type { HttpConnection, Logger } from 'ordinalset';
import { cassandraOperator } from './cassandra/cassandra-operator.ts';
import { foresee as foreseeCassandra } from './cassandra/foresee.ts';
import { mongodbOperator } from './mongodb/mongodb-operator.ts';
import { foresee as foreseeMongoDB } from './mongodb/foresee.ts';

export { createOperator, openCluster } from 'ordinalset';

/** By the names that `--with` and `--controllers` take. Each has one kind. */
export const operators = {
  cassandra: { definition: cassandraOperator, foresee: foreseeCassandra },
  mongodb: { definition: mongodbOperator, foresee: foreseeMongoDB },
};

/** For `ordinal up`: past all proxies that the environment names. */
export function createInServer(
  name: keyof typeof operators,
  connection: HttpConnection,
  logger: Logger,
) {
  const { definition } = operators[name];
  const tools = { userAgent: definition.name, clock: systemClock, logger };
  const client = createClient(createHttpTransport({ ...connection, ...tools }));
  return createOperator({ ...definition, client, connection, logger });
}
