// `ordinal save`, `ordinal up --from` and `ordinal reset`, with real servers and pods.
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { missingRegistryTools } from '../../../src/cluster/node/image/registry/testing/registry-server.ts';
import { configMaps } from '../../../src/core/api/resources.ts';
import { startControlPlane } from '../../../src/testing.ts';
import { runCommand } from '../support/kubectl.ts';
import { pod, shell } from '../support/manifests.ts';
import {
  describeUnless,
  describeWithKubectl,
  describeWithPods,
  makeDataDirectory,
  noPods,
  ordinal,
  ordinalWords,
  TestServer,
} from '../support/server.ts';
import { TestImages } from '../support/test-images.ts';

const folder = makeDataDirectory();
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function serverForTest(...options: string[]): TestServer {
  const server = new TestServer('--detach', ...options);
  onTestFinished(() => server.dispose());
  return server;
}

const claim = (name: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '20Mi' } } },
});

/** Reports what it finds, and then adds a line to volume a and to volume b in turns. */
const WRITER = pod(
  'writer',
  shell(
    `touch /a/log /b/log; echo found $(wc -l </a/log) $(wc -l </b/log) $(cat /a/mark)
    while :; do echo >>/a/log; echo >>/b/log; sleep 0.001; done`,
    { volumeMounts: ['a', 'b'].map((name) => ({ name, mountPath: `/${name}` })) },
  ),
  {
    terminationGracePeriodSeconds: 0,
    volumes: ['a', 'b'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  },
);

async function foundBy(server: TestServer) {
  await server.kubectl('wait', '--for=condition=Ready', 'pod/writer', '--timeout=60s');
  await vi.waitUntil(
    async () => (await server.kubectl('logs', 'writer')).includes('found'),
    30_000,
  );
  const [, a, b, mark] =
    /found (\d+) (\d+) ?(\w*)/.exec(await server.kubectl('logs', 'writer')) ?? [];
  return { a: Number(a), b: Number(b), mark };
}

const setMark = (server: TestServer, mark: string) =>
  server.kubectl('exec', 'writer', '--', 'sh', '-c', `echo ${mark} >/a/mark`);

describeWithPods('a checkpoint of a running cluster', () => {
  const original = new TestServer('--detach', '--nodes', '2', '--images', 'host');
  const file = join(folder, 'writer.checkpoint');
  beforeAll(async () => {
    await original.start();
    await original.apply({
      apiVersion: 'v1',
      kind: 'List',
      items: [claim('a'), claim('b'), WRITER],
    });
    await foundBy(original);
    await setMark(original, 'saved');
    await original.kubectl('create', 'secret', 'generic', 'deleted-secret');
    await original.kubectl('delete', 'secret', 'deleted-secret');
    expect(await original.command('save', file)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('with 2 volumes'),
    });
    await setMark(original, 'later');
    await original.kubectl('create', 'configmap', 'later');
  });
  afterAll(() => original.dispose());

  test('starts an independent copy, whose volumes are from one moment', async () => {
    expect(statSync(file).mode & 0o077).toBe(0);
    expect(readFileSync(file).includes('deleted-secret')).toBe(false);
    const copy = await serverForTest('--from', file).start();
    expect(copy.ready.nodes).toBe(2);
    const { a, b, mark } = await foundBy(copy);
    expect([mark, b > 0]).toEqual(['saved', true]);
    expect([0, 1]).toContain(a - b);
    expect((await copy.run(['get', 'configmap', 'later'])).stderr).toContain('NotFound');
    await setMark(copy, 'copy');
    expect(await original.kubectl('exec', 'writer', '--', 'cat', '/a/mark')).toBe('later\n');
  });

  test('is refused, and changes nothing, if it is truncated, damaged or something else', async () => {
    const bytes = readFileSync(file);
    const flipped = Buffer.from(bytes);
    flipped[bytes.length >> 1]! ^= 1;
    const cases = {
      'is truncated': bytes.subarray(0, -1),
      'is damaged': flipped,
      'is not a checkpoint': 'kind: Pod\n',
      'has format 2': 'ordinal checkpoint\nformat 2\n',
    };
    const bad = join(folder, 'bad');
    const dataDir = join(folder, 'never');
    for (const [message, content] of Object.entries(cases)) {
      writeFileSync(bad, content);
      const refused = { code: 1, stderr: expect.stringContaining(message) };
      expect(await original.command('reset', '--to', bad)).toMatchObject(refused);
      expect(await ordinal(['up', '--detach', '--from', bad, '--data-dir', dataDir])).toMatchObject(
        refused,
      );
      expect(existsSync(dataDir)).toBe(false);
    }
    expect(await original.kubectl('exec', 'writer', '--', 'cat', '/a/mark')).toBe('later\n');
  });

  test('does not overwrite a cluster or another file unless asked to', async () => {
    expect((await original.command('up', '--detach', '--from', file)).stderr).toContain(
      'already a cluster',
    );
    const notes = join(folder, 'notes.txt');
    writeFileSync(notes, 'mine');
    expect((await original.command('save', notes)).stderr).toContain('is not a checkpoint');
    expect(readFileSync(notes, 'utf8')).toBe('mine');
  });

  test('resets the cluster, which keeps its address', async () => {
    const { code, stdout } = await original.command('reset', '--to', file, '--output', 'json');
    expect([code, JSON.parse(stdout).server]).toEqual([0, original.ready.server]);
    expect((await foundBy(original)).mark).toBe('saved');
    expect((await original.run(['get', 'configmap', 'later'])).stderr).toContain('NotFound');
  });
});

