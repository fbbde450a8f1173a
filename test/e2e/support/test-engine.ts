// A Podman with images, containers and a network of its own, and a base image made of this
// machine's programs: no registry is asked.
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { missingTools } from '../../../src/cluster/node/runtime/command-runner.ts';
import type { CommandResult } from './kubectl.ts';
import { noMounts, noPods, ordinalWords } from './server.ts';
import { TestMachine } from './test-machine.ts';

export const BASE_IMAGE = 'localhost/base:1';

/** Whose programs the base image has: as `node:slim` with what the Containerfile installs. */
const PACKAGES =
  'coreutils dash findutils grep hostname iproute2 libc-bin mount nftables sed tar tini util-linux zstd';

const missing = missingTools(['podman', 'runc', 'iptables', 'curl']);
const listed = spawnSync('dpkg', ['--listfiles', ...PACKAGES.split(' ')], { encoding: 'utf8' });

export const noEngine =
  noPods ??
  noMounts ??
  (missing.length > 0 ? `programs are missing: ${missing.join(', ')}` : undefined) ??
  (listed.status === 0 ? undefined : `not all these packages of Debian are here: ${PACKAGES}`);

export class TestEngine {
  readonly home = realpathSync(mkdtempSync(join(tmpdir(), 'ordinal-engine-')));
  readonly machine = new TestMachine();

  async start(): Promise<void> {
    const at = (name: string) => JSON.stringify(join(this.home, name));
    const storage = [
      '[storage]',
      'driver="overlay"',
      `graphroot=${at('root')}`,
      `runroot=${at('run')}`,
    ];
    const settings = [
      // The usual limits may be more than this machine lets anybody have.
      '[containers]\ndefault_ulimits=["nofile=1024:1024", "nproc=4096:4096"]',
      `[engine]\nruntime="runc"\ncgroup_manager="cgroupfs"\nlock_type="file"`,
      `events_logger="none"\ntmp_dir=${at('tmp')}`,
      `[network]\ndefault_subnet="192.168.231.0/24"\nnetwork_config_dir=${at('networks')}`,
    ];
    writeFileSync(join(this.home, 'storage.conf'), storage.join('\n'));
    writeFileSync(join(this.home, 'containers.conf'), settings.join('\n'));
    await this.machine.start();
    gatherPrograms(join(this.home, 'base'));
    await this.sh(`tar -C base -cf base.tar . && podman import --quiet base.tar ${BASE_IMAGE}`);
  }

  /** Runs a script in its home; `ordinal` is ours. */
  run(script: string, env: Readonly<Record<string, string>> = {}): Promise<CommandResult> {
    const { home } = this;
    const own = {
      HOME: home,
      XDG_DATA_HOME: join(home, 'data'),
      KUBECONFIG: join(home, 'config'),
      CONTAINERS_CONF: join(home, 'containers.conf'),
      CONTAINERS_STORAGE_CONF: join(home, 'storage.conf'),
      DOCKER_HOST: `unix://${home}/no-docker`,
      BUILDAH_LAYERS: 'false',
      no_proxy: '*',
    };
    const head = 'cd "$HOME"; node=$1 program=$2; ordinal() { "$node" "$program" "$@"; }';
    const argv = ['sh', '-ec', `${head}\n${script}`, 'sh', ...ordinalWords];
    return this.machine.run(argv, { env: { ...own, ...env }, timeoutMs: 240_000 });
  }

  /** The same for one that must succeed; its standard output. */
  async sh(script: string, env: Readonly<Record<string, string>> = {}): Promise<string> {
    const { code, stdout, stderr } = await this.run(script, env);
    if (code !== 0) throw new Error(`${script}: code ${code}\n${stdout}${stderr}`);
    return stdout;
  }

  async stop(): Promise<void> {
    await this.run('ordinal down --now --wipe || true; podman rm --all --force --time 0');
    await this.machine.stop();
    rmSync(this.home, { recursive: true, force: true });
  }
}

function gatherPrograms(root: string): void {
  const programs = listed.stdout
    .split('\n')
    .filter((path) => /^(\/usr)?\/s?bin\/[^/]+$/.test(path) && existsSync(path));
  const { stdout } = spawnSync('ldd', [process.execPath, ...programs], { encoding: 'utf8' });
  const libraries = Array.from(stdout.matchAll(/(\/\S+) \(0x/g), ([, path = '']) => path);
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) {
    mkdirSync(join(root, 'usr', name), { recursive: true });
    symlinkSync(`usr/${name}`, join(root, name));
  }
  const put = (from: string, to = from) => {
    mkdirSync(dirname(join(root, to)), { recursive: true });
    cpSync(realpathSync(from), join(root, to));
  };
  for (const path of new Set([...programs, ...libraries, '/bin/sh'])) put(path);
  put(process.execPath, '/usr/local/bin/node');
  for (const name of ['etc', 'root', 'tmp', 'var/tmp'])
    mkdirSync(join(root, name), { recursive: true });
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0::/root:/bin/sh\n');
}
