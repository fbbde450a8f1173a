// `ordinal image …` without a server, as people prepare a machine.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  missingRegistryTools,
  startRegistryServer,
  type RegistryServer,
} from '../../../src/cluster/node/image/registry/testing/registry-server.ts';
import { runCommand, type RunOptions } from '../support/kubectl.ts';
import {
  describeUnless,
  isRootless,
  makeDataDirectory,
  noPods,
  ordinal,
  ordinalWords,
} from '../support/server.ts';
import { TestImages } from '../support/test-images.ts';
import { until } from '../support/until.ts';

const missing = [
  ...missingRegistryTools(),
  ...(existsSync('/bin/busybox') ? [] : ['busybox-static']),
];
const refusal = missing.length > 0 ? `these are not installed: ${missing.join(', ')}` : undefined;

interface Listed {
  readonly id: string;
  readonly names: readonly string[];
}

describeUnless(noPods ?? refusal, 'ordinal image', () => {
  const dataDir = makeDataDirectory();
  let registry: RegistryServer;
  let images: TestImages;
  let large: string;
  let archive: string;
  const words = (verb: string, rest: readonly string[]) => {
    return ['image', verb, '--data-dir', dataDir, ...rest];
  };
  const env = { XDG_DATA_HOME: join(dataDir, 'data') };
  const image = (verb: string, ...rest: string[]) => ordinal(words(verb, rest), { env });
  const names = async () => {
    const { stdout } = await image('ls', '--output', 'json');
    return (JSON.parse(stdout) as Listed[]).flatMap((listed) => listed.names).toSorted();
  };
  const store = join(dataDir, 'images', isRootless ? 'single' : 'all');
  /** Folders come and go while a pull runs. */
  const inside = (path: string, recursive = false) => {
    return existsSync(path) ? readdirSync(path, { recursive }).map(String) : [];
  };
  const underWay = () => inside(join(store, 'imports'));

  beforeAll(async () => {
    registry = await startRegistryServer();
    images = new TestImages(registry.folder);
    await images.start();
    await images.build('large', { files: { '/large': randomBytes(2 ** 24).toString('hex') } });
    large = await images.push('large', registry, 'large:1');
    archive = await images.save('base', 'mine:1');
  });
  afterAll(async () => {
    await image('prune', '--all');
    rmSync(dataDir, { recursive: true, force: true });
    await registry.stop();
  });

  /** Starts a pull and sends it a signal as soon as `isTime`; resolves with its end. */
  async function interrupt(signal: 'SIGINT' | 'SIGKILL', isTime: () => boolean) {
    const [command = '', ...args] = [...ordinalWords, ...words('pull', [large])];
    const child = spawn(command, args, { stdio: 'ignore', env: { ...process.env, ...env } });
    const ended = once(child, 'exit');
    await until('the pull is under way', () => isTime() || child.exitCode !== null);
    child.kill(signal);
    return (await ended) as [number | null, string | null];
  }

  /** How far a pull is: it downloads, or unpacks. */
  const has = (pattern: RegExp) => () =>
    underWay().some((name) => {
      return inside(join(store, 'imports', name), true).some((path) => pattern.test(path));
    });

  test('Ctrl-C stops a pull and leaves no partial image', async () => {
    expect(await interrupt('SIGINT', has(/^blobs\/sha256/))).toEqual([130, null]);
    expect(underWay()).toEqual([]);
    expect(await names()).toEqual([]);
  });

  test.each([/^blobs\/sha256/, /\/files$/, /\/files\/large$/])(
    'kill -9 when a pull has %s leaves no partial image, and the next pull succeeds',
    async (moment) => {
      await interrupt('SIGKILL', has(moment));
      expect([[], [large]]).toContainEqual(await names());
      expect(underWay()).toEqual([]);
      expect((await image('pull', large)).stdout).toContain(`pulled ${large}`);
      expect((await image('rm', large)).code).toBe(0);
      expect(await names()).toEqual([]);
      expect(readdirSync(join(store, 'layers'))).toEqual([]);
    },
  );

  test('an image built by Podman is loaded under the given name, and is not loaded twice', async () => {
    const built = await images.save('base', 'localhost/app:dev');
    const podman = join(registry.folder, 'podman');
    const saved = join(registry.folder, 'saved');
    writeFileSync(
      podman,
      `#!/bin/sh
      [ "$1 $2" = 'image inspect' ] && exec /bin/cat ${registry.folder}/id
      echo >>${saved}
      exec /bin/cat ${built}\n`,
    );
    chmodSync(podman, 0o755);
    const alone = { env: { ...env, PATH: registry.folder } };
    const load = async () => (await ordinal(words('load', ['app:dev']), alone)).stdout;
    expect(await load()).toMatch(/^loaded app:dev, localhost\/app:dev \(/);
    const [listed] = JSON.parse((await image('ls', '--output', 'json')).stdout) as Listed[];
    writeFileSync(join(registry.folder, 'id'), `${listed?.id.replace('sha256:', '')}\n`);
    await image('rm', 'app:dev');
    expect(await load()).toMatch(/^app:dev is already present \(/);
    expect(readFileSync(saved, 'utf8')).toBe('\n');
    expect(await names()).toEqual(['docker.io/library/app:dev', 'localhost/app:dev']);
    rmSync(podman);
    await image('prune', '--all');
  });

  test('load accepts archives, folders, standard input and images from Docker', async () => {
    const docker = join(registry.folder, 'docker');
    writeFileSync(
      docker,
      `#!/bin/sh\n[ "$1 $2" = "save built:1" ] && exec /bin/cat ${archive}\nexit 1\n`,
    );
    chmodSync(docker, 0o755);
    // No other Docker or Podman is asked.
    const alone = { env: { ...env, PATH: registry.folder } };
    const load = async (source: string, options: RunOptions = { env }) =>
      (await ordinal(words('load', [source]), options)).stdout;
    expect(await load(archive)).toMatch(/^loaded mine:1 \([0-9a-f]{12}, /);
    expect(await load(join(registry.folder, 'layout'))).toContain('loaded layout:large');
    expect(await load('built:1', alone)).toContain('loaded mine:1');
    const piped = [
      'sh',
      '-c',
      'exec "$@" <"$0"',
      archive,
      ...ordinalWords,
      ...words('load', ['-']),
    ];
    expect((await runCommand(piped, { env })).stdout).toContain('loaded mine:1');
    const absent = await ordinal(words('load', ['absent:1']), alone);
    expect([absent.code, absent.stderr]).toEqual([1, expect.stringContaining('ORD_IMAGE_LOAD')]);
    expect(await names()).toEqual([
      'docker.io/library/layout:base',
      'docker.io/library/layout:large',
      'docker.io/library/mine:1',
    ]);
    expect((await image('rm', 'mine:1', 'absent:1')).stderr).toContain('ORD_NO_IMAGE');
    // All of them or none.
    expect(await names()).toHaveLength(3);
    expect((await image('prune')).stdout).toBe('removed 0 images, 0 B\n');
    expect((await image('prune', '--all')).stdout).toMatch(/^removed 2 images, /);
  });
});
