// Each container is a folder with BusyBox, in which the real scripts run on real files.
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { skipWithout } from '../../cluster/node/runtime/needs-tools.fixture.ts';
import type { Container, Pod } from '../../core/api/generated/types.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { findStrayDatabase } from './find-stray-databases.ts';

/** It needs user namespaces, and a BusyBox that runs without libraries. */
const CAN_CHANGE_ROOT = `root=$(mktemp -d); cp "$(command -v busybox)" "$root"
  unshare --map-root-user --root="$root" /busybox true; status=$?; rm -r "$root"; exit $status`;
const canChangeRoot = spawnSync('sh', ['-c', CAN_CHANGE_ROOT]).status === 0;

beforeEach((context) => {
  skipWithout(context, ['busybox', 'sqlite3', 'unshare']);
  const isRequired = process.env['NOTHING_MISSING'] === 'true';
  context.skip(!canChangeRoot && !isRequired, 'it needs user namespaces and a static BusyBox');
});

const STARTED = new Date(Date.now() - 3_600_000);
const BUILT = new Date(STARTED.getTime() - 60_000);
const DATA = { name: 'data', mountPath: '/data' };

function setUp(given: Partial<Container>[] = [{}], runtime = 'containerd') {
  const top = fs.mkdtempSync(join(tmpdir(), 'stray-'));
  onTestFinished(() => fs.rmSync(top, { recursive: true }));
  const containers = given.map((parts) => ({ name: 'app', volumeMounts: [DATA], ...parts }));
  const place = (path: string, container = 'app') => {
    fs.mkdirSync(dirname(join(top, container, path)), { recursive: true });
    return join(top, container, path);
  };
  const busybox = execFileSync('sh', ['-c', 'command -v busybox']).toString().trim();
  for (const { name, volumeMounts = [] } of containers) {
    fs.copyFileSync(busybox, place('/bin/busybox', name));
    for (const program of ['sh', 'find', 'stat', 'date', 'head', 'readlink'])
      fs.symlinkSync('busybox', place(`/bin/${program}`, name));
    fs.writeFileSync(place('/dev/null', name), '');
    for (const { mountPath } of volumeMounts) place(`${mountPath}/-`, name);
  }
  const state = { running: { startedAt: STARTED.toISOString() } };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'db-0' },
    spec: { containers, volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
    status: {
      containerStatuses: containers.map(({ name }) => ({
        name,
        state,
        containerID: `${runtime}://1`,
      })),
    },
  } as Pod;
  const exec: OpenCluster['exec'] = async ({ container = '', command }) => {
    const args = ['--map-root-user', `--root=${join(top, container)}`, ...command];
    const { status, stdout, stderr } = spawnSync('unshare', args);
    return { exitCode: status ?? 1, stdout, stderr };
  };
  return {
    place,
    write: (path: string, container?: string) => fs.writeFileSync(place(path, container), 'text'),
    sqlite: (path: string, container?: string, ...first: string[]) =>
      execFileSync('sqlite3', [place(path, container), ...first, 'create table notes (text)']),
    losses: async (
      cluster: Partial<OpenCluster> = { exec },
      signal = new AbortController().signal,
      timeoutMs?: number,
    ) => {
      const found = await findStrayDatabase(cluster as OpenCluster, { pod, timeoutMs }, { signal });
      return found ? [found.message] : [];
    },
  };
}

test.for(['/var/lib/notes.db', "/tmp/it's my notes", '/data2/notes'])(
  'the SQLite file %s beside an empty PVC is a loss',
  async (path) => {
    const { sqlite, write, losses } = setUp();
    sqlite(path);
    write('/data/lost+found/#12');
    expect(await losses()).toEqual([
      `pod db-0 loses its data when it stops, because it has no data on a PVC, and its container app has database files outside its volumes: ${path}`,
    ]);
  },
);

test.for(['/dump.rdb', '/srv/pg/PG_VERSION', '/opt/shop.couch'])(
  'the file %s of a known database is a loss in any image',
  async (path) => {
    const { write, losses } = setUp();
    write(path);
    expect(await losses()).toEqual([expect.stringContaining(path)]);
  },
);

test('a common name counts only in the container of its database', async () => {
  const [other, zookeeper] = [setUp(), setUp([{ image: 'zookeeper:3.9' }])];
  for (const { write } of [other, zookeeper]) write('/tmp/version-2/log.1');
  expect([await other.losses(), await zookeeper.losses()]).toEqual([[], [expect.any(String)]]);
});

