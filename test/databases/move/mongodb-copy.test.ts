// A copy of a MongoDB replica set whose members have their full DNS names, with real servers.
import { readFileSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { connectToPod, openCluster } from 'ordinalset';
import { expect, test } from 'vitest';
import { commandRunnerFor } from '../../../operators/mongodb/session.ts';
import { manifestsOf } from '../../sound/sound-sets.ts';
import { useTwoClusters } from './two-clusters.ts';

const { old, folder, succeeds, fails } = useTwoClusters();
const WAIT = { timeout: 180_000, interval: 1000 };
const COUNT = { count: 'orders', $readPreference: { mode: 'nearest' } };

async function ask(namespace: string, command: object, database = 'admin') {
  const { connection } = openCluster({ kubeconfig: old.ready.kubeconfig });
  const signal = AbortSignal.timeout(30_000);
  const stream = await connectToPod(connection, { namespace, pod: 'db-0', port: 27_017, signal });
  return await commandRunnerFor(stream)<{ n?: number }>(command as never, database).finally(() =>
    stream.destroy(),
  );
}

function replicaSet(mongod: string) {
  const [service, set] = manifestsOf('mongo-one') as [object, { spec: object }];
  const container = {
    name: 'main',
    image: 'host',
    command: ['/tmp/programs/bin/mongod', '--replSet=rs0', '--bind_ip_all', '--dbpath=/data'],
    args: ['--oplogSize=32', '--wiredTigerCacheSizeGB=0.25'],
    readinessProbe: { tcpSocket: { port: 27_017 }, periodSeconds: 1 },
    volumeMounts: [
      { name: 'data', mountPath: '/data' },
      { name: 'programs', mountPath: '/tmp/programs', readOnly: true },
    ],
  };
  const path = dirname(dirname(realpathSync(mongod)));
  const spec = { containers: [container], volumes: [{ name: 'programs', hostPath: { path } }] };
  const template = { metadata: { labels: { app: 'db' } }, spec };
  return [service, { ...set, spec: { ...set.spec, replicas: 2, template } }];
}

test('a copy says that it serves no reads, and the step of the reference makes it readable', async () => {
  const mongod = process.env['MONGOD'];
  if (mongod === undefined) throw new Error('there is no mongod: set MONGOD');
  await old.apply({ apiVersion: 'v1', kind: 'List', items: replicaSet(mongod) });
  await succeeds('kubectl rollout status sts/db --timeout 5m');
  const members = [0, 1].map((id) => ({
    _id: id,
    host: `db-${id}.db.default.svc.cluster.local`,
    priority: 1 - id,
  }));
  await expect
    .poll(() => ask('default', { replSetInitiate: { _id: 'rs0', members } }), WAIT)
    .toBeDefined();
  const insert = { insert: 'orders', documents: [{ _id: 1 }], writeConcern: { w: 2, j: true } };
  await expect.poll(() => ask('default', insert, 'shop'), WAIT).toMatchObject({ n: 1 });

  const source = `${folder}/backups sts/db --timeout 5m`;
  await succeeds(`ordinal backup ${source}`);
  expect(await fails(`ordinal backup verify ${source} --run false`)).toContain('not be verified');
  const restored = await succeeds(`ordinal restore ${source} --new-namespace rehearsal --isolated`);
  expect(restored).toContain('serves no reads');
  await succeeds('kubectl rollout status sts/db -n rehearsal --timeout 5m');
  await expect(ask('rehearsal', COUNT, 'shop')).rejects.toThrow(/NotPrimaryOrSecondary/);

  const page = readFileSync('docs/reference/copy.md', 'utf8');
  const [, step = ''] = /db\.adminCommand\((.*)\)'/.exec(page) ?? [];
  await expect.poll(() => ask('rehearsal', JSON.parse(step)), WAIT).toBeDefined();
  await expect.poll(() => ask('rehearsal', COUNT, 'shop'), WAIT).toMatchObject({ n: 1 });
  expect(await ask('default', COUNT, 'shop')).toMatchObject({ n: 1 });
});
