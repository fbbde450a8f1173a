// Part of `npm run cassandra`: certificates, passwords and restores in a restricted namespace.
import { join } from 'node:path';
import { openCluster } from 'ordinalset';
import { afterAll, expect, test } from 'vitest';
import { noPods, ordinal, TestServer } from '../../e2e/support/server.ts';
import { Ring } from '../cassandra-ring.ts';
import { recoverCassandra } from '../cassandra-stories.ts';
import { cassandraImage, noCassandra } from './cassandra-image.ts';

const server = new TestServer();
afterAll(() => server.dispose());

test.skipIf(noPods ?? noCassandra())(
  'a restore in place brings back the identity of the ring',
  async () => {
    await server.start();
    const home = server.environment['HOME'] ?? '';
    const env = { ...server.environment, XDG_DATA_HOME: join(home, 'data') };
    const load = ['image', 'load', await cassandraImage('5.0.9'), '--data-dir', server.dataDir];
    expect(await ordinal(load, { env, timeoutMs: 600_000 })).toMatchObject({ code: 0 });
    await server.kubectl(
      'label',
      'namespace/default',
      'pod-security.kubernetes.io/enforce=restricted',
    );
    const cluster = openCluster({ kubeconfig: server.ready.kubeconfig });
    await recoverCassandra(new Ring({ ...cluster, nodeImage: 'host' }), join(home, 'backups'));
  },
);
