// Stock databases whose PVC is mounted above the volume that their image declares. Each follows the
// advice of `why` to its end: the dump, the mount, and loading the dump.
import { expect } from 'vitest';
import {
  clickhouse,
  STOCK_DATABASES,
  ROWS,
  type StockDatabase,
} from '../../rows/stock-databases.ts';
import { hardening } from '../profiles.ts';
import type { Scenario, Stage } from '../scenario.ts';
import { headlessService, sized } from '../test-set.ts';
import { STS } from './situation.ts';
import { askWhy, untilWhy } from './user.ts';

const { postgres, mariadb, mongo } = STOCK_DATABASES;
const USER = {
  runAsUser: 999,
  runAsGroup: 999,
  fsGroup: 999,
  fsGroupChangePolicy: 'OnRootMismatch',
};

interface Layout {
  readonly mountPath: string | undefined;
  readonly subPath?: string | undefined;
  readonly PGDATA?: string | undefined;
}

async function start(
  { db, namespace }: Stage,
  database: StockDatabase,
  { PGDATA, ...mount }: Layout,
) {
  const variables = Object.entries({ ...database.env, ...(PGDATA && { PGDATA }) });
  const container = {
    image: database.image,
    command: undefined,
    env: variables.map(([name, value]) => ({ name, value })),
    resources: { requests: { cpu: '5m', memory: '16Mi' }, limits: { cpu: '1', memory: '768Mi' } },
    readinessProbe: { tcpSocket: { port: database.port }, periodSeconds: 1 },
    volumeMounts: [{ name: 'data', ...mount }],
  };
  const guard = Object(hardening(namespace.profile).pod).securityContext as object | undefined;
  const pod = {
    terminationGracePeriodSeconds: 30,
    ...(guard && { securityContext: { ...guard, ...USER } }),
  };
  await db.apply({ ...STS, spec: { replicas: 1 }, claims: { data: sized('1Gi') }, container, pod });
  await namespace.kubectl('rollout', 'status', db.word, '--timeout=240s');
}

/** Takes a dump, and returns the function that loads it. The other images have no tool for that. */
async function dump({ db, namespace }: Stage, database: StockDatabase) {
  if (database !== postgres) return () => database.write(namespace, 'kept');
  const text = await db.shell(0, 'pg_dump -h 127.0.0.1 -U postgres');
  const load = ['exec', '-i', '-n', namespace.name, 'db-0', '--', 'psql', '-U', 'postgres'];
  return () => namespace.cluster.api.kubectl(load, text);
}

const loweredMount = (database: StockDatabase): Scenario => ({
  name: `lowered-mount-${database.name}`,
  profiles: ['plain', 'hardened'],
  // Only containerd covers the PVC by default.
  needsRealCluster: true,
  images: [database.testImage],
  async run(stage) {
    const { db, namespace } = stage;
    await namespace.apply([headlessService('db')]);
    await start(stage, database, { mountPath: database.directory.replace(/\/\w+$/, '') });
    await database.write(namespace, 'kept');
    const { text } = await untilWhy(stage, db.word, [
      'why advises a dump and a subPath',
      (answer) => /take a dump .* first, then mount the PVC at \S+ with subPath/.test(answer.text),
    ]);
    const advised = (words: string) => new RegExp(`${words} ([\\w/]+)`).exec(text)?.[1];
    const load = await dump(stage, database);
    await start(stage, database, {
      mountPath: advised('mount the PVC at'),
      subPath: advised('subPath:'),
      PGDATA: advised('set PGDATA to'),
    });
    await load();
    await namespace.kubectl('rollout', 'restart', db.word);
    await namespace.kubectl('rollout', 'status', db.word, '--timeout=240s');
    expect(await database.count(namespace, 'kept')).toBe(ROWS);
    expect((await askWhy(stage, db.word)).text).toBe('');
  },
});

export const loweredMounts = [postgres, mariadb, mongo, clickhouse].map(loweredMount);
