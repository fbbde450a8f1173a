// The server is killed with kill -9 at random moments while volumes grow, snapshots and backups are
// taken and restored, and all is removed: none that was ready is broken, nothing is left behind.
// `ROUNDS=200 TEST_SEED=7 npx vitest run test/e2e/volumes/volume-crashes.test.ts` runs more, and
// others.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { probeSandbox } from '../../../src/cluster/node/runtime/sandbox/probe-sandbox.ts';
import { seededRandom } from '../../../src/core/base/random.ts';
import { crashingBackups } from '../support/crashing-backups.ts';
import { runCommand } from '../support/kubectl.ts';
import { pod, shell } from '../support/manifests.ts';
import { describeWithPods, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const rounds = Number(process.env['ROUNDS'] ?? 2);
const random = seededRandom(Number(process.env['TEST_SEED'] ?? 1));
/** A busy machine takes about as long to do all that is asked for below. */
const KILL_MS_MAX = 4000;
const MIB = 2 ** 20;

const { volumeSizes } = (await probeSandbox()).runtime;

/**
 * Two counters, of which the second is never ahead and never two behind. They count in bursts: a
 * process for each pause would take most of a small machine.
 */
const WRITER = `
trap 'exit 0' TERM
i=100000000
[ ! -e /data/first ] || i=$(cat /data/first)
while :; do
  i=$((i + 1))
  echo $i 1<>/data/first
  echo $i 1<>/data/second
  [ $((i % 10)) -ne 0 ] || sleep 0.1
done`;
const READER = 'cat /data/first /data/second; cksum </data/bulk';

const mounts = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
const volumesOf = (claimName: string) => ({
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
});
const reader = (name: string, claimName: string) =>
  pod(name, shell(READER, mounts), { ...volumesOf(claimName), restartPolicy: 'Never' });

const labels = { group: 'crashes' };
const claim = (name: string, mebibytes: number, snapshot?: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name, ...(snapshot ? {} : { labels }) },
  spec: {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: `${mebibytes}Mi` } },
    ...(snapshot && {
      dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: snapshot },
    }),
  },
});

const snapshotOf = (name: string, persistentVolumeClaimName: string) => ({
  apiVersion: 'snapshot.storage.k8s.io/v1',
  kind: 'VolumeSnapshot',
  metadata: { name },
  spec: { source: { persistentVolumeClaimName } },
});

const group = {
  apiVersion: 'groupsnapshot.storage.k8s.io/v1',
  kind: 'VolumeGroupSnapshot',
  metadata: { name: 'both' },
  spec: { source: { selector: { matchLabels: labels } } },
};

