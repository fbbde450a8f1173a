// The operators that come with Ordinal. The build bundles this file with the built package.
import {
  createClient,
  createHttpTransport,
  createOperator,
  systemClock,
  type HttpConnection,
  type Logger,
} from 'ordinalset';
import { cassandraOperator, cassandraOperatorWith } from './cassandra/cassandra-operator.ts';
import { forecastObjects as foreseeCassandra } from './cassandra/foresee.ts';
import { forecastObjects as foreseeMongoDB } from './mongodb/foresee.ts';
import { mongodbOperator, mongodbOperatorWith } from './mongodb/mongodb-operator.ts';

export { createOperator, openCluster } from 'ordinalset';

/**
 * The bundled operators, keyed by the names that `--with` and `--controllers` take. Each operator
 * manages one custom resource kind.
 */
export const operators = {
  cassandra: {
    definition: cassandraOperator,
    define: cassandraOperatorWith,
    foresee: foreseeCassandra,
  },
  mongodb: { definition: mongodbOperator, define: mongodbOperatorWith, foresee: foreseeMongoDB },
};

/**
 * Creates an operator for `ordinal up`. Its client ignores the proxies that environment variables
 * specify.
 */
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
