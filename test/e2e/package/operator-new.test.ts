// `ordinal operator new`: the project is built, tested and brought into a cluster as its README
// says, outside the checkout.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { objectsOf } from '../../../src/core/client/manifest-objects.ts';
import { at } from '../../support/source-files.ts';
import { follow, runCommand } from '../support/kubectl.ts';
import { describeUnless, describeWithPods, ordinal, TestServer } from '../support/server.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-operator-'));
const project = join(folder, 'project');
const IMAGE = 'message-proxy-operator:0.1.0';
const hasHelm = (await runCommand(['helm', 'version'], {})).code === 0;

async function run(...command: string[]): Promise<string> {
  const env = { NODE_OPTIONS: '' };
  const result = await runCommand(command, { cwd: project, env, timeoutMs: 115_000 });
  expect(result.code, `${command.join(' ')}\n${result.stdout}${result.stderr}`).toBe(0);
  return result.stdout;
}

const main = (...args: string[]) => run(process.execPath, 'dist/main.js', ...args);

beforeAll(async () => {
  const where = ['--group', 'shop.example', '--dir', project];
  const made = await ordinal(['operator', 'new', 'MessageProxy', ...where]);
  expect(made.stdout).toBe(`cd ${project} && npm install && npm test\n`);
  // What npm would install, from where we have it.
  const modules = join(project, 'node_modules');
  for (const name of [...Object.keys(manifest.dependencies), '@types/node']) {
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(at(`node_modules/${name}`), join(modules, name));
  }
  const { dependencies } = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')) as {
    dependencies: { ordinalset: string };
  };
  mkdirSync(join(modules, 'ordinalset'));
  const archive = dependencies.ordinalset.replace('file:', '');
  await run('tar', '-xzf', archive, '--strip-components=1', '-C', 'node_modules/ordinalset');
  await run(process.execPath, at('node_modules/typescript/bin/tsc'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test("the project's copy of ordinalset declares its dependencies instead of bundling them", () => {
  const copy = readFileSync(join(project, 'node_modules/ordinalset/package.json'), 'utf8');
  expect(JSON.parse(copy)).toMatchObject({ dependencies: manifest.dependencies });
  expect(JSON.parse(copy)).not.toHaveProperty('bundleDependencies');
});

test.each([
  [['9lives'], '"9lives" is not a valid name for a kind'],
  [['cache', '--group', 'shop'], 'shop is not a valid API group'],
  [['cache'], 'is not empty'],
])('`operator new` refuses the arguments %j with a message', async (args, words) => {
  const result = await ordinal(['operator', 'new', ...args, '--dir', project]);
  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining(words) as string });
});

describeUnless(hasHelm ? undefined : 'there is no helm', 'its chart', () => {
  test('the generated chart has the same objects as the generated manifests', async () => {
    await main('chart', 'chart', '--image', IMAGE);
    const rendered = await run('helm', 'template', 'a', 'chart', '-n', 'there');
    const printed = await main('manifests', '--image', IMAGE, '-n', 'there');
    const sorted = (text: string) =>
      objectsOf(text, 'text')
        .filter(({ kind }) => kind !== 'Namespace')
        .sort((a, b) => a.kind.localeCompare(b.kind));
    expect(sorted(rendered)).toMatchObject(sorted(printed));
  });
});

describeWithPods('with pods', () => {
  const server = new TestServer();
  beforeAll(() => server.start().then(() => {}));
  afterAll(() => server.dispose());
  const sample = () => readFileSync(join(project, 'sample.yaml'), 'utf8').replace('3', '0');
  const tryLatest = async () => {
    const stdin = `${sample()}  image: a:latest\n`;
    return (await server.run(['create', '--dry-run=server', '-f', '-'], { stdin })).stderr;
  };

  test('the generated project passes its own tests', async () => {
    const said = await run(
      process.execPath,
      '--test',
      '--test-reporter=tap',
      'dist/operator.test.js',
    );
    expect(said).toContain('# pass 3');
  });

  test('the generated operator runs outside the cluster, and its webhook is called at --webhook-url', async () => {
    // An address of the loopback that nobody else uses.
    const url = `https://127.0.94.43:${20_000 + (process.pid % 10_000)}`;
    const argv = [process.execPath, join(project, 'dist/main.js'), '--webhook-url', url];
    const running = follow(argv, { KUBECONFIG: server.ready.kubeconfig });
    try {
      await expect.poll(tryLatest, { timeout: 60_000 }).toContain('name a version of the image');
      expect(await server.field('validatingwebhookconfigurations', '{..url}')).toContain(url);
    } finally {
      running.child.kill();
      await running.ended;
    }
  });

  test("the generated operator's image runs from its manifests, and renews its certificate", async () => {
    await main('image');
    await ordinal(['image', 'load', '--data-dir', server.dataDir, join(project, 'image.tar')]);
    await server.apply(await main('manifests', '--image', IMAGE, '-n', 'ops', '--replicas=1'));
    const deployment = ['deployment/message-proxy-operator', '-n', 'ops'];
    await server.kubectl('rollout', 'status', ...deployment, '--timeout=100s');
    await expect.poll(tryLatest).toContain('denied the request: name a version of the image');
    await server.apply(sample());
    await server.untilField('messageproxies first', '{.status.conditions[0].status}', {
      is: 'True',
    });
    const lease = await server.kubectl('get', 'leases', '-n', 'ops', '--no-headers');
    expect(lease).toMatch(/ message-proxy-operator-\w+-\w{5}_/);

    const damaged = '{"stringData":{"0.key":"lost"}}';
    await server.kubectl(
      'patch',
      'secret/message-proxy-operator-webhooks',
      '-n',
      'ops',
      '-p',
      damaged,
    );
    await server.kubectl('delete', 'pods', '--all', '-n', 'ops', '--wait=false');
    await expect.poll(tryLatest, { timeout: 60_000 }).toContain('name a version of the image');
  });

  describeUnless(hasHelm ? undefined : 'there is no helm', 'with helm', () => {
    test('the generated chart can be installed in place of the manifests', async () => {
      await server.kubectl('delete', 'messageproxies', '--all');
      const stdin = await main('manifests', '--image', IMAGE, '-n', 'ops');
      await server.run(['delete', '-f', '-'], { stdin });
      const cluster = [
        '--kubeconfig',
        server.ready.kubeconfig,
        '-n',
        'there',
        '--create-namespace',
      ];
      await run('helm', 'install', 'a', 'chart', ...cluster, '--set', 'replicas=1', '--wait');
      await expect.poll(tryLatest, { timeout: 60_000 }).toContain('name a version of the image');
    });
  });
});