describeWithPods('volumes of a server that is killed again and again', () => {
  const server = new TestServer('--detach');
  /** Small ones have ext4, large ones xfs where that grows better. */
  const sizes = new Map([
    ['small', 40],
    ['large', 320],
  ]);
  /** Snapshots that were ready, with what a pod has read of them. */
  const kept = new Map<string, { size: number; text: string }>();
  const backups = crashingBackups(server, random);

  beforeAll(async () => {
    await server.start();
    await backups.start(WRITER);
    for (const [name, size] of sizes) {
      await server.apply(claim(name, size));
      await server.apply(pod(name, shell(WRITER, mounts), volumesOf(name)));
    }
    await server.kubectl('wait', '--for=condition=Ready', 'pod', '--all', '--timeout=60s');
  });
  afterAll(async () => {
    backups.dispose();
    await server.dispose();
  });

  /** Does all until they are acknowledged, while the server is killed once. */
  const whileKilled = async (...acts: ((isFirst: boolean) => Promise<unknown>)[]) => {
    const moment = random.integer(KILL_MS_MAX);
    const killed = new Promise((resolve) => setTimeout(resolve, moment)).then(async () => {
      // A backup or a restore waits for the server at this address.
      const { port } = new URL(server.ready.server);
      await server.kill();
      await server.start('--port', port);
    });
    const tries = await Promise.allSettled(acts.map((act) => act(true)));
    await killed;
    const failed = acts.filter((_, index) => tries[index]?.status === 'rejected');
    await Promise.all(failed.map((act) => act(false)));
  };
  const apply = (items: readonly object[]) =>
    server.apply({ apiVersion: 'v1', kind: 'List', items });

  const untilIs = (target: string, path: string, value: string) =>
    server.kubectl('wait', `--for=jsonpath=${path}=${value}`, target, '--timeout=60s');
  const readBy = async (name: string): Promise<string> => {
    await untilIs(`pod/${name}`, '{.status.phase}', 'Succeeded');
    return await server.kubectl('logs', name);
  };

  const round = async (index: number) => {
    const [name, size] = [...sizes][random.integer(sizes.size)] ?? ['', 0];
    const grown = size + random.integer(3) * 8;
    sizes.set(name, grown);
    const bulk = `head -c ${1 + random.integer(MIB)} /dev/urandom >/data/bulk; cat /data/first; cksum </data/bulk`;
    await server.kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=60s');
    const before = await server.kubectl('exec', name, '--', 'sh', '-c', bulk);
    const [earlier] = kept;
    const snapshot = `s${index}`;
    await backups.change();
    const wanted = [
      snapshotOf(snapshot, name),
      group,
      claim(name, grown),
      claim('restored', grown + 16, snapshot),
      reader('restored', 'restored'),
      ...(earlier ? [claim('again', earlier[1].size, earlier[0]), reader('again', 'again')] : []),
    ];
    await whileKilled(
      () => apply(wanted),
      (isFirst) => backups.save(isFirst),
    );
    await untilIs('volumegroupsnapshot/both', '{.status.readyToUse}', 'true');
    const text = await readBy('restored');
    const [first = 0, second = 0] = text.split('\n').map(Number);
    expect([0, 1]).toContain(first - second);
    const [least = '', ...sum] = before.split('\n');
    expect(first).toBeGreaterThanOrEqual(Number(least));
    expect(text.split('\n').slice(2)).toEqual(sum);
    if (earlier) expect(await readBy('again')).toBe(earlier[1].text);
    kept.set(snapshot, { size: grown + 16, text });

    const old = kept.size > 2 ? [...kept.keys()].slice(0, 1) : [];
    for (const one of old) kept.delete(one);
    const targets = [
      ...['restored', 'again'].flatMap((one) => [`pod/${one}`, `pvc/${one}`]),
      ...old.map((one) => `volumesnapshot/${one}`),
      'volumegroupsnapshot/both',
      `pod/${name}`,
    ];
    const remove = () => server.kubectl('delete', '--ignore-not-found', ...targets);
    await whileKilled(remove, (isFirst) => backups.restore(isFirst));
    await backups.check();
    // Where the kernel lets no file system grow in use, it has grown now.
    await server.apply(pod(name, shell(WRITER, mounts), volumesOf(name)));
    await untilIs(`pvc/${name}`, '{.status.capacity.storage}', `${grown}Mi`);
    await nothingIsLeft();
  };

  const nothingIsLeft = async () => {
    await backups.endLeases();
    let seen: object = {};
    const volumes = sizes.size + backups.claims;
    const expected = {
      jobs: 0,
      claims: volumes,
      volumes,
      contents: kept.size,
      snapshots: kept.size,
      disks: volumeSizes ? volumes : 0,
      mounts: volumeSizes ? volumes : 0,
      strays: [],
    };
    await until(
      'only what is wanted is there',
      async () => {
        seen = await inventory();
        return JSON.stringify(seen) === JSON.stringify(expected);
      },
      { show: () => JSON.stringify(seen) },
    );
  };

  const inventory = async () => {
    const kinds = 'pv,pvc,volumesnapshotcontents,jobs';
    const names = (await server.kubectl('get', kinds, '-A', '--output', 'name')).split('\n');
    const named = (kind: string) =>
      names.filter((name) => name.startsWith(kind)).map((name) => name.split('/')[1] ?? '');
    const directory = join(server.dataDir, 'volumes');
    const files = readdirSync(directory).filter((name) => name !== 'snapshots');
    const copies = readdirSync(join(directory, 'snapshots'));
    const volumes = named('persistentvolume/');
    const devices = (await runCommand(['losetup', '--noheadings', '-O', 'BACK-FILE'], {})).stdout;
    const table = readFileSync(`/proc/${server.ready.pid}/mountinfo`, 'utf8');
    return {
      jobs: named('job').length,
      claims: named('persistentvolumeclaim/').length,
      volumes: volumes.length,
      contents: named('volumesnapshotcontent').length,
      snapshots: copies.length,
      disks: devices.split('\n').filter((line) => line.includes(directory)).length,
      mounts: table.split('\n').filter((line) => line.includes(`${directory}/`)).length,
      strays: [
        ...files.filter((file) => !volumes.includes(file.replace(/\.(disk|growing)$/, ''))),
        ...copies.filter((file) => file.endsWith('.new')),
        ...backups.strays(),
      ],
    };
  };

  test(
    'after random kills, snapshots are intact, PVCs are bound, and nothing is left over',
    { timeout: rounds * 120_000 },
    async () => {
      for (let index = 0; index < rounds; index++) await round(index);
    },
  );
});