const missing = [...missingRegistryTools(), ...(existsSync('/bin/busybox') ? [] : ['busybox'])];

describeUnless(
  noPods ?? (missing.length > 0 ? `these are not installed: ${missing.join(', ')}` : undefined),
  'a checkpoint with images',
  () => {
    test('saved with --images runs its pods in a cluster that has never had those images', async () => {
      const layouts = join(folder, 'images');
      mkdirSync(layouts);
      const images = new TestImages(layouts);
      await images.start();
      await images.build('app', { files: { '/greeting': 'hello\n' } });
      const original = await serverForTest().start();
      await original.command('image', 'load', await images.save('app', 'app:1'));
      const container = shell('cat /greeting; exec sleep 600', {
        image: 'app:1',
        imagePullPolicy: 'Never',
      });
      await original.apply(pod('app', container, { terminationGracePeriodSeconds: 0 }));
      const file = join(folder, 'images.checkpoint');
      expect((await original.command('save', '--images', file)).stdout).toContain('and 1 image');
      // Each test server has an image store of its own.
      const copy = await serverForTest('--from', file).start();
      await expect.poll(async () => (await copy.run(['logs', 'app'])).stdout).toBe('hello\n');
    });
  },
);

test.skipIf(process.platform === 'win32')(
  'startControlPlane() can start from a checkpoint in format 1',
  async () => {
    const from = join(folder, 'format-1.checkpoint');
    writeFileSync(
      from,
      gunzipSync(readFileSync(new URL('format-1.checkpoint.gz', import.meta.url))),
    );
    const plane = await startControlPlane({ from });
    onTestFinished(() => plane.stop());
    const { data } = await plane.client
      .resource(configMaps)
      .get({ namespace: 'default', name: 'saved' });
    expect(data).toEqual({ format: '1' });
  },
);

describeWithKubectl('the GitHub Action', () => {
  const { runs } = parse(readFileSync(new URL('../../../action.yml', import.meta.url), 'utf8'));
  const { run } = runs.steps.find(({ name }: { name: string }) => name === 'Start the cluster');

  test('runs the setup once, and starts from its checkpoint afterwards', async () => {
    const env = {
      RUNNER_TEMP: folder,
      GITHUB_ENV: join(folder, 'env'),
      ORDINAL_DATA_DIR: join(folder, 'runner'),
      KEY: 'one',
      OPTIONS: '--nodes 0 --port 0',
      IMAGES: 'true',
      SETUP: 'kubectl create configmap "made-$CACHE_HIT"',
    };
    const script = `ordinal() { '${ordinalWords.join("' '")}' "$@"; }
      trap 'ordinal down --wipe >&2' EXIT
      ${run}
      kubectl get configmaps -o name`;
    for (const CACHE_HIT of ['false', 'true']) {
      const { code, stdout, stderr } = await runCommand(['bash', '-e', '-c', script], {
        env: { ...env, CACHE_HIT },
      });
      expect(code, stderr).toBe(0);
      expect(stdout.match(/^configmap\/made-\w+$/gm)).toEqual(['configmap/made-false']);
    }
  });
});
