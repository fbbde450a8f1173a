// A real Cassandra with three racks, under a writer at QUORUM.
import { podNames, RACKS, Ring } from '../../databases/cassandra-ring.ts';
import { serviceName } from '../../databases/cassandra-stories.ts';
import { SLOWLY, VerifyingClient } from '../../databases/verifying-client.ts';
import { until } from '../../e2e/support/until.ts';
import { siteOf } from '../operator-guides.ts';
import { ON_POOL } from '../profiles.ts';
import type { Stage } from '../scenario.ts';
import { operatedSteps, type OperatedDatabase } from './operated.ts';
import { sequenceScenarios } from './sequence.ts';

/** A fifth JVM is too much for a small machine. */
const NODES_MAX = 4;

/** Cassandra takes the number of a good version as a duration, and refuses a broken one. */
const configOf = (version: string) => ({
  slow_query_log_timeout: `${version.replace('good-', '')}000ms`,
});

async function startCassandra(stage: Stage): Promise<OperatedDatabase> {
  const ring = new Ring(siteOf(stage));
  let nodes = 3;
  let mebibytes = 1024;
  await ring.create({ racks: RACKS, nodes, template: { spec: ON_POOL } }, configOf('1'));
  await ring.ready();
  await ring.createTable(3);
  const address = serviceName(ring);
  const client = await new VerifyingClient(ring.site).start('cassandra', address);
  const rows = () =>
    until(
      'a node answers',
      async () => {
        for (const pod of podNames(3)) {
          const found = await ring.cql('SELECT id FROM shop.rows', { pod }).catch(() => undefined);
          if (found) return found;
        }
        return undefined;
      },
      SLOWLY,
    );
  return {
    subject: 'cassandra/shop',
    client,
    address,
    names: [address],
    writer: {
      untilWriting: () => client.untilWriting(),
      expectAllWrites: () => client.expectAllIn(rows),
    },
    rows,
    change: (spec) => ring.change(spec),
    members: () => podNames(nodes),
    scale: (count) => ring.change({ nodes: (nodes = Math.min(count, NODES_MAX)) }),
    update: (version) => ring.change({ config: configOf(version) }),
    growVolumes: () => ring.change({ storage: `${(mebibytes += 50)}Mi` }),
    killContainer: (pod) => stage.namespace.shell(pod, 'kill 1', 'cassandra'),
    isSettled: async () =>
      Boolean(
        (await ring.isSaying(/^Ready/)) &&
        (await ring.isSaying(/^CertificatesReady/, 'CertificatesReady')),
      ),
    voters: () => ring.members(),
    close() {},
  };
}

export const cassandraSequences = sequenceScenarios({
  name: 'cassandra',
  images: ['cassandra'],
  start: startCassandra,
  groups: operatedSteps,
  scenarios: 2,
  runsInPairs: false,
  timeoutMs: 3_600_000,
});
