// Images as people have them, made of programs of this machine (Debian's packages) by umoci, and
// pushed to a registry by skopeo.
import { execFile } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { RegistryServer } from '../../../src/cluster/node/image/registry/testing/registry-server.ts';

const run = promisify(execFile);

/** Programs that are links to busybox; those of util-linux are copied where it lacks something. */
const APPLETS =
  'sh cat chown chmod cp date echo env find grep head id kill ls mkdir ps pwd rm sed sleep stat ' +
  'tail test touch true wget wc';

const PASSWD = `root:x:0:0:root:/root:/bin/sh
app:x:1000:1000:app:/home/app:/bin/sh
redis:x:999:999::/data:/bin/sh
postgres:x:998:998::/var/lib/postgresql:/bin/sh
nginx:x:101:101::/:/bin/sh
`;
const GROUP = `root:x:0:
app:x:1000:
shared:x:2000:app
redis:x:999:
postgres:x:998:
nginx:x:101:
`;

export interface TestImage {
  /** Of the machine, with the libraries that they need. */
  readonly programs?: readonly string[];
  /** Programs in `folders`, of which only the machine's libraries are missing. */
  readonly librariesOf?: readonly string[];
  /** Folders of the machine by their place in the image. */
  readonly folders?: Readonly<Record<string, string>>;
  /** Texts by path; those that begin with `#!` can be run. */
  readonly files?: Readonly<Record<string, string>>;
  /** Options of `umoci config` without `--config.`: `[['entrypoint', '/run.sh'], …]`. */
  readonly config?: readonly (readonly [string, string])[];
}

export class TestImages {
  readonly #folder: string;
  #count = 0;

  /** `folder` gets a layout with a base that all images share, once `start` is done. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  async start(): Promise<void> {
    await this.#umoci('init', '--layout', 'layout');
    await this.#umoci('new', '--image', 'layout:base');
    const root = join(this.#folder, 'base');
    await copyProgram(root, '/bin/busybox');
    for (const name of APPLETS.split(' ')) symlinkSync('busybox', join(root, 'bin', name));
    writeTexts(root, { '/etc/passwd': PASSWD, '/etc/group': GROUP, '/var/run/.keep': '' });
    mkdirSync(join(root, 'tmp'));
    chmodSync(join(root, 'tmp'), 0o1777);
    await this.#umoci('insert', '--rootless', '--image', 'layout:base', 'base', '/');
  }

  /** Builds `tag` from the base. */
  async build(tag: string, image: TestImage): Promise<void> {
    const { programs = [], librariesOf = [], folders = {}, files = {}, config = [] } = image;
    const name = `root${this.#count++}`;
    const root = join(this.#folder, name);
    mkdirSync(root);
    for (const program of programs) await copyProgram(root, program);
    for (const program of librariesOf) await copyLibraries(root, program);
    for (const [path, from] of Object.entries(folders)) {
      const target = join(root, path);
      mkdirSync(dirname(target), { recursive: true });
      // cpSync of Node.js 22 and 24 copies some links as such.
      await run('cp', ['-rL', from, target]);
    }
    writeTexts(root, files);
    const layout = ['--image', 'layout:base', '--tag', tag];
    await this.#umoci('insert', '--rootless', ...layout, name, '/');
    const words = config.flatMap(([option, value]) => [`--config.${option}`, value]);
    if (words.length > 0) await this.#umoci('config', '--image', `layout:${tag}`, ...words);
  }

  async push(tag: string, registry: RegistryServer, name: string, login?: string): Promise<string> {
    const target = `${registry.host}/${name}`;
    const options = ['--dest-tls-verify=false', ...(login ? ['--dest-creds', login] : [])];
    const from = `oci:layout:${tag}`;
    const to = `docker://${target}`;
    await this.#run('skopeo', '--insecure-policy', 'copy', ...options, from, to);
    return target;
  }

  /** As `docker save` writes it. */
  async save(tag: string, name: string): Promise<string> {
    const file = join(this.#folder, `${name.replaceAll(/\W/g, '-')}.tar`);
    const to = `docker-archive:${file}:${name}`;
    await this.#run('skopeo', '--insecure-policy', 'copy', `oci:layout:${tag}`, to);
    return file;
  }

  #umoci(...args: string[]): Promise<void> {
    return this.#run('umoci', ...args);
  }

  async #run(command: string, ...args: string[]): Promise<void> {
    const env = { PATH: process.env['PATH'], HOME: this.#folder };
    await run(command, args, { cwd: this.#folder, env });
  }
}

async function copyProgram(root: string, program: string): Promise<void> {
  copyFile(root, program);
  await copyLibraries(root, program);
}

/** Those that the machine's loader finds for a program. */
async function copyLibraries(root: string, program: string): Promise<void> {
  // It fails for a program that needs none.
  const { stdout } = await run('ldd', [program]).catch(() => ({ stdout: '' }));
  const found = stdout.matchAll(/(?:=> |^\t)(\/(?:usr\/)?lib\S+) \(0x/gm);
  for (const [, path = ''] of found) copyFile(root, path);
}

function copyFile(root: string, path: string): void {
  const copy = join(root, path);
  if (existsSync(copy)) return;
  mkdirSync(dirname(copy), { recursive: true });
  copyFileSync(path, copy);
}

function writeTexts(root: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    const file = join(root, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
}
