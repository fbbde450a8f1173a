// The guides of MongoDB and Cassandra, in a restricted namespace.
import { DEFAULT_HELPER_IMAGE } from '../../src/core/volume-copy/plan/helper-pod.ts';
import { Ring } from '../databases/cassandra-ring.ts';
import {
  monitorCassandra,
  operateCassandra,
  recoverCassandra,
  troubleCassandra,
} from '../databases/cassandra-stories.ts';
import {
  recoverMongodb,
  secureRunningMongodb,
  snapshotMongodb,
} from '../databases/mongodb-stories.ts';
import type { Site } from '../databases/verifying-client.ts';
import { mongodbIn } from './mongodb.ts';
import type { Scenario, Stage } from './scenario.ts';

export function siteOf({ cluster: { api }, namespace }: Stage): Site {
  const { client, connection } = api;
  return { client, connection, namespace: namespace.name, nodeImage: DEFAULT_HELPER_IMAGE };
}

/** Of all replicas, because only the leader has the gauges. */
async function operatorMetrics({ cluster: { api } }: Stage): Promise<string> {
  const names = await api.kubectl(['get', 'pods', '-n', 'ordinal-system', '-o=name']);
  const scrape = (pod: string) =>
    api.kubectl([
      'get',
      '--raw',
      `/api/v1/namespaces/ordinal-system/pods/${pod}:8080/proxy/metrics`,
    ]);
  return (await Promise.all(names.match(/cassandra-operator\S+/g)?.map(scrape) ?? [])).join('');
}

const guide = (database: string, topic: string, run: Scenario['run']): Scenario => ({
  name: `${database}-${topic}`,
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  timeoutMs: 3_600_000,
  images: ['node', database],
  run,
});

export const operatorGuideScenarios = [
  guide('mongodb', 'restores', (stage) =>
    recoverMongodb(mongodbIn(stage.namespace), siteOf(stage), stage.directory),
  ),
  guide('mongodb', 'snapshots', (stage) =>
    snapshotMongodb(mongodbIn(stage.namespace), siteOf(stage)),
  ),
  guide('mongodb', 'tls', (stage) =>
    secureRunningMongodb(mongodbIn(stage.namespace), siteOf(stage)),
  ),
  guide('cassandra', 'restores', (stage) =>
    recoverCassandra(new Ring(siteOf(stage)), stage.directory),
  ),
  guide('cassandra', 'troubles', (stage) =>
    troubleCassandra(new Ring(siteOf(stage)), stage.directory),
  ),
  guide('cassandra', 'changes', async (stage) => {
    const ring = new Ring(siteOf(stage));
    await operateCassandra(ring);
    await monitorCassandra(ring, () => operatorMetrics(stage));
  }),
];
