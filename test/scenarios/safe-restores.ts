// A copy that leaves production alone, and restores in place that end with the data of the backup.
// The scenarios run the commands that the refusals print.
import { expect } from 'vitest';
import { TIMEOUT } from './backups.ts';
import { surroundings } from './rehearsal.ts';
import type { Scenario, Stage } from './scenario.ts';
import { headlessService, sized, SLEEP, TestSet, withMemory } from './test-set.ts';

const common = { profiles: ['hardened'], needsImages: true } as const;

const probing = (script: string) => ({
  readinessProbe: { exec: { command: ['sh', '-c', script] }, periodSeconds: 1, timeoutSeconds: 5 },
});

const restoring = ({ cluster, namespace, location, db }: Stage, ...options: string[]) =>
  cluster.api.tryOrdinal([
    'restore',
    location,
    db.word,
    '-n',
    namespace.name,
    '--in-place',
    '--min-ready=2s',
    ...TIMEOUT,
    ...options,
  ]);

/** The arguments of each kubectl command in a message. */
const commandsIn = (text: string) =>
  [...text.matchAll(/(?<=`|&& )kubectl (.*?)(?=`| && )/g)].map(([, line = '']) =>
    (line.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replace(/^'|'$/g, '')),
  );

const SERVER = `mkdir -p /data/www/cgi-bin && cd /data/www
printf '%s\\n' '#!/bin/sh' 'touch /data/from-$QUERY_STRING; echo' >cgi-bin/write; chmod +x cgi-bin/write
trap exit TERM; httpd -f -p 8080 & wait`;
const WORKER = `trap exit TERM
while :; do timeout 2 wget -qO- "http://$DB:8080/cgi-bin/write?$OWN"; sleep 1; done`;

const copyApart: Scenario = {
  ...common,
  name: 'copy-apart',
  withoutController: true,
  images: ['node'],
  async run({ cluster, db, namespace, location, otherNamespace }) {
    const env = [
      { name: 'DB', value: `front.${namespace.name}.svc.cluster.local` },
      { name: 'OWN', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
    ];
    await namespace.apply(surroundings(namespace, 's3://shop'));
    await db.start(1, { container: { command: ['sh', '-c', SERVER] } });
    const container = { command: ['sh', '-c', WORKER], env };
    await new TestSet(namespace, 'worker').apply({ claims: {}, container, spec: { replicas: 1 } });
    const subject = `namespace/${namespace.name}`;
    await namespace.ordinal('backup', location, subject, ...TIMEOUT);

    const copy = await otherNamespace();
    const restore = ['restore', location, subject, `--new-namespace=${copy.name}`, ...TIMEOUT];
    const { code, stderr } = await cluster.api.tryOrdinal(restore);
    expect(`${code} ${stderr}`).toMatch(/^0 .*in these objects: StatefulSet worker\./s);
    await db.copyIn(copy).running([0]);
    const hasCopyWritten = async (set: TestSet) =>
      (await set.shell(0, 'ls /data')).includes(`from-${copy.name}`);
    await copy.until('the worker writes to the copy', () => hasCopyWritten(db.copyIn(copy)));
    expect(await hasCopyWritten(db)).toBe(false);
    const states = () => copy.kubectl('get', 'cronjob,ingress', '-o=jsonpath={..suspend}{..host}');
    expect(await states()).toBe('true');

    await cluster.api.kubectl(commandsIn(stderr).find(([verb]) => verb === 'patch')!);
    expect(await cluster.api.tryOrdinal([...restore, '--may-reach-original'])).toMatchObject({
      code: 0,
    });
    expect(await states()).toBe(`false${namespace.name}.example`);
  },
};

/** Version 2 drops a file, without which version 1 crashes. */
const MIGRATES = `if [ $VERSION = 2 ]; then rm -f /data/column; touch /data/migrated
elif [ -e /data/migrated ]; then exit 1; else touch /data/column; fi; touch /tmp/up; ${SLEEP}`;

const stuckRollback: Scenario = {
  ...common,
  name: 'restore-after-rollback',
  images: ['node', 'redis'],
  changing: /column|migrated/,
  async run(stage) {
    const { cluster, db, namespace, location } = stage;
    const versioned = (version: string, image: string) => ({
      version,
      container: { image, command: ['sh', '-c', MIGRATES], ...probing('test -e /tmp/up') },
    });
    await db.start(2, { kind: 'OrdinalSet', ...versioned('1', cluster.shellImage) });
    await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
    await db.apply(versioned('2', 'localhost/redis:1'));
    await db.settled([0, 1]);
    await namespace.ordinal('rollout', 'undo', db.word);
    await namespace.until('the rollback is stuck', () =>
      db.pod(1)?.status?.containerStatuses?.some(({ restartCount }) => restartCount > 0),
    );
    const { code, stderr } = await restoring(stage);
    expect(`${code} ${stderr}`).toMatch(/^0 .*has not reached db-0, so the restore finishes it/s);
    expect(await db.versions([0, 1])).toEqual(['1', '1']);
    for (const ordinal of [0, 1]) await db.shell(ordinal, 'test -e /data/column');
  },
};

const redis = (appendOnly: string) => ({
  container: {
    image: 'localhost/redis:1',
    command: ['redis-server', '--dir', '/data', '--appendonly', appendOnly],
    ...probing('redis-cli ping | grep PONG'),
  },
});

const ignoredDump: Scenario = {
  ...common,
  name: 'restore-redis-dump',
  withoutController: true,
  images: ['node', 'redis'],
  changing: /\.rdb|append/,
  async run(stage) {
    const { cluster, db, namespace, location } = stage;
    const setAppendOnly = async (value: string) => {
      await db.apply(redis(value));
      await db.settled([0]);
    };
    await db.start(1, redis('no'));
    await db.shell(0, 'redis-cli set orders 7 && redis-cli save');
    await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
    await setAppendOnly('yes');
    const { code, stderr } = await restoring(stage);
    expect(`${code} ${stderr}`).toMatch(/^1 .*would start empty/s);

    const [turnOn, info] = commandsIn(stderr);
    await setAppendOnly('no');
    expect(await restoring(stage)).toMatchObject({ code: 0 });
    await cluster.api.kubectl(turnOn!);
    await namespace.until('the append-only file is written', async () =>
      /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await cluster.api.kubectl(info!)),
    );
    await setAppendOnly('yes');
    expect(await db.shell(0, 'redis-cli get orders')).toContain('7');
  },
};

