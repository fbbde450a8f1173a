// The first steps as the documents have them, pasted into a shell by somebody who has installed the
// package: the tutorial, and the project without an image.
import { execFile } from 'node:child_process';
import {
  chmodSync,
  constants,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  cpSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { missingTools } from '../../../src/cluster/node/runtime/command-runner.ts';
import { skipWithout } from '../../../src/cluster/node/runtime/needs-tools.fixture.ts';
import { quoteForUserShell } from '../../../src/core/shell/printed-commands.ts';
import { at } from '../../support/source-files.ts';
import { runCommand } from '../support/kubectl.ts';
import { describeWithKubectl, ordinal } from '../support/server.ts';
import { until } from '../support/until.ts';

const NOBODY = 65_534;
/** Where there is no bash, sh is that of BusyBox. */
const SHELL = missingTools(['bash']).length > 0 ? 'sh' : 'bash';

/** The commands of a part of a document. */
function commandsIn(path: string, from: string, to: string): string {
  const text = readFileSync(at(path), 'utf8');
  const part = text.slice(text.indexOf(from), text.indexOf(to));
  const blocks = [...part.matchAll(/```console\n([^]*?)```/g)].map(([, block = '']) => block);
  expect(blocks).not.toEqual([]);
  return blocks.join('\n');
}

/** The commands of the README's table. `check` starts another cluster, and has its own tests. */
function commandsOfTable(): string[] {
  const cells = readFileSync(at('README.md'), 'utf8').match(/(?<=^\|.*\| `)ordinal [^`]*/gm) ?? [];
  expect(cells).toContainEqual(expect.stringContaining(' adopt '));
  return cells
    .filter((line) => !line.startsWith('ordinal check'))
    .map((line) => line.replace('ordinal', 'node bin/ordinal.js'))
    .map((line) => (line.includes(' audit ') ? `${line} || echo "audit exits with $?"` : line));
}

test.for(['auto', 'process'])(
  'the README works in its order with the runtime %s, without root, kubectl or a registry',
  { timeout: 300_000 },
  async (runtime) => {
    const home = mkdtempSync(join(tmpdir(), 'ordinal-alone-'));
    const bin = join(home, 'bin');
    const clone = join(home, 'clone');
    for (const name of ['package.json', 'bin', 'examples', 'dist']) {
      cpSync(at(name), join(clone, name), { recursive: true });
    }
    for (const name of ['node-sqlite3-wasm', 'undici']) {
      const path = join('node_modules', name);
      cpSync(at(path), join(clone, path), { recursive: true, dereference: true });
    }
    mkdirSync(bin);
    cpSync(process.execPath, join(bin, 'node'), { mode: constants.COPYFILE_FICLONE });
    writeFileSync(join(bin, 'kubectl'), '#!/bin/sh\necho kubectl was run >&2; exit 1', {
      mode: 0o755,
    });
    chmodSync(home, 0o777);
    const env = {
      HOME: home,
      ORDINAL_RUNTIME: runtime,
      PATH: `${bin}:/usr/bin:/bin`,
      HTTPS_PROXY: 'http://127.0.0.1:1',
      no_proxy: '127.0.0.1',
    };
    const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
    const run = (script: string) =>
      promisify(execFile)('sh', ['-ec', script], { env, cwd: clone, ...user });
    // The dashboard runs until Ctrl-C, and has its own tests.
    const lines = commandsIn('README.md', '## Run your own', '## What a set').replace(
      /^.* ui .*$/m,
      '',
    );
    const cleanUp = commandsIn('README.md', '## Where Stateful', '## Limits');
    try {
      const { stdout } = await run([lines, ...commandsOfTable(), cleanUp].join('\n'));
      expect(stdout).toMatch(/^audit exits with 1$[^]*ordinalset\S* "web" deleted/m);
      expect(stdout).toMatch(
        /web-0 is ready[^]*web-1 was created[^]*web-1 is ready[^]*web-2 was created/,
      );
      expect(stdout).toMatch(
        /^web-2 +(web-2.nginx.default.svc.cluster.local|127[.\d]+) +www-web-2$/m,
      );
      expect(stdout).toMatch(/^started on web-0$[^]*"www-web-2" deleted/m);
      expect(stdout).toContain('ordinal stopped');
    } finally {
      await run('node bin/ordinal.js down --now --wipe');
      rmSync(home, { recursive: true, force: true });
    }
  },
);

describeWithKubectl('the first steps of the documents', () => {
  const home = mkdtempSync(join(tmpdir(), 'ordinal-first-'));
  const bin = join(home, 'bin');
  const env = {
    HOME: home,
    XDG_DATA_HOME: join(home, 'data'),
    KUBECONFIG: join(home, 'config'),
    PATH: `${bin}${delimiter}${process.env['PATH']}`,
    // Nobody's registry is asked.
    HTTPS_PROXY: 'http://127.0.0.1:1',
    npm_config_offline: 'true',
    no_proxy: 'localhost,127.0.0.1',
  };
  const shell = async (script: string) => {
    const words = [SHELL, '-euo', 'pipefail', '-c', script];
    const { code, stdout, stderr } = await runCommand(words, {
      env,
      cwd: home,
      timeoutMs: 110_000,
    });
    expect(code, `${stdout}\n${stderr}`).toBe(0);
    return stdout;
  };

  beforeEach((context) => skipWithout(context, ['curl']));
  beforeAll(() => {
    mkdirSync(bin);
    const program = fileURLToPath(new URL('../../../bin/ordinal.js', import.meta.url));
    symlinkSync(program, join(bin, 'ordinal'));
  });
  afterAll(async () => {
    await ordinal(['down', '--now', '--wipe'], { env });
    await ordinal(['image', 'prune', '--all'], { env });
    rmSync(home, { recursive: true, force: true });
  });

  test('the README and then the tutorial run in one shell, without a second build', async () => {
    // A copy without sources, in which a build would fail and could not disturb other tests.
    const clone = join(home, 'my clone');
    for (const name of ['package.json', 'scripts', 'operators', 'bin', 'examples', 'dist']) {
      cpSync(at(name), join(clone, name), { recursive: true });
    }
    mkdirSync(join(clone, 'src'));
    symlinkSync(at('node_modules'), join(clone, 'node_modules'));
    const install = commandsIn('README.md', '## Install', '## Where');
    const script = commandsIn('docs/tutorial.md', '## Start a cluster', '## Next steps');
    const said = await shell(
      `cd ${quoteForUserShell(clone)}\n${install}\ncd; command -v ordinal\nkubectl() { false; }\n${script}`,
    );
    expect(said).toContain(join(home, '.local/bin/ordinal'));
    expect(said).toMatch(/^started on web-1\nhello\nstarted on web-1$/m);
    expect(said).toContain('persistentvolumeclaim "www-web-2" deleted');
    expect(said.match(/^web-\d .*$/gm)?.at(-1)).toMatch(/Running +0 /);
  });

  test('a pod that mounts a project folder serves the new code after a save', async () => {
    const page = commandsIn('docs/guides/dev-loop.md', '## Running your code', '## Sharing seed');
    const save = (answer: string) =>
      writeFileSync(
        join(home, 'server.js'),
        `require('node:http').createServer((_, reply) => reply.end('${answer}'))
          .listen(process.env.PORT);`,
      );
    save('one');
    await shell('ordinal up --detach');
    const curl = 'curl -s --retry 20 --retry-delay 1 --retry-all-errors ';
    expect(await shell(page.replace('curl ', curl))).toMatch(/one$/);
    save('two');
    await until('the new code answers', async () => {
      const { stdout } = await runCommand(['curl', '-s', 'http://localhost:30080'], { env });
      return stdout === 'two';
    });
  });
});
