// Which revisions are compared, and which applications are rendered for a change.
import { readFileSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sourcesOfApplication } from './application-sources.ts';
import {
  chartAt,
  chartServer,
  fluxFolder,
  helmRelease,
  pvc,
  createRepositoryFixture,
} from './repositories.fixture.ts';

const FOLDERS = { 'db/pvc.yaml': pvc('db'), 'wiki/pvc.yaml': pvc('wiki') };

test('the working tree is compared with the merge base, and git is left as it was', async (context) => {
  const { git, commit, edit, lint, cwd } = createRepositoryFixture(context, FOLDERS, []);
  expect(await lint()).toMatchObject({
    examined: ['db', 'wiki'],
    revisions: { previous: undefined },
  });
  git('branch', 'topic');
  commit({ 'wiki/pvc.yaml': pvc('wiki', '9Gi') });
  git('switch', '--quiet', 'topic');
  commit({ 'db/pvc.yaml': pvc('db', '1Gi') });
  edit({ 'new/pvc.yaml': pvc('new') });
  // `git status` would now refresh the index.
  utimesSync(join(cwd, 'wiki/pvc.yaml'), 1, 1);
  const index = () => [
    readFileSync(join(cwd, '.git/index')),
    statSync(join(cwd, '.git/index')).ino,
  ];
  const before = index();
  expect(await lint()).toMatchObject({
    errors: ['upgrade-rejected default/db'],
    examined: ['db', 'new'],
  });
  expect(index()).toEqual(before);
  expect((await lint({ since: 'main', paths: ['wiki'] })).errors).toEqual([
    'upgrade-rejected default/wiki',
  ]);
  await expect(lint({ since: 'main', paths: ['typo'] })).rejects.toThrow(
    'no application has a file in typo',
  );
  await expect(lint({ since: '--all' })).rejects.toThrow('is no commit');
  git('branch', '--move', 'main', 'other');
  await expect(lint()).rejects.toThrow('cannot find the default branch');
});

test('a chart is downloaded once with the login that Helm has, and --offline makes no request', async (context) => {
  const workshop = createRepositoryFixture(context, {});
  const { commit, edit, lint, write, tools } = workshop;
  const { url, requests } = await chartServer(workshop, context, { login: 'a:b' });
  const kustomization = (size: string) => ({
    'db/kustomization.yaml': {
      resources: ['pvc.yaml'],
      helmCharts: [
        { name: 'db', repo: url, version: '1.0.0', releaseName: 'db', valuesInline: { size } },
      ],
    },
  });
  commit({ ...kustomization('5Gi'), 'db/pvc.yaml': pvc('own') });
  edit({ ...kustomization('1Gi'), 'db/pvc.yaml': pvc('own', '1Gi') });
  // The manifests beside the chart are judged all the same.
  expect(await lint({ offline: true })).toMatchObject({
    errors: ['upgrade-rejected default/own'],
    reasons: [expect.stringContaining('is not in the cache')],
  });
  expect(requests).toEqual([]);
  const repositories = [{ name: 'mine', url, username: 'a', password: 'b' }];
  Object.assign(tools.environment, {
    HELM_REPOSITORY_CONFIG: write('repositories.yaml', JSON.stringify({ repositories })),
  });
  for (const offline of [false, false, true]) {
    expect((await lint({ offline })).errors).toContain('upgrade-rejected default/db');
    expect(requests).toEqual(['/index.yaml', '/db.tgz']);
  }
});

test('a plain chart is linted as a separate application for each of its values files', async (context) => {
  const files = { ...chartAt('db'), 'db/values-prod.yaml': 'size: 9Gi', 'db/values-test.yaml': '' };
  const { edit, lint } = createRepositoryFixture(context, files, []);
  edit({ 'db/values-prod.yaml': 'size: 8Gi', 'db/README.md': 'text', 'other.yaml': 'a: b' });
  expect(await lint()).toMatchObject({
    errors: ['upgrade-rejected default/db'],
    examined: ['db/values-prod.yaml'],
    unread: ['other.yaml'],
  });
});

test('manifests next to a HelmRelease are linted as one application, in any file order', async (context) => {
  const files = {
    ...chartAt('chart'),
    'db/a.yaml': pvc('a'),
    'db/b.yaml': [helmRelease('db'), pvc('b')],
  };
  const { edit, lint } = createRepositoryFixture(context, files, []);
  edit({ 'db/a.yaml': null, 'db/b.yaml': [helmRelease('db'), pvc('a'), pvc('b', '1Gi')] });
  expect(await lint()).toMatchObject({ errors: ['upgrade-rejected default/b'], examined: ['db'] });
});

test('sourcesOfApplication() returns a release as a chart, or as manifests if it has sibling objects', async (context) => {
  const { edit, read } = createRepositoryFixture(context, {
    ...chartAt('chart'),
    'cluster/all.yaml': [fluxFolder('db', 'db'), fluxFolder('wiki', 'wiki')],
    'db/all.yaml': helmRelease('db'),
    'wiki/all.yaml': [helmRelease('wiki'), pvc('uploads')],
  });
  edit({ 'db/all.yaml': helmRelease('db', { values: { size: '9Gi' } }) });
  const sourcesOf = async (name: string) => await sourcesOfApplication(name, await read());
  const release = { kind: 'chart', release: 'db', namespace: 'shop' };
  expect(await sourcesOf('shop/db')).toMatchObject({ current: release, previous: release });
  const objects = ['uploads', 'wiki'].map((name) => ({ metadata: { name } }));
  const wiki = await sourcesOf('shop/wiki');
  expect([wiki.current, wiki.previous]).toMatchObject([{ objects }, undefined]);
  await expect(sourcesOf('shop/none')).rejects.toThrow('has no application shop/none');
});
