// Backups of a set that is being written to, restored beside it, and what a killed command leaves.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { probeSandbox } from '../../../src/cluster/node/runtime/sandbox/probe-sandbox.ts';
import { startS3Server } from '../../../src/tools/backup/testing/s3-server.ts';
import { runCommand } from '../support/kubectl.ts';
import { nodeMount, nodeVolume, shell, WAIT_FOR_TERM } from '../support/manifests.ts';
import { describeWithPods, ordinal, ordinalWords, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const { volumeSizes } = (await probeSandbox()).runtime;

/**
 * Two files that are never more than a line apart, and files of all sorts. At full speed it takes a
 * whole core, so only the test of the moment asks for that.
 */
const WRITER = `cd /data
[ -e odd ] || {
  mkdir odd
  printf 'tab\\tand more' >"$(printf 'odd/a "name"\\n\\351')"
  truncate -s 20M odd/sparse; echo end >>odd/sparse
  ln odd/sparse odd/link; ln -s ../nowhere odd/symbolic; mkfifo odd/fifo
  chown 12:345 odd/link; chmod 4751 odd/link; touch -d 2001-02-03T04:05:06 odd
}
(while :; do echo x >>first; echo x >>second; [ -e /tmp/fast ] || sleep 0.1; done) &
${WAIT_FOR_TERM}`;

const set = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'web' },
  spec: {
    serviceName: 'web',
    replicas: 2,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        containers: [
          shell(WRITER, {
            envFrom: [{ configMapRef: { name: 'settings' } }],
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
          }),
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Mi' } } },
      },
    ],
  },
};
const settings = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'settings' },
  data: { COLOR: 'blue' },
};

/** All that `tar` would tell of the files that do not change. */
const LISTING = `cd /data/odd && ls -lnR --full-time --quoting-style=c | grep -v '^total' &&
  cat odd* sparse | cksum && du -k sparse | cut -f 1`;

