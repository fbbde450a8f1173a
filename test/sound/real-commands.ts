// Ten of the most different sound sets, with real programs, through the real commands in a script.
// Each command must succeed, and the server must still have its rows afterwards.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { MEMBER, ROWS, STOCK_DATABASES, type StockDatabase } from '../rows/stock-databases.ts';
import { TIMEOUT } from '../scenarios/backups.ts';
import { withoutLedger } from '../scenarios/scenario-ledger.ts';
import type { Scenario, Stage } from '../scenarios/scenario.ts';
import { isRunning, type TestNamespace } from '../scenarios/test-namespace.ts';
import { manifestsOf, ROWS_OF_TABLE } from './sound-sets.ts';

type Program = Pick<StockDatabase, 'testImage' | 'write' | 'count'>;

const { postgres, redis, mongo } = STOCK_DATABASES;
const files: Program = {
  testImage: 'busybox',
  write: (namespace, mark) => namespace.shell(MEMBER, `seq ${ROWS} >/data/${mark}`),
  count: async (namespace, mark) =>
    Number(await namespace.shell(MEMBER, `cat /data/${mark} 2>/dev/null | wc -l`)),
};

const PROGRAMS: Readonly<Record<string, Program>> = {
  'client-url': files,
  'own-region': files,
  'unused-sentinel': redis,
  'empty-replica': redis,
  'redis-secret': redis,
  'pg-replica': postgres,
  'pgdata-secret': postgres,
  symlink: postgres,
  'dump-loop': postgres,
  'mongo-exporter': mongo,
};

const MONGO_ENV = Object.entries(mongo.env).map(([name, value]) => ({ name, value }));

/** The made-up images only run a shell, and the clients of test/rows ask the container `main`. */
const manifestTextOf = (name: string) =>
  JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifestsOf(name) })
    .replaceAll(
      /registry\.example\/shop\/files:1|percona\/mongodb_exporter:0.40/g,
      'localhost/busybox:1',
    )
    .replace('"name":"server"', '"name":"main"')
    .replace('"image":"mongo:8.0"', (image) => `${image},"env":${JSON.stringify(MONGO_ENV)}`);

class SoundSet {
  readonly stage: Stage;
  readonly #program: Program;

  constructor(stage: Stage, program: Program) {
    [this.stage, this.#program] = [stage, program];
  }

  settle = (namespace = this.stage.namespace) =>
    namespace.kubectl('rollout', 'status', 'sts/db', '--timeout=5m');

  /** Throws unless the command exits with 0, which a partial backup does not. */
  async run(...args: readonly string[]): Promise<void> {
    await this.stage.namespace.ordinal(...args);
    process.stdout.write(`ok ${this.stage.namespace.name}: ordinal ${args.join(' ')}\n`);
  }

  async expectRows(mark: string, rows: number, namespace = this.stage.namespace): Promise<void> {
    await this.settle(namespace);
    const count = await namespace.until(`${MEMBER} answers`, async () => {
      if (!isRunning(namespace.pod(MEMBER))) return false;
      return await this.#program.count(namespace, mark).catch(() => false as const);
    });
    expect(count, `the rows ${mark} in ${namespace.name}`).toBe(rows);
  }

  write = (mark: string, namespace: TestNamespace = this.stage.namespace) =>
    this.#program.write(namespace, mark);
}

async function stopMembers(set: SoundSet, name: string): Promise<void> {
  const { namespace, directory } = set.stage;
  const file = join(directory, 'db.json');
  writeFileSync(file, manifestTextOf(name));
  await namespace.cluster.api.ordinal(['lint', '-f', file]);
  await set.run('apply', '-f', file);
  await set.settle();
  await set.write('first');
  const replicas = await namespace.kubectl('get', 'sts/db', '-o', 'jsonpath={.spec.replicas}');
  await set.run('scale', 'sts/db', '--replicas=0');
  await namespace.until('the members are gone', () => !namespace.pod(MEMBER));
  await set.run('scale', 'sts/db', `--replicas=${replicas}`);
  await set.settle();
  await set.run('rollout', 'restart', 'sts/db');
  await set.settle();
  await set.run('delete', 'pod', MEMBER);
  await set.expectRows('first', ROWS);
}

async function copyVolumes(set: SoundSet): Promise<void> {
  const { cluster, location, otherNamespace } = set.stage;
  const source = [location, 'sts/db', ...TIMEOUT];
  await set.run('backup', ...source);
  await set.run('backup', ...source, '--without-snapshots');
  // The real cluster of the tests enforces no NetworkPolicy.
  const isolation = cluster.kind === 'real' ? ['--without-isolation'] : [];
  await set.run('backup', 'verify', ...source, ...isolation);
  await set.run('restore', ...source, '--new-name', 'copy', '--dry-run');
  await set.run('restore', ...source, '--new-namespace', 'rehearsal', '--isolated', '--dry-run');
  const copy = await otherNamespace();
  await set.run('restore', ...source, '--new-namespace', copy.name);
  await set.expectRows('first', ROWS, copy);
  await set.write('ofcopy', copy);
  await set.run('restore', ...source, '--new-namespace', copy.name, '--in-place');
  await set.expectRows('ofcopy', 0, copy);
  await copy.delete();
  await set.write('later');
  await set.run('restore', ...source, '--in-place');
  await set.expectRows('first', ROWS);
  await set.expectRows('later', 0);
}

async function moveAndReturn(set: SoundSet, name: string): Promise<void> {
  const peer = await set.stage.peerNamespace();
  const { context, api } = peer.cluster;
  await peer.cluster.loadImages(['node', 'busybox', PROGRAMS[name]!.testImage]);
  const { elsewhere } = ROWS_OF_TABLE[name] ?? {};
  if (elsewhere) await peer.apply(elsewhere);
  const move = [
    'move',
    'sts/db',
    '--to',
    context,
    '--other-kubeconfig',
    api.kubeconfig,
    ...TIMEOUT,
  ];
  await set.run(...move);
  await set.expectRows('first', ROWS, peer);
  await set.write('abroad', peer);
  await set.run(...move, '--back');
  await set.expectRows('abroad', ROWS);
}

export const soundScenarios = Object.entries(PROGRAMS).map(([name, program]): Scenario => ({
  name: `sound-${name}`,
  group: 'sound',
  profiles: ['plain'],
  images: ['node', program.testImage],
  needsPeer: true,
  timeoutMs: 3_600_000,
  run: (stage) =>
    withoutLedger(async () => {
      const set = new SoundSet(stage, program);
      await stopMembers(set, name);
      await copyVolumes(set);
      await moveAndReturn(set, name);
    }),
}));