const MARIADB = '--no-defaults --datadir=/data/db --innodb-log-file-size=8M';
const SQL = 'mariadb --no-defaults -S /tmp/socket -uroot -Ne';
/** Like the entrypoints of public images, it bootstraps if the member has the mark. */
const GALERA = `new=; if [ $HOSTNAME = db-0 ] && [ ! -d /data/db ]; then new=--wsrep-new-cluster
  mariadb-install-db ${MARIADB} --auth-root-authentication-method=normal --skip-test-db; fi
mkdir -p /data/db; grep -qs 'safe_to_bootstrap: 1' /data/db/grastate.dat && new=--wsrep-new-cluster
exec mariadbd ${MARIADB} --socket=/tmp/socket --pid-file=/tmp/pid --binlog-format=ROW --wsrep-on $new \\
  --wsrep-provider=/usr/lib/libgalera_smm.so --wsrep-provider-options=gcache.size=8M \\
  --wsrep-cluster-address=gcomm://db-0.db,db-1.db --wsrep-node-address=$IP`;

const galeraBootstrap: Scenario = {
  ...common,
  name: 'restore-galera',
  withoutController: true,
  onlyInFullRun: true,
  images: ['node', 'mariadb'],
  changing: /(^|\/)db\//,
  async run(stage) {
    const { cluster, db, namespace, location } = stage;
    const { spec, ...service } = headlessService('db');
    await namespace.apply([{ ...service, spec: { ...spec, publishNotReadyAddresses: true } }]);
    const container = {
      image: 'localhost/mariadb:1',
      command: ['sh', '-c', GALERA],
      env: [{ name: 'IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }],
      ...withMemory('512Mi'),
      ...probing(`${SQL} 'show status' | grep Synced`),
    };
    const pod = { terminationGracePeriodSeconds: 60 };
    await db.start(2, { container, pod, claims: { data: sized('512Mi') } });
    await db.shell(0, `${SQL} 'create database shop; create table shop.orders as select 7'`);
    await namespace.ordinal('backup', location, db.word, '--without-snapshots', ...TIMEOUT);
    await db.running([0, 1]);
    await db.shell(0, `${SQL} 'drop table shop.orders'`);
    const before = db.identities([0, 1]);
    const { code, stderr } = await restoring(stage);
    expect(`${code} ${stderr}`).toMatch(/^1 .*none in the backup is safe to bootstrap/s);
    expect(db.identities([0, 1])).toEqual(before);

    const restored = restoring(stage, '--allow-data-loss');
    await namespace.until('why names the bootstrap', async () => {
      const { stdout } = await cluster.api.tryOrdinal(['why', '-n', namespace.name]);
      return stdout.includes('find no running Galera cluster');
    });
    const [mark, restart] = commandsIn(stderr);
    await namespace.until('the member is marked', () =>
      cluster.api.kubectl(mark!).then(
        () => true,
        () => false,
      ),
    );
    await cluster.api.kubectl(restart!);
    expect(await restored).toMatchObject({ code: 0 });
    for (const ordinal of [0, 1])
      expect(await db.shell(ordinal, `${SQL} 'select * from shop.orders'`)).toContain('7');
  },
};

export const safeRestoreScenarios = [copyApart, stuckRollback, ignoredDump, galeraBootstrap];