test('scratch files, caches and the database of a package manager are no loss', async () => {
  const { place, write, sqlite, losses } = setUp();
  for (const path of ['/tmp/status', '/tmp/app.db', '/run/app.pid', '/tmp/x-wal']) write(path);
  fs.writeFileSync(place('/tmp/block'), Buffer.alloc(4096));
  fs.writeFileSync(place('/tmp/empty.aof'), '');
  for (const path of ['/root/.cache/pip/http.db', '/var/lib/rpm/rpmdb.sqlite']) sqlite(path);
  expect(await losses()).toEqual([]);
});

test('a database of the image is no loss until its log has new rows', async () => {
  const { place, sqlite, losses } = setUp();
  sqlite('/app/seed.db', 'app', '.dbconfig no_ckpt_on_close on', 'pragma journal_mode=wal');
  for (const path of ['/app/seed.db', '/app/seed.db-wal']) fs.utimesSync(place(path), BUILT, BUILT);
  expect(await losses()).toEqual([]);
  const insert = ['.dbconfig no_ckpt_on_close on', 'insert into notes values (1)'];
  execFileSync('sqlite3', [place('/app/seed.db'), ...insert]);
  expect(await losses()).toEqual([expect.stringMatching(/: \/app\/seed\.db$/)]);
});

test('a database on another volume is no loss, also if a link leads to its mount', async () => {
  const { place, sqlite, losses } = setUp([
    { volumeMounts: [DATA, { name: 'nas', mountPath: '/var/run/nas' }] },
  ]);
  fs.renameSync(place('/var/run'), place('/run'));
  fs.symlinkSync('/run', place('/var/run'));
  sqlite('/run/nas/notes.db');
  expect(await losses()).toEqual([]);
});

test('a pod with a file on its PVC is not searched, but a mount inside it is no such file', async () => {
  const { sqlite, write, losses } = setUp([
    { volumeMounts: [DATA, { name: 'settings', mountPath: '/data/conf' }] },
  ]);
  sqlite('/notes.db');
  write('/data/conf/app.ini');
  expect(await losses()).toHaveLength(1);
  write('/data/upload');
  expect(await losses()).toEqual([]);
});

test('a container without the PVC is searched only if another one sees that it is empty', async () => {
  const { place, sqlite, losses } = setUp([{}, { name: 'side', volumeMounts: [] }]);
  sqlite('/notes.db', 'side');
  expect(await losses()).toEqual([expect.stringContaining('its container side')]);
  fs.rmSync(place('/bin/sh'));
  expect(await losses()).toEqual([]);
});

test('a claim that no container mounts hides no loss', async () => {
  const { sqlite, losses } = setUp([{ volumeMounts: [] }]);
  sqlite('/notes.db');
  expect(await losses()).toHaveLength(1);
});

test('the files of a plain process outlast it, and a raw device is not known to be empty', async () => {
  const raw = { volumeMounts: [], volumeDevices: [{ name: 'data', devicePath: '/dev/xvda' }] };
  for (const { sqlite, losses } of [setUp([{}], 'process'), setUp([raw])]) {
    sqlite('/notes.db');
    expect(await losses()).toEqual([]);
  }
});

test('a look that fails refuses nothing, and only an abort is thrown', async () => {
  const { sqlite, losses } = setUp();
  sqlite('/notes.db');
  const forbidden = { exec: () => Promise.reject(new Error('pods/exec is forbidden')) };
  expect(await losses(forbidden)).toEqual([]);
  await expect(losses(forbidden, AbortSignal.abort(new Error('ended')))).rejects.toThrow('ended');
});

test('a PVC with only empty files is empty', async () => {
  const { sqlite, place, losses } = setUp();
  sqlite('/var/lib/notes.db');
  fs.writeFileSync(place('/data/lock'), '');
  expect(await losses()).toHaveLength(1);
});

test('a search that runs out of time has not passed', async () => {
  const { losses } = setUp();
  const exec: OpenCluster['exec'] = async ({ command, signal }) => {
    if (command.at(-1)?.includes('SQLite')) await once(signal!, 'abort');
    signal?.throwIfAborted();
    return { exitCode: 0, stdout: Buffer.from('end-of-search'), stderr: Buffer.alloc(0) };
  };
  expect(await losses({ exec }, undefined, 1)).toEqual([expect.stringMatching(/ran out of time/)]);
});
