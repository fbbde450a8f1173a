// The operator of Cassandra with pods, in which its script runs with a stand-in for the database.
// test/databases/cassandra has the same with the real one.
import { chmodSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { at } from '../../support/source-files.ts';
import { follow, type Following } from '../support/kubectl.ts';
import { describeWithPods, ordinal, ordinalWords, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const manifest = (spec: object, name = 'shop') => ({
  apiVersion: 'databases.ordinal.dev/v1alpha1',
  kind: 'Cassandra',
  metadata: { name },
  spec: { version: '5.0.9', storage: '64Mi', image: 'host', ...spec },
});

describeWithPods('ordinal up', () => {
  const server = new TestServer();
  beforeAll(() => server.start());
  afterAll(() => server.dispose());

  test('the kind Cassandra is served from the start, and its operator starts with the first object', async () => {
    await server.kubectl('create', 'service', 'clusterip', 'shop', '--tcp=80');
    await server.apply(manifest({}));
    const is = /^Service shop already exists and does not belong to this Cassandra/;
    await server.untilField('cassandra shop', '{.status.conditions[0].message}', {
      is,
      seconds: 90,
    });
    expect(await server.field('service shop', '{.spec.ports[*].port}')).toBe('80');
  });
});

describeWithPods('a Cassandra, with the permissions that `ordinal install` gives', () => {
  const server = new TestServer('--controllers', '*,-cassandra');
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-stand-in-'));
  const container = {
    name: 'cassandra',
    command: ['env'],
    env: [
      { name: 'PATH', value: '/stand-in:/usr/bin:/bin' },
      { name: 'CASSANDRA_CONF', value: '/ordinal/superuser' }, // any folder
    ],
    readinessProbe: { periodSeconds: 1 },
    volumeMounts: [{ name: 'stand-in', mountPath: '/stand-in' }],
  };
  const volumes = [{ name: 'stand-in', hostPath: { path: folder } }];
  const spec = {
    racks: ['a', 'b'],
    nodes: 2,
    minReadySeconds: 0,
    resources: { requests: { memory: '512Mi' } },
    template: {
      spec: { containers: [container], volumes, securityContext: { $patch: 'replace' } },
    },
  };
  let operator: Following | undefined;
  let seen = 0;
  /** What the stand-ins have noted since the last time. */
  const calls = () => {
    const all = readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n');
    return all.slice(seen, (seen = all.length));
  };
  const command = (...args: string[]) => ordinal(args, { env: server.environment });
  const change = (fields: object) =>
    server.kubectl(
      'patch',
      'cassandra/shop',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: fields }),
    );
  const own = (part: string) =>
    ['Ready', 'Maintained']
      .map((type) => `{.status.conditions[?(@.type=="${type}")].${part}}`)
      .join(' ');
  const untilSays = async (reasons: string, name = 'shop') => {
    const generation = await server.field(`cassandra ${name}`, '{.metadata.generation}');
    const path = `{.status.observedGeneration} ${own('reason')}: ${own('message')}`;
    const is = new RegExp(`^${generation} ${reasons}`);
    await server.untilField(`cassandra ${name}`, path, { is, seconds: 100 });
  };
  const hostId = (pod: string, name = 'shop') =>
    server.field(`cassandra ${name}`, `{.status.hostIDs.${pod}}`);

  beforeAll(async () => {
    chmodSync(folder, 0o777);
    copyFileSync(at('test/databases/cassandra/stand-in.mjs'), join(folder, 'stand-in.mjs'));
    for (const name of ['cassandra', 'nodetool']) {
      const script = `#!/bin/sh\nexec '${process.execPath}' /stand-in/stand-in.mjs ${name} "$@"\n`;
      writeFileSync(join(folder, name), script, { mode: 0o755 });
    }
    await server.start();
    const installed = await ordinal([
      'install',
      '--image=none',
      '--replicas=0',
      '--with=cassandra',
    ]);
    await server.apply(installed.stdout);
    const token = await server.kubectl(
      'create',
      'token',
      'cassandra-operator',
      '-n',
      'ordinal-system',
    );
    const config = JSON.parse(await server.kubectl('config', 'view', '--raw', '-o', 'json'));
    config.users[0].user = { token: token.trim() };
    writeFileSync(join(folder, 'kubeconfig'), JSON.stringify(config));
    const words = ['controller', '--operator=cassandra', `--kubeconfig=${folder}/kubeconfig`];
    operator = follow([...ordinalWords, ...words], {});
    await server.kubectl(
      'wait',
      '--for=condition=Established',
      'crd/cassandras.databases.ordinal.dev',
    );
  });
  afterAll(async () => {
    await operator?.stop();
    await server.dispose();
    rmSync(folder, { recursive: true, force: true });
  });

  test('a ring starts with one node, which gets its superuser before the next node joins', async () => {
    await server.apply(manifest(spec));
    await untilSays('Ready Maintained');
    const password = atob(await server.field('secret shop-superuser', '{.data.password}'));
    expect([...new Set(calls())]).toEqual([
      'shop-a-0: starts without data',
      `shop-a-0: CREATE ROLE IF NOT EXISTS 'admin' WITH PASSWORD = '${password}' AND LOGIN = true AND SUPERUSER = true`,
      'shop-a-0: ALTER ROLE cassandra WITH SUPERUSER = false AND LOGIN = false',
      expect.stringContaining('shop-a-0: ALTER KEYSPACE system_auth'),
      'shop-b-0: fetches data',
    ]);
  });

  test('a stopped ring is backed up, follows whenDeleted, and starts with the same nodes', async () => {
    const ids = () => server.field('cassandra shop', '{.status.hostIDs}');
    const before = await ids();
    await change({ stopped: true, nodes: 1 });
    await untilSays('Stopped');
    expect(await server.kubectl('get', 'pods', '-o=name')).toBe('');
    const backup = await command('backup', join(folder, 'stopped'), 'cassandra/shop');
    expect(backup, backup.stderr).toMatchObject({ code: 0 });
    for (const [whenDeleted, is] of [
      ['Delete', /^OrdinalSet$/],
      ['Retain', /^$/],
    ] as const) {
      await change({ whenDeleted });
      const owner = '{.metadata.ownerReferences[*].kind}';
      await server.untilField('pvc data-shop-b-0', owner, { is, seconds: 60 });
    }
    expect(await server.kubectl('get', 'pods', '-o=name')).toBe('');
    await change({ stopped: false, nodes: 2 });
    await untilSays('Ready Maintained');
    expect(await ids()).toBe(before);
    expect(calls().join()).not.toMatch(/decommission|without data|fetches/);
  });

  test('`plan` shows what the operator and its sets would do', async () => {
    const plan = (fields: object) =>
      ordinal(['plan', '-f', '-'], {
        env: server.environment,
        stdin: JSON.stringify(manifest({ ...spec, ...fields })),
      });
    expect(await plan({})).toMatchObject({ code: 0 });
    const { stdout } = await plan({ nodes: 3, config: { concurrent_reads: 16 } });
    expect(stdout).toContain('nodes that join one after the other: shop-a-1');
    expect(stdout).toMatch(/ordinalset\/shop-b in default will be changed[^]*shop-b-0 restarts/);
    const refused = await plan({ config: { seed_provider: [] } });
    expect(refused).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('set by the operator'),
    });
  });

  test('a seed whose PVC and pod are deleted by hand rejoins as a replacement for its old host ID', async () => {
    const dead = await hostId('shop-a-0');
    await server.kubectl('delete', 'pvc/data-shop-a-0', '--wait=false');
    await server.kubectl('delete', 'pod/shop-a-0', '--wait=false');
    await until('another ID', async () => (await hostId('shop-a-0')) !== dead, {
      seconds: 100,
      everyMs: 300,
    });
    await untilSays('Ready Maintained');
    expect(calls()).toEqual([`shop-a-0: replaces ${dead}`, 'shop-a-0: repair --full']);
  });

  test('a restore under another name has the same data and password, but new keys', async () => {
    const place = join(folder, 'backups');
    expect(await command('backup', place, 'cassandra/shop')).toMatchObject({ code: 0 });
    // The stand-ins gossip through a shared folder.
    const restored = await command('restore', place, '--new-name=copy', '--may-reach-original');
    expect(restored).toMatchObject({ code: 0 });
    await untilSays('Ready Maintained', 'copy');
    expect(await hostId('copy-b-0', 'copy')).toBe(await hostId('shop-b-0'));
    expect(calls()).toEqual([]);
    const differs = async (part: string) =>
      (await server.field(`secret shop-${part}`, '{.data}')) !==
      (await server.field(`secret copy-${part}`, '{.data}'));
    expect([await differs('superuser'), await differs('tls')]).toEqual([false, true]);
  });

  test('deleting a Cassandra runs no decommission, and keeps the data unless whenDeleted is Delete', async () => {
    const kept = () =>
      server.kubectl(
        'get',
        'pods,pvc,secrets,cm,svc',
        '-o',
        'name',
        '-l',
        'databases.ordinal.dev/cassandra=copy',
      );
    await server.kubectl('delete', 'cassandra/copy', '--cascade=foreground');
    expect((await kept()).replaceAll(/^.*\//gm, '').split('\n')).toEqual([
      'data-copy-a-0',
      'data-copy-b-0',
      'copy-applied-login',
      'copy-ca-key',
      'copy-superuser',
      'copy-tls',
      'copy-ca',
      'copy-ring',
      '',
    ]);
    await server.apply(manifest({ ...spec, whenDeleted: 'Delete' }, 'copy'));
    await untilSays('Ready Maintained', 'copy');
    await server.kubectl('delete', 'cassandra/copy');
    await until('nothing is left', async () => (await kept()) === '', {
      seconds: 90,
      everyMs: 300,
    });
    expect(calls()).toEqual([]);
  });

  test('a broken configuration is reported by `why`, and its fix rolls out although the node is failing', async () => {
    const untouched = await server.field('pod shop-b-0', '{.metadata.uid}');
    await change({ config: { broken: 1 } });
    await untilSays('NodeFails .*shop-a-0 exited with code 3: .*remove \\[broken\\]');
    const { stdout } = await command('why', 'cassandra/shop');
    expect(stdout).toMatch(
      /^cassandra\/shop in default: not ready\n {2}shop-a-0 [^]*ordinalset\/shop-b in/,
    );
    await change({ config: null });
    await untilSays('Ready Maintained');
    expect(await server.field('pod shop-b-0', '{.metadata.uid}')).toBe(untouched);
  });

  test('a deleted Secret is reported and not replaced', async () => {
    for (const name of ['shop-superuser', 'shop-tls']) {
      const { data } = JSON.parse(await server.kubectl('get', 'secret', name, '-o', 'json'));
      await server.kubectl('delete', 'secret', name);
      await server.kubectl('annotate', 'cassandra/shop', `without-${name}=true`);
      await untilSays(`SecretMissing .*Secret ${name} is missing`);
      expect((await command('why', 'cassandra/shop')).stdout).not.toContain(
        'continues automatically',
      );
      await server.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, data });
    }
    await untilSays('Ready Maintained');
    expect(await server.field('secret shop-superuser', '{.metadata.labels}')).toBe('');
  });

  test('a node does not start on a volume with a host ID that the ring does not know', async () => {
    const own = await hostId('shop-b-0');
    const writeHostId = (id: string) =>
      server.kubectl(
        'exec',
        'shop-b-0',
        '--',
        'sh',
        '-c',
        `echo ${id} >/var/lib/cassandra/host-id`,
      );
    await writeHostId('0'.repeat(36));
    await server.kubectl('delete', 'pod/shop-b-0');
    await until(
      'the node refuses to start',
      async () => (await server.run(['logs', 'shop-b-0'])).stdout.includes('Not starting'),
      { seconds: 60, everyMs: 300 },
    );
    await untilSays('ForeignVolume .*pvc/data-shop-b-0');
    await writeHostId(own);
    await untilSays('Ready Maintained');
  });

  test('`kubectl scale` decommissions a Cassandra node before its pod and its volume are deleted', async () => {
    await server.kubectl('scale', 'cassandra/shop', '--replicas=1');
    await untilSays('Ready Maintained');
    expect([...new Set(calls())]).toEqual([
      'shop-b-0: TRUNCATE system.transferred_ranges_v2',
      'shop-b-0: decommission --force',
    ]);
    expect(await server.kubectl('get', 'pods,pvc', '-o', 'name')).not.toContain('shop-b-0');
  });
});