describeWithPods('backups', () => {
  const server = new TestServer('--detach');
  const place = mkdtempSync(join(tmpdir(), 'ordinal-backups-'));
  const run = (...args: string[]) => ordinal(args, { env: server.environment });
  const succeed = async (...args: string[]) => {
    const { code, stdout, stderr } = await run(...args);
    if (code !== 0) throw new Error(`ordinal ${args.join(' ')}: ${stderr}`);
    return stdout;
  };
  const inPod = async (pod: string, script: string, namespace = 'default') =>
    (await server.kubectl('exec', '-n', namespace, pod, '--', 'sh', '-c', script)).trim();
  const inMembers = (script: string) =>
    Promise.all(['web-0', 'web-1'].map((pod) => inPod(pod, script)));
  const leftovers = async () =>
    await server.kubectl('get', 'jobs,volumesnapshots,volumesnapshotcontents', '-A', '-o', 'name');

  beforeAll(async () => {
    await server.start();
    for (const object of [settings, set]) await server.apply(object);
    await server.kubectl('rollout', 'status', 'statefulset/web', '--timeout=60s');
  });
  afterAll(async () => {
    rmSync(place, { recursive: true, force: true });
    await server.dispose();
  });

  test('a set is restored into another namespace, with all its volumes from the same point in time', async () => {
    await inMembers(
      'touch /tmp/fast; until [ $(wc -l </data/first) -gt 5000 ]; do sleep 0.05; done',
    );
    expect(await succeed('backup', place, 'sts/web')).toMatch(/^\S+-default\.web: 4 objects and /);
    await inMembers('rm /tmp/fast');
    expect(await leftovers()).toBe('');
    await succeed('restore', place, 'sts/web', '--new-namespace', 'copy');
    await server.kubectl('rollout', 'status', 'sts/web', '-n', 'copy', '--timeout=60s');
    expect(await inPod('web-1', LISTING, 'copy')).toBe(await inPod('web-1', LISTING));
    expect(await inPod('web-1', 'echo $COLOR', 'copy')).toBe('blue');
    const owners = async (namespace: string) => {
      const path = 'jsonpath={.metadata.managedFields[*].manager}';
      const settingsOf = ['get', 'configmap', 'settings', '-n', namespace];
      return await server.kubectl(...settingsOf, '--show-managed-fields', '-o', path);
    };
    expect(await owners('default')).toMatch(/^kubectl/);
    expect(await owners('copy')).toBe(await owners('default'));
  });

  test('a backup can be verified and read with sha256sum and tar alone', async () => {
    const [backup = ''] = readdirSync(place);
    const script = `cd "$1" && sha256sum --quiet -c SHA256SUMS && cd volumes/default || exit
      for file in first second; do
        if [ -e data-web-0.tar.zst.000000 ]; then cat data-web-0.tar.* | zstd -dq
        else cat data-web-0.tar.* | gzip -d; fi | tar -xO "./$file" | wc -l
      done`;
    const read = await runCommand(['sh', '-c', script, 'sh', join(place, backup)], {});
    const [first = 0, second = 0] = read.stdout.split('\n').map(Number);
    expect(read).toMatchObject({ code: 0, stderr: '' });
    expect(second).toBeGreaterThan(0);
    expect([0, 1]).toContain(first - second);
  });

  test.skipIf(!volumeSizes)('a volume is read again only when a file has changed', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ordinal-backups-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const volumeMounts = [{ name: 'data', mountPath: '/data' }];
    const containers = [shell(`echo old >/data/rows; ${WAIT_FOR_TERM}`, { volumeMounts })];
    const labels = { app: 'calm' };
    const template = { metadata: { labels }, spec: { containers } };
    const spec = { ...set.spec, replicas: 1, selector: { matchLabels: labels }, template };
    await server.apply({ ...set, metadata: { name: 'calm' }, spec });
    await server.kubectl('rollout', 'status', 'statefulset/calm', '--timeout=60s');
    const inBackup = async (script: string) => {
      await succeed('backup', folder, 'sts/calm');
      const last = join(folder, readdirSync(folder).toSorted().at(-1) ?? '');
      return (await runCommand(['sh', '-c', `cd "$1" && ${script}`, 'sh', last], {})).stdout;
    };
    const part = 'volumes/default/data-calm-0.tar.*0';
    const hasStamps = 'grep -q stamps index/default/data-calm-0.json';
    // A part that only the last backup can have, once the file is old enough to be relied on.
    const mark = `${hasStamps} && echo marked >$(echo ${part}) && echo done &&
      sha256sum $(find * -type f ! -name SHA256SUMS) >SHA256SUMS`;
    await until('the state is noted', async () => (await inBackup(mark)) === 'done\n');
    expect(await inBackup(`sha256sum --quiet -c SHA256SUMS && cat ${part}`)).toBe('marked\n');

    // Of the same size and time, and as long ago.
    const rewrite = 'cp -p rows /tmp && echo new 1<>rows && touch -r /tmp/rows rows';
    await inPod('calm-0', `cd /data && ${rewrite} && sleep 3`);
    expect(await inBackup(`${hasStamps} && tar -xOf ${part} ./rows`)).toBe('new\n');

    // Snapshots omit this file, until its new path makes a backup read it again.
    const create = 'mkdir /data/a && yes | head -c 17M | tee /data/a/large | cksum && sleep 3';
    const sum = await inPod('calm-0', create);
    const large = (parent: string) =>
      `cat volumes/default/* >../all && tar -xOf ../all ./${parent}/large | cksum && rm ../all`;
    rmSync(folder, { recursive: true });
    for (const _ of ['read', 'reused']) expect((await inBackup(large('a'))).trim()).toBe(sum);
    await inPod('calm-0', 'mv /data/a /data/b');
    expect((await inBackup(large('b'))).trim()).toBe(sum);
    expect(await leftovers()).toBe('');
    await server.kubectl('delete', 'sts/calm', 'pvc/data-calm-0');
  });

  test('a damaged part is reported for its own PVC only', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ordinal-backups-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const damage =
      'cp -r "$1"/* "$2" && for part in "$2"/*/volumes/*/data-web-0.*; do echo x >>$part; done';
    await runCommand(['sh', '-c', damage, 'sh', place, folder], {});
    const { stderr } = await run('restore', folder, 'sts/web', '--new-namespace', 'damaged');
    expect(stderr).toMatch(/not restored: \S+ damaged\/data-web-0: the backup \S+ is damaged/);
    expect(stderr).toMatch(/StatefulSet damaged\/web: it must not start without .*data-web-0/);
    await server.kubectl('delete', 'namespace', 'damaged', '--wait=false');
  });

  test('a restore never overwrites existing data', async () => {
    const { code, stderr } = await run('restore', place, 'sts/web');
    expect(code).toBe(1);
    expect(stderr).toContain('default/data-web-0, default/data-web-1 (replace the data of the set');
    const repeated = await run('restore', place, 'sts/web', '--new-namespace', 'copy');
    expect(repeated.stderr).toMatch(
      /no data was written to .*: copy\/data-web-0, copy\/data-web-1/,
    );
    expect(repeated).toMatchObject({ code: 1, stdout: '' });
    const other = await run('restore', place, 'sts/web', '--ordinal', '7');
    expect(other).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('no data of default/web-7'),
    });
  });

  test('one member is restored in place, also on a second attempt, while the others keep running', async () => {
    const uidOf = async (pod: string) =>
      await server.kubectl('get', 'pod', pod, '-o', 'jsonpath={.metadata.uid}');
    const before = [await uidOf('web-0'), await uidOf('web-1')];
    const listing = await inPod('web-1', LISTING);
    const s3 = await startS3Server('bucket');
    onTestFinished(() => s3.stop());
    const env = { ...server.environment, ...s3.environment };
    expect(await ordinal(['backup', 's3://bucket', 'sts/web'], { env })).toMatchObject({ code: 0 });
    await inPod('web-1', 'rm -r /data/odd/sparse; echo new >/data/later');
    const held = async () => await server.kubectl('get', 'pod', 'web-1', '-o', 'yaml');
    /** Sends the signal when the member has stopped and its new data is being unpacked. */
    const interrupt = async (signal: NodeJS.Signals) => {
      const [command = '', ...first] = ordinalWords;
      const all = [...first, 'restore', 's3://bucket', 'sts/web', '--ordinal', '1'];
      const child = spawn(command, all, { env: { ...process.env, ...env }, stdio: 'ignore' });
      const ended = once(child, 'exit');
      s3.beforeDownload = async (key) => {
        if (!key.includes('/volumes/') || !(await held()).includes('deletionTimestamp')) return;
        if (!child.killed) child.kill(signal);
        await ended;
      };
      await ended;
    };
    await interrupt('SIGINT');
    await until('it has a new pod', async () => (await uidOf('web-1')) !== before[1]);
    await server.kubectl('rollout', 'status', 'sts/web', '--timeout=60s');
    expect(await inPod('web-1', 'ls -A /data')).toBe('first\nlater\nodd\nsecond');
    before[1] = await uidOf('web-1');
    await interrupt('SIGKILL');
    const words = ['restore', place, 'sts/web', '--ordinal', '1'];
    const [job = ''] = (await leftovers()).split('\n');
    await server.kubectl('patch', job, '-p', '{"spec":{"activeDeadlineSeconds":1}}');
    await until('its job is gone', async () => (await leftovers()) === '');
    expect(await uidOf('web-1')).toBe(before[1]);
    expect(await held()).toContain('deletionTimestamp');
    expect(await succeed(...words)).toMatch(/^restored the data of web-1 from backup /);
    await until('it is another pod', async () => (await uidOf('web-1')) !== before[1]);
    await server.kubectl('rollout', 'status', 'sts/web', '--timeout=60s');
    expect(await inPod('web-1', LISTING)).toBe(listing);
    expect(await inPod('web-1', 'ls /data')).toBe('first\nodd\nsecond');
    expect(await uidOf('web-0')).toBe(before[0]);
  }, 240_000); // A backup and three restores run beside members that write all the time.

  test('a scaled-down member can be restored, and has the restored data after a scale-up', async () => {
    await inPod('web-1', 'echo new >/data/later');
    await server.kubectl('scale', 'sts/web', '--replicas=1');
    await server.kubectl('wait', '--for=delete', 'pod/web-1', '--timeout=20s');
    await succeed('restore', place, 'sts/web', '--ordinal', '1');
    await server.kubectl('scale', 'sts/web', '--replicas=2');
    await server.kubectl('rollout', 'status', 'sts/web', '--timeout=60s');
    expect(await inPod('web-1', 'ls /data')).toBe('first\nodd\nsecond');
  });

  test.runIf(volumeSizes)('a raw block volume is restored byte for byte', async () => {
    const device = shell(WAIT_FOR_TERM, {
      volumeDevices: [{ name: 'disk', devicePath: '/dev/xvda' }],
    });
    const accessModes = ['ReadWriteOnce'];
    const size = { requests: { storage: '24Mi' } };
    const template = {
      metadata: { name: 'disk' },
      spec: { accessModes, volumeMode: 'Block', resources: size },
    };
    await server.apply({
      ...set,
      metadata: { name: 'raw' },
      spec: {
        serviceName: 'raw',
        selector: { matchLabels: { app: 'raw' } },
        template: { metadata: { labels: { app: 'raw' } }, spec: { containers: [device] } },
        volumeClaimTemplates: [template],
      },
    });
    await server.kubectl('rollout', 'status', 'sts/raw', '--timeout=60s');
    await inPod('raw-0', 'head -c 3M /dev/urandom | dd of=/dev/xvda bs=1M seek=9; sync');
    await succeed('backup', place, 'sts/raw');
    await succeed('restore', place, 'sts/raw', '--new-namespace', 'copy');
    await server.kubectl('rollout', 'status', 'sts/raw', '-n', 'copy', '--timeout=60s');
    const sum = await inPod('raw-0', 'cksum </dev/xvda');
    expect(await inPod('raw-0', 'cksum </dev/xvda', 'copy')).toBe(sum);
    expect(sum).toMatch(new RegExp(` ${24 * 2 ** 20}$`));
    const [backup = ''] = readdirSync(place).filter((name) => name.endsWith('.raw'));
    const read = 'cd "$1"; if [ -e *.zst.000000 ]; then cat * | zstd -dq; else cat * | gzip -d; fi';
    const folder = join(place, backup, 'volumes/default');
    const argv = ['sh', '-c', `(${read}) | cksum`, 'sh', folder];
    expect((await runCommand(argv, {})).stdout.trim()).toBe(sum);
  });

  test('a killed backup leaves no backup that looks complete, and its leftovers expire', async () => {
    const before = readdirSync(place);
    const [command = '', ...words] = ordinalWords;
    const hold = '--after=until [ -e /tmp/killed ]; do sleep 0.1; done';
    const child = spawn(command, [...words, 'backup', place, 'sts/web', hold], {
      env: { ...process.env, ...server.environment },
      stdio: 'ignore',
    });
    await until('it has begun', async () => (await leftovers()).includes('volumesnapshot.'));
    child.kill('SIGKILL');
    await inMembers('touch /tmp/killed');
    await until('its files are gone', () => readdirSync(place).join() === before.join());
    // A minute passes.
    const [job = ''] = (await leftovers()).split('\n');
    await server.kubectl('patch', job, '-p', '{"spec":{"activeDeadlineSeconds":1}}');
    await until('its objects are gone', async () => (await leftovers()) === '');
  });

  test('without snapshots, the members are copied again if the leader changes', async () => {
    const target = join(place, 'stopped');
    onTestFinished(() => rmSync(target, { recursive: true, force: true }));
    await server.kubectl('rollout', 'status', 'statefulset/web', '--timeout=60s');
    await server.kubectl('label', 'pod', 'web-1', 'role=master');
    // The first member to be copied waits here until it has become the leader.
    const before = 'touch /tmp/asked; until [ -e /data/elected ]; do sleep 0.05; done';
    await inPod('web-1', 'touch /data/elected');
    const running = run(
      'backup',
      target,
      'sts/web',
      '--without-snapshots',
      '--before',
      before,
      '--timeout=30s',
    );
    await inPod('web-0', `timeout 30 sh -c 'until [ -e /tmp/asked ]; do sleep 0.05; done'`);
    await server.kubectl('label', 'pod', 'web-1', 'role-');
    await server.kubectl('label', 'pod', 'web-0', 'role=master');
    await inPod('web-0', 'touch /data/elected');
    const { code, stderr } = await running;
    expect([code, stderr]).toEqual([0, expect.stringContaining('web-0 has become the leader')]);
    // Both pods may be recreated within one second, so their timestamps do not give the order.
    const scheduledAt = async (pod: string) => {
      const uid = await server.field(`pod ${pod}`, '{.metadata.uid}');
      const selector = `--field-selector=reason=Scheduled,involvedObject.uid=${uid}`;
      const output = '--output=jsonpath={.items[0].metadata.resourceVersion}';
      return Number(await server.kubectl('get', 'events', selector, output));
    };
    await server.kubectl('rollout', 'status', 'statefulset/web', '--timeout=60s');
    expect(await scheduledAt('web-1')).toBeLessThan(await scheduledAt('web-0'));
  });

  test('verifying one set of a whole backup deletes no backups', async () => {
    const whole = join(place, 'whole-for-keep');
    await succeed('backup', whole);
    const refused = await run('backup', 'verify', whole, 'sts/web', '--keep=1');
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('the whole backup') });
  });

  test('the example CronJob backs up the set and verifies the backup', async () => {
    const manifest = readFileSync(
      new URL('../../../examples/backup.yaml', import.meta.url),
      'utf8',
    );
    const root = fileURLToPath(new URL('../../..', import.meta.url)).replace(/\/$/, '');
    // It may be in a folder that pods do not see.
    const volumes = [nodeVolume, { name: 'ordinal', hostPath: { path: root } }];
    const mounts = [nodeMount, { name: 'ordinal', mountPath: '/ordinal' }];
    const lines = (items: readonly object[]) => items.map((item) => JSON.stringify(item)).join();
    const command = `image: host\n              command: [${nodeMount.mountPath}, /ordinal/bin/ordinal.js]`;
    const nightly = {
      name: 'backups',
      hostPath: { path: join(place, 'nightly'), type: 'DirectoryOrCreate' },
    };
    await server.apply(
      manifest
        .replaceAll(/image: [&*]image.*/g, command)
        .replaceAll('volumeMounts: [', `volumeMounts: [${lines(mounts)}, `)
        .replace(/ volumes:.*/s, ` volumes: [${lines([...volumes, nightly])}]`)
        // Only root may write to that folder.
        .replace(/runAsNonRoot: true\s+runAsUser: \d+/, 'runAsUser: 0')
        .replace('env: &env', '$&\n                - { name: ORDINAL_MIN_READY, value: 1ms }')
        .replaceAll('--keep=7', '--keep=1')
        .replaceAll('--keep-within=48h', '--keep-within=1s')
        .replace('--run=true', '--run=test -s /data/first'),
    );
    for (const job of ['earlier', 'now']) {
      await server.kubectl('create', 'job', job, '--from=cronjob/backup');
      await server.untilField(`job ${job}`, '{.status.succeeded}', { is: '1', seconds: 90 });
    }
    expect(readdirSync(join(place, 'nightly', 'nightly'))).toEqual([
      expect.stringMatching(/-default\.web$/),
    ]);
    expect(await server.kubectl('logs', 'job/now', '-c', 'verify')).toMatch(
      /^verified .* 2 members/m,
    );
    expect(await server.kubectl('get', 'all,pvc,netpol', '-n', 'backup-verify', '-o', 'name')).toBe(
      '',
    );
  });
});
