import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test, type TestContext } from 'vitest';
import { startRegistryServer } from '../../../cluster/node/image/registry/testing/registry-server.ts';
import { skipWithout } from '../../../cluster/node/runtime/needs-tools.fixture.ts';
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import type { ProcessContextWithFolder } from './application-source.ts';
import { createChartFixture } from './charts.fixture.ts';
import { renderSource } from './render-source.ts';
import { buildKustomization, resolveSources, type ApplicationFlags } from './resolve-sources.ts';

const configMap = (name: string, more = '') =>
  `{ apiVersion: v1, kind: ConfigMap, metadata: { name: "${name}", ${more} } }\n---\n`;
const NAMED = configMap('{{ .Chart.Name }}-{{ .Chart.Version }}{{ .Values.suffix }}');

/** The names of the objects of the current version, and then of the previous one. */
async function namesOf(flags: ApplicationFlags, tools: ProcessContextWithFolder) {
  const { current, previous } = await resolveSources(flags, tools);
  const objects = await renderSource(current, tools);
  return [...objects, ...(previous ? await renderSource(previous, tools) : [])].map(nameOf);
}

/** Has the versions 1.0.0 and 2.0.0 of the chart `db`. */
async function withRepository(context: TestContext) {
  const shop = createChartFixture(context);
  const files = join(shop.root, 'repository');
  for (const version of ['1.0.0', '2.0.0']) {
    await shop.helm('package', shop.chart(version, NAMED, { version }), '-d', files);
  }
  await shop.helm('repo', 'index', files);
  const server = createServer(({ url = '' }, response) => {
    if (existsSync(join(files, url))) response.end(readFileSync(join(files, url)));
    else response.writeHead(404).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.onTestFinished(() => void server.close());
  return { ...shop, files, repo: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

test('charts are pulled from a repository, in the wanted versions', async (context) => {
  const { repo, tools, chart, helm } = await withRepository(context);
  const previousVersion = '1.0.0';
  expect(await namesOf({ chart: 'db', repo, previousVersion }, tools)).toEqual([
    'db-2.0.0',
    'db-1.0.0',
  ]);
  const local = chart('local', NAMED, { version: '3.0.0' });
  expect(await namesOf({ chart: local, repo, previousVersion }, tools)).toEqual([
    'db-3.0.0',
    'db-1.0.0',
  ]);
  await helm('repo', 'add', 'shop', repo);
  expect(await namesOf({ chart: 'shop/db', version: '1.0.0' }, tools)).toEqual(['db-1.0.0']);
  await expect(namesOf({ chart: 'db', repo, version: '9.0.0' }, tools)).rejects.toThrow(
    'helm cannot pull the chart db 9.0.0',
  );
});

test('charts and dependencies are pulled from a registry', async (context) => {
  skipWithout(context, ['docker-registry', 'skopeo', 'umoci']);
  const { files, tools, helm, chart } = await withRepository(context);
  const registry = await startRegistryServer();
  context.onTestFinished(() => registry.stop());
  const repo = `oci://${registry.host}/charts`;
  for (const version of ['1.0.0', '2.0.0']) {
    await helm('push', '--plain-http', join(files, `db-${version}.tgz`), repo);
  }
  const flags = { chart: `${repo}/db`, previousVersion: '1.0.0' };
  expect(await namesOf(flags, tools)).toEqual(['db-2.0.0', 'db-1.0.0']);
  expect(await namesOf({ chart: 'db', repo, version: '1.0.0' }, tools)).toEqual(['db-1.0.0']);
  const dependencies = [{ name: 'db', version: '1.0.0', repository: repo }];
  const app = chart('app', '', { name: 'app', dependencies });
  expect(await namesOf({ chart: app }, tools)).toEqual(['db-1.0.0']);
});

test('missing dependencies are built in a copy, also nested and locked ones', async (context) => {
  const { repo, tools, chart, helm } = await withRepository(context);
  const inner = [{ name: 'db', version: '1.0.0', repository: repo }];
  chart('library', NAMED, { name: 'library', dependencies: inner });
  const dependencies = [
    { name: 'library', version: '1.0.0', repository: 'file://../library' },
    { name: 'db', version: '2.x', repository: repo },
  ];
  const app = chart('app', '', { name: 'app', dependencies });
  await helm('dependency', 'update', app);
  rmSync(join(app, 'charts'), { recursive: true });
  const names = await namesOf({ chart: app }, tools);
  expect(names.toSorted()).toEqual(['db-1.0.0', 'db-2.0.0', 'library-1.0.0']);
  expect(readdirSync(app).toSorted()).toEqual(['Chart.lock', 'Chart.yaml', 'templates']);
});

test('values from a pipe or in UTF-16 are saved in a private file', async (context) => {
  skipWithout(context, ['mkfifo']);
  const { tools, chart, write, root } = createChartFixture(context);
  const db = chart('db', NAMED);
  const pipe = join(root, 'pipe');
  execFileSync('mkfifo', [pipe]);
  execFile('sh', ['-c', 'echo "suffix: -piped" >"$0"', pipe]);
  const { current, previous } = await resolveSources(
    { chart: db, previous: db, values: [pipe] },
    tools,
  );
  for (const source of [current, previous ?? expect.unreachable()]) {
    expect((await renderSource(source, tools)).map(nameOf)).toEqual(['db-1.0.0-piped']);
  }
  const [saved = ''] = current.kind === 'chart' ? current.values : [];
  expect(statSync(saved).mode & 0o077).toBe(0);
  const wide = write('wide.yaml', Buffer.from('\ufeffsuffix: -wide\r\n', 'utf16le'));
  expect(await namesOf({ chart: db, values: [wide] }, tools)).toEqual(['db-1.0.0-wide']);
  const comma = write('a,b.yaml', 'suffix: -comma');
  expect(await namesOf({ chart: db, values: [comma] }, tools)).toEqual(['db-1.0.0-comma']);
});

test('a rendered chart includes its CRDs and hooks, with namespaces filled in, but not its test hooks', async (context) => {
  const { tools, chart, write } = createChartFixture(context);
  const hook = (name: string) => configMap(name, `annotations: { helm.sh/hook: ${name} }`);
  const thing = '{ apiVersion: a.example/v1, kind: Thing, metadata: { name: thing } }';
  const db = chart('db', `${hook('test')}${hook('pre-upgrade')}${thing}`);
  write(
    'db/crds/thing.yaml',
    `{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: { name: things },
       spec: { group: a.example, scope: Cluster, names: { kind: Thing } } }`,
  );
  const { current } = await resolveSources({ chart: db, namespace: 'shop' }, tools);
  const objects = await renderSource(current, tools);
  expect(objects.map(keyOf)).toEqual(['things', 'thing', 'shop/pre-upgrade']);
  expect(objects.flatMap(hookEventsOf)).toEqual(['pre-upgrade']);
});

test('bad input is refused with its cause', async (context) => {
  const { tools, chart, write, root } = createChartFixture(context);
  const db = chart('db', '{{ fail (print "bad password " .Values.password) }}');
  const dependencies = [{ name: 'gone', version: '1.0.0', repository: 'file://../gone' }];
  const unreachable = [{ name: 'far', version: '1.0.0', repository: 'http://127.0.0.1:1' }];
  const refusals: [ApplicationFlags, string][] = [
    [{}, 'exactly one of -f, -k and --chart'],
    [{ filename: ['a'], set: ['a=b'] }, '--set and --release are options of --chart'],
    [{ filename: ['a'], version: '1' }, '--previous-version are options of --chart'],
    [{ filename: ['-'], previous: '-' }, 'can be read only once'],
    [{ filename: [db] }, 'use --chart instead of -f'],
    [{ filename: [write('map.yaml', configMap('a'))] }, 'there is no StatefulSet'],
    [{ chart: root }, 'it has no Chart.yaml'],
    [{ chart: db, previous: './gone' }, 'the chart ./gone does not exist'],
    [{ chart: db, version: '2.0.0' }, 'has version 1.0.0, not 2.0.0'],
    [{ chart: db, previousVersion: '0.9.0' }, '--previous-version needs a repository'],
    [{ chart: db, values: ['gone.yaml'] }, 'the values file gone.yaml does not exist'],
    [{ chart: db, values: [write('list.yaml', '[1]')] }, 'must be a mapping'],
    [{ chart: chart('app', '', { dependencies }) }, 'the dependency gone of'],
    [{ chart: chart('far', '', { dependencies: unreachable }) }, 'connection refused'],
    [{ chart: db, set: ['password=hunter2'] }, 'bad password ***'],
  ];
  for (const [flags, message] of refusals) {
    await expect(namesOf(flags, tools)).rejects.toThrow(message);
  }
  const without = { ...tools, environment: { PATH: root } };
  await expect(namesOf({ chart: db }, without)).rejects.toThrow('--chart needs helm');
  await expect(buildKustomization(db, without)).rejects.toThrow('-k needs kustomize or kubectl');
});
