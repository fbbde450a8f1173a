// The package as users get it: packed, installed in a folder elsewhere, compiled against its types.
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { expectLightInstall } from '../../installs/install-size.ts';
import { at, root } from '../../support/source-files.ts';
import { runCommand } from '../support/kubectl.ts';
import { leftovers } from '../support/leftovers.ts';
import { describeUnless, describeWithPods, noPods, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-package-'));
const modules = join(folder, 'node_modules');
const CONSUMERS = at('test/e2e/package/consumers');
/** The compiler options of a user's program. */
const AS_USER = '--strict --noEmit --module nodenext --types node --target es2023'.split(' ');

async function run(cwd: string, command: readonly string[], env: Record<string, string> = {}) {
  const own = { NODE_OPTIONS: '', ...env };
  const result = await runCommand(command, { cwd, env: own, timeoutMs: 110_000 });
  expect(result.code, `${command.join(' ')}\n${result.stdout}${result.stderr}`).toBe(0);
  return result.stdout;
}

const compile = (cwd: string, ...options: string[]) =>
  run(cwd, [process.execPath, at('node_modules/typescript/bin/tsc'), ...options]);

/** What npm would install, from where we have it. */
function install(name: string): void {
  mkdirSync(dirname(join(modules, name)), { recursive: true });
  symlinkSync(at(`node_modules/${name}`), join(modules, name));
}

beforeAll(async () => {
  const pack = ['npm', 'pack', '--silent', '--ignore-scripts', '--pack-destination', folder];
  const archive = join(folder, (await run(root, pack)).trim());
  const target = join(modules, 'ordinalset');
  mkdirSync(target, { recursive: true });
  await run(folder, ['tar', '-xzf', archive, '--strip-components=1', '-C', target]);
  for (const name of Object.keys(manifest.dependencies)) install(name);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('the installed package stays within its size limit', () =>
  expectLightInstall(join(modules, 'ordinalset')));

test('the relative links of its pages lead to its own files', () => {
  const own = join(modules, 'ordinalset');
  const pages = readdirSync(own, { recursive: true, encoding: 'utf8' }).filter(
    (path) => path.endsWith('.md') && !path.startsWith('node_modules'),
  );
  expect(pages).toContain('docs/README.md');
  const dead = pages.flatMap((page) =>
    [...readFileSync(join(own, page), 'utf8').matchAll(/(?:\]\(|\bsrc(?:set)?=")([^)"#\s]+)/g)]
      .map(([, link = '']) => link)
      .filter((link) => !/^\w+:/.test(link) && !existsSync(join(own, dirname(page), link)))
      .map((link) => `${page}: ${link}`),
  );
  expect(dead).toEqual([]);
});

test('it has the licence of each package in its bundles', () => {
  const dist = join(modules, 'ordinalset/dist');
  const read = (name: string) => readFileSync(join(dist, name), 'utf8');
  // Source maps name the files of a bundle, and so do the comments of the two that have no map.
  const withPaths = readdirSync(dist).filter((name) => /\.map$|^(age|aws)-.*\.cjs$/.test(name));
  const named = /(?:^\/\/ |"\.\.\/)\S*?node_modules\/((?:@[\w.-]+\/)?[\w.-]+)\/(?!node_modules)/gm;
  const found = withPaths.flatMap((name) =>
    Array.from(read(name).matchAll(named), (match) => match[1]),
  );
  expect(found).toEqual(expect.arrayContaining(['yaml', 'age-encryption', '@smithy/core']));

  const sections = read('LICENSES.txt').split(/^Package: /m);
  const isLicensed = (name = '') =>
    sections.some(
      (text) => text.startsWith(`${name}@`) && /copyright|apache|public domain/i.test(text),
    );
  const ofPageAndAgents = ['preact', '@xterm/xterm', 'pg', 'mysql2', 'mongodb', 'kafka-ts'];
  expect([...new Set(found), ...ofPageAndAgents].filter((name) => !isLicensed(name))).toEqual([]);
});

const BROWSER = `
import { defineResource, isConditionTrue, matchesSelector, keyOf } from 'ordinalset/api';
const caches = defineResource({ group: 'example.com', version: 'v1', kind: 'Cache', plural: 'caches' });
answer = [caches.resource, keyOf({ metadata: { namespace: 'a', name: 'b' } }), isConditionTrue([], 'Ready'),
  matchesSelector('app in (a,b)', { app: 'a' })];`;

describe('ordinalset/api', () => {
  test('runs in a browser', async () => {
    const { outputFiles } = await build({
      stdin: { contents: BROWSER, resolveDir: folder },
      bundle: true,
      platform: 'browser',
      write: false,
    });
    // No more than JavaScript itself: neither require() nor process.
    const page = { answer: undefined };
    runInNewContext(outputFiles[0]?.text ?? '', page);
    expect(page.answer).toEqual(['caches', 'a/b', false, true]);
  });

  test('has types that compile without the type definitions of Node.js', async () => {
    const cwd = join(folder, 'browser');
    mkdirSync(cwd);
    writeFileSync(
      join(cwd, 'page.ts'),
      `import { pods, type Pod } from 'ordinalset/api';
      export const pod: Pod = { apiVersion: 'v1', kind: pods.kind, metadata: { name: 'a' } };`,
    );
    const options = ['--strict', '--noEmit', '--module', 'esnext', '--moduleResolution', 'bundler'];
    await compile(cwd, ...options, '--target', 'es2022', '--lib', 'es2023,dom', 'page.ts');
  });
});

/** The functions that programs use most. */
const WITH_EXAMPLES = [
  'admit',
  'backup',
  'controllerFor',
  'defineCustomKind',
  'defineOperator',
  'openCluster',
  'restore',
  'runOperator',
  'startControlPlane',
  'startOperator',
  'waitFor',
];

/** The code of each `@example` in the package's declarations, with the name that it documents. */
function declaredExamples(): { name: string; code: string }[] {
  const types = join(modules, 'ordinalset/dist/types');
  const documented = /@example\n((?: *\*(?!\/).*\n)*) *\*\/\n.*?(\w+)[(<:]/g;
  return readdirSync(types, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.d.ts'))
    .flatMap((path) => [...readFileSync(join(types, path), 'utf8').matchAll(documented)])
    .map(([, comment = '', name = '']) => ({
      name: name === 'openClusterAsController' ? 'openCluster' : name,
      code: /```ts\n([^]*?)```/.exec(comment.replaceAll(/^ *\* ?/gm, ''))?.[1] ?? '!',
    }));
}

describe('programs for Node.js: the example operator, that of the guide, and those of users', () => {
  const cwd = join(folder, 'operator');

  beforeAll(() => {
    install('@types/node');
    cpSync(at('examples/operator'), cwd, { recursive: true });
    const guide = readFileSync(at('docs/guides/operator.md'), 'utf8');
    writeFileSync(join(cwd, 'guide.ts'), /```ts\n([^]*?)```/.exec(guide)?.[1] ?? '!');
  });

  test.each(['node16', 'nodenext', 'bundler'])(
    'the operators compile with %s',
    async (resolution) => {
      const module = resolution === 'bundler' ? 'esnext' : resolution;
      await compile(cwd, '--module', module, '--moduleResolution', resolution);
    },
  );

  test.each(readdirSync(CONSUMERS))('the consumer %s still compiles', async (name) => {
    cpSync(join(CONSUMERS, name), join(folder, 'consumer.mts'));
    await compile(folder, ...AS_USER, 'consumer.mts');
  });

  test('the declarations have an example of each function that programs use most', () => {
    const shown = declaredExamples().filter(({ name, code }) => code.includes(`${name}(`));
    expect(shown.map(({ name }) => name)).toEqual(expect.arrayContaining(WITH_EXAMPLES));
  });

  test('the examples in the declarations compile', async () => {
    const files = declaredExamples().map(({ name, code }, index) => {
      const file = `example-${index}-${name}.mts`;
      writeFileSync(join(folder, file), code);
      return file;
    });
    await compile(folder, ...AS_USER, ...files);
  });

  test('the example passes its test without pods', async () => {
    await compile(cwd);
    const only = '--test-name-pattern=makes a set';
    await run(cwd, [process.execPath, '--test', only, 'dist/']);
  });
});

/** Vitest keeps its process alive, and would hide a call of the library that does not. */
describeWithPods('the programs of the manual, without our test runner', () => {
  const cwd = join(folder, 'manual');
  const server = new TestServer('--images', 'host');
  const programsIn = (page: string) =>
    readFileSync(at(`docs/${page}`), 'utf8').match(/(?<=```[jt]s\n)import [^]*?(?=```)/g) ?? [];

  async function expectToFinish(program: string): Promise<void> {
    const env = { KUBECONFIG: server.ready.kubeconfig, HTTPS_PROXY: 'http://127.0.0.1:1' };
    const imports = /^import .*\n/gm;
    const head = program.match(imports)?.join('');
    const body = `${program.replaceAll(imports, '')}\nconsole.log('finished');`;
    writeFileSync(join(cwd, 'main.mjs'), `${head}${body}`);
    writeFileSync(
      join(cwd, 'main.test.mjs'),
      `${head}import test from 'node:test';\ntest('it', async () => {${body}});`,
    );
    for (const words of [['main.mjs'], ['--test', 'main.test.mjs']]) {
      expect(await run(cwd, [process.execPath, ...words], env)).toContain('finished');
    }
  }

  beforeAll(async () => {
    cpSync(at('examples/web.yaml'), join(cwd, 'deploy/web.yaml'));
    await server.start();
    await server.kubectl('apply', '-f', join(cwd, 'deploy'));
    await server.kubectl('scale', 'sts/web', '--replicas=1');
    await server.kubectl('rollout', 'status', 'sts/web');
  });
  afterAll(() => server.dispose());

  test.each(['guides/testing.md', 'guides/break.md', 'guides/backup.md', 'reference/library.md'])(
    'the example program in %s runs to completion',
    async (page) => {
      const [program = '!'] = programsIn(page);
      // Each of the two runs restores into a namespace of its own.
      await expectToFinish(
        program.replaceAll('/mnt/nas', cwd).replace("'rehearsal'", "'copy-' + process.pid"),
      );
    },
  );

  test('the further programs in reference/library.md run to completion', async () => {
    const programs = programsIn('reference/library.md').slice(1);
    expect(programs).toHaveLength(2);
    for (const program of programs) await expectToFinish(program);
  });

  test('the example operator and its test in guides/operator.md run to completion', async () => {
    const [operator = '!', trial = '!'] = programsIn('guides/operator.md');
    await expectToFinish(operator.replace('await runOperator', 'const operator = ') + trial);
  });

  test('a program keeps running while a request and an informer wait to retry', () =>
    expectToFinish(`import { createServer } from 'node:http';
import * as ordinal from 'ordinalset';
      let requests = 0;
      const busy = createServer((request, response) => {
        const code = [429, 200, 500, 500][requests++] ?? 200;
        response.writeHead(code, { connection: 'close', ...(code === 429 && { 'retry-after': 1 }) });
        const metadata = { resourceVersion: '1', annotations: { 'k8s.io/initial-events-end': 'true' } };
        const event = { type: 'BOOKMARK', object: { apiVersion: 'v1', kind: 'Pod', metadata } };
        response.end(JSON.stringify(request.url.includes('watch') ? event : { metadata }) + '\\n');
      }).unref();
      await new Promise((resolve) => busy.listen(0, '127.0.0.1', resolve));
      const { systemClock: clock, systemRandom: random, silentLogger: logger, pods } = ordinal;
      const server = 'http://127.0.0.1:' + busy.address().port;
      const client = ordinal.createClient(ordinal.createHttpTransport({ server, clock, logger, userAgent: 'test' }));
      await client.resource(pods).list();
      const informers = ordinal.createInformerFactory({ client, clock, random, logger });
      await informers.start();
      await informers.informer(pods).synced();
      await informers.stop();`));
});

const redis = await runCommand(['redis-server', '--version'], {});

describeUnless(redis.code === 0 ? noPods : 'there is no redis-server', 'with nodes', () => {
  test('the example operator passes its whole test', async () => {
    const cwd = join(folder, 'operator');
    await compile(cwd);
    await run(cwd, [process.execPath, '--test', 'dist/'], { IMAGES: 'host' });
  });

  test('Node.js does not exit early while a program with no other pending work awaits stop()', async () => {
    const program = `
      import { startControlPlane } from 'ordinalset/testing';
      const plane = await startControlPlane({ nodes: 1, images: 'host' });
      await plane.stop();
      console.log('stopped');`;
    writeFileSync(join(folder, 'stops.mjs'), program);
    const result = await runCommand([process.execPath, 'stops.mjs'], { cwd: folder });
    expect(result).toMatchObject({ code: 0, stdout: 'stopped\n' });
  });

  test('a control plane stops when the process that started it exits', async () => {
    const program = `
      import { startControlPlane } from 'ordinalset/testing';
      const plane = await startControlPlane({ nodes: 1, images: 'host' });
      console.log(plane.server);
      process.kill(process.pid, 'SIGKILL');`;
    const temporary = mkdtempSync(join(tmpdir(), 'ordinal-killed-'));
    writeFileSync(join(folder, 'killed.mjs'), program);
    const env = { TMPDIR: temporary };
    const { stdout } = await runCommand([process.execPath, 'killed.mjs'], { cwd: folder, env });
    expect(stdout).toMatch(/^https:/);
    let left: string[] = [];
    await until('nothing is left', () => (left = leftovers(temporary)).length === 0, {
      show: () => left.join('\n'),
    });
    rmdirSync(temporary); // it is empty
  });
});
