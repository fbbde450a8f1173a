import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { digestOf } from './fields.ts';
import { isInRange } from './render/chart-lock.ts';
import {
  argo,
  chartAt,
  chartServer,
  helmRelease,
  OWN_URL,
  pvc,
  createRepositoryFixture,
} from './repositories.fixture.ts';
import { cacheFolder } from './workspace.ts';

test.for([
  ['1.2.3', '~1', true],
  ['1.2.3', '>=1.0, <1.2', false],
  ['1.2.3', '>=1.0, !=1.2.3', false],
  ['1.2.4', '>=1.0, !=1.2.3', true],
  ['v1.2.3', '1.2.3', true],
  ['1.2.3-rc.1', '1.2.3-rc.1', true],
] as const)(
  'isInRange() judges the version %s against the range %s',
  ([version, range, expected]) => {
    expect(isInRange(version, range)).toBe(expected);
  },
);

test('lint takes the chart version of a helmfile release from helmfile.lock', async (context) => {
  const workshop = createRepositoryFixture(context, {}, ['helm']);
  const { url } = await chartServer(workshop, context);
  const locking = (version: string) => ({
    'helmfile.lock': { dependencies: [{ name: 'db', repository: url, version }] },
  });
  workshop.commit({
    'helmfile.yaml': `repositories: [{name: all, url: "${url}"}]\nreleases: [{name: db, chart: all/db, version: "~1"}]`,
    ...locking('1.0.0'),
  });
  workshop.edit(locking('1.1.0'));
  expect((await workshop.lint()).reasons).toEqual([expect.stringContaining('1.1.0')]);
  workshop.edit(locking('2.0.0'));
  expect((await workshop.lint()).reasons).toEqual([expect.stringContaining('helmfile deps')]);
});

const umbrella = (version: string, repository: string) => ({
  'argo.yaml': argo('shop', { source: { repoURL: OWN_URL, path: 'shop' } }),
  'shop/Chart.yaml': {
    apiVersion: 'v2',
    name: 'shop',
    version: '1.0.0',
    dependencies: [{ name: 'db', version, repository }],
  },
});

test('a dependency vendored in charts/ is used, whatever version Chart.yaml asks for', async (context) => {
  const asking = (version: string) => umbrella(version, 'https://charts.example.com');
  const files = { ...asking('1.0.0'), ...chartAt('shop/charts/db') };
  const { edit, lint } = createRepositoryFixture(context, files, ['helm']);
  edit({ ...asking('2.0.0'), 'shop/charts/db/values.yaml': 'size: 1Gi' });
  expect(await lint({ offline: true })).toMatchObject({
    errors: ['upgrade-rejected shop/shop'],
    reasons: [],
  });
});

test('a Chart.lock that does not match Chart.yaml is reported', async (context) => {
  const at = (version: string) => ({
    ...umbrella(version, 'file://../db'),
    ...chartAt('db', { version }),
  });
  const lock = (version: string) => ({
    'shop/Chart.lock': { dependencies: [{ name: 'db', version }] },
  });
  const { edit, lint } = createRepositoryFixture(context, { ...at('1.0.0'), ...lock('1.0.0') }, [
    'helm',
  ]);
  edit(at('1.0.1'));
  expect((await lint()).reasons).toEqual([expect.stringContaining('shop/Chart.lock')]);
  edit(lock('1.0.1'));
  expect((await lint()).reasons).toEqual([]);
});

test('an OCIRepository is resolved by its digest, and by its tag only if the tag changes too', async (context) => {
  const repository = 'oci://registry.example.com/charts';
  const pinned = (ref: object) => ({
    'db.yaml': [
      helmRelease('db', { chart: undefined, chartRef: { kind: 'OCIRepository', name: 'db' } }),
      {
        apiVersion: 'source.toolkit.fluxcd.io/v1',
        kind: 'OCIRepository',
        metadata: { name: 'db', namespace: 'shop' },
        spec: { url: `${repository}/db`, ref },
      },
    ],
  });
  const workshop = createRepositoryFixture(context, pinned({ tag: '1.0.0', digest: 'sha256:a' }), [
    'helm',
  ]);
  const { root, edit, helm, lint, tools } = workshop;
  const cache = async (chart: string, size: string) => {
    edit({ ...chartAt('../chart'), '../chart/values.yaml': `size: ${size}` });
    await helm('package', join(root, 'chart'), '--destination', root);
    const name = digestOf(`the chart ${chart} of ${repository}`);
    const archive = readFileSync(join(root, 'db-1.0.0.tgz'));
    writeFileSync(join(cacheFolder('downloads', tools as never), name), archive);
  };
  const after = (ref: object) => (edit(pinned(ref)), lint({ offline: true }));
  await cache('db 1.0.0', '5Gi');
  await cache('db 1.0.1', '1Gi');
  await cache('db ~1', '5Gi');
  const shrunk = { errors: ['upgrade-rejected shop/db'], reasons: [] };
  expect(await after({ tag: '1.0.1', digest: 'sha256:b' })).toMatchObject(shrunk);
  const repinned = { tag: '1.0.0', digest: 'sha256:b' };
  expect((await after(repinned)).reasons).toEqual([expect.stringContaining('only the digest')]);
  await cache('db@sha256:a', '5Gi');
  await cache('db@sha256:b', '1Gi');
  expect(await after(repinned)).toMatchObject(shrunk);
  expect((await after({ semver: '~1', semverFilter: '^1' })).reasons).toEqual([]);
  expect((await after({ semver: '~1', semverFilter: '-rc' })).reasons).toEqual([
    expect.stringContaining('semverFilter'),
  ]);
});

test('a file is downloaded in each run unless its path has a version', async (context) => {
  const workshop = createRepositoryFixture(context, {});
  const files = {
    '/main/a.yaml': JSON.stringify(pvc('a')),
    '/v1.0.0/b.yaml': JSON.stringify(pvc('b')),
  };
  const { url, requests } = await chartServer(workshop, context, { files });
  workshop.commit({
    'db/kustomization.yaml': { resources: Object.keys(files).map((path) => url + path) },
  });
  await workshop.lint();
  await workshop.lint();
  expect(requests).toEqual(['/main/a.yaml', '/v1.0.0/b.yaml', '/main/a.yaml']);
});
