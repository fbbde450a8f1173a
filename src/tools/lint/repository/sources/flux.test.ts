import { expect, test } from 'vitest';
import {
  chartAt,
  chartServer,
  fluxFolder,
  helmRelease,
  pvc,
  createRepositoryFixture,
} from '../repositories.fixture.ts';

const settings = (data: object, kind = 'ConfigMap', namespace = 'flux-system') => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'settings', namespace },
  [kind === 'Secret' ? 'stringData' : 'data']: data,
});
const from = (kind: string) => ({ substituteFrom: [{ kind, name: 'settings' }] });
const withDisk = (name: string) =>
  fluxFolder(name, './empty', {
    targetNamespace: 'shop',
    components: ['../disk'],
    postBuild: { substitute: { APP: name } },
  });

const TREE = {
  'cluster/apps.yaml': fluxFolder('apps', './apps', {
    patches: [
      {
        target: { kind: 'Kustomization' },
        patch: JSON.stringify({ ...fluxFolder('_', ''), spec: { postBuild: from('ConfigMap') } }),
      },
    ],
  }),
  'apps/kustomization.yaml': { resources: ['settings.yaml', 'db.yaml', 'wiki.yaml'] },
  'apps/settings.yaml': settings({ SIZE: '5Gi' }),
  'apps/db.yaml': withDisk('db'),
  'apps/wiki.yaml': fluxFolder('wiki', './wiki'),
  'wiki/pvc.yaml': pvc('wiki'),
  'empty/README.md': '',
  'disk/kustomization.yaml': {
    apiVersion: 'kustomize.config.k8s.io/v1alpha1',
    kind: 'Component',
    resources: ['pvc.yaml'],
  },
  'disk/pvc.yaml': pvc('${APP}', '${SIZE:=1Gi}'),
};

test("a changed variable is traced through the parent's patch, and only applications that use it are linted", async (context) => {
  const { edit, lint } = createRepositoryFixture(context, TREE);
  edit({ 'apps/settings.yaml': settings({}) });
  expect(await lint()).toMatchObject({
    errors: ['upgrade-rejected shop/db'],
    examined: ['flux-system/apps', 'flux-system/db'],
  });
});

test('an application that is no longer referenced counts as removed, even if its files remain', async (context) => {
  const { edit, lint, commit } = createRepositoryFixture(context, TREE);
  edit({ 'apps/kustomization.yaml': { resources: ['settings.yaml', 'db.yaml'] } });
  expect((await lint()).errors).toEqual(['pvc-deleted default/wiki']);
  edit({ 'apps/wiki.yaml': null, 'old/wiki.yaml': TREE['apps/wiki.yaml'] });
  expect((await lint()).errors).toEqual(['pvc-deleted default/wiki']);
  commit({ old: null, wiki: null, 'apps/wiki.yaml': withDisk('wiki') });
  edit({ 'apps/wiki.yaml': null });
  expect(await lint()).toMatchObject({ errors: [], examined: [], unread: ['apps/wiki.yaml'] });
});

test("each cluster is rendered with its own variables, and renaming a cluster's folder is not an error", async (context) => {
  const cluster = (name: string, size: string) => ({
    [`${name}/sync.yaml`]: fluxFolder('flux-system', name),
    [`${name}/db.yaml`]: [
      settings({ SIZE: size }),
      fluxFolder('db', 'db', { postBuild: from('ConfigMap') }),
    ],
  });
  const files = {
    ...cluster('prod', '9Gi'),
    ...cluster('test', '5Gi'),
    'db/pvc.yaml': pvc('db', '${SIZE}'),
  };
  const { edit, lint } = createRepositoryFixture(context, files);
  edit({ ...cluster('prod', '5Gi'), test: null, ...cluster('staging', '5Gi') });
  expect(await lint()).toMatchObject({
    errors: ['upgrade-rejected default/db'],
    examined: [
      'flux-system/db (prod)',
      'flux-system/flux-system (prod)',
      'flux-system/flux-system (staging)',
    ],
  });
});

test('a finding that depends on an encrypted or external value is a warning', async (context) => {
  const { edit, lint } = createRepositoryFixture(context, {
    'cluster/all.yaml': [
      fluxFolder('a', 'a', { postBuild: from('Secret') }),
      fluxFolder('b', 'b', { postBuild: from('ConfigMap') }),
    ],
    'cluster/secret.yaml': { ...settings({ CLASS: 'ENC[AES256_GCM,data:a]' }, 'Secret'), sops: {} },
    'a/pvc.yaml': pvc('a', '5Gi', { storageClassName: 'slow' }),
    'b/pvc.yaml': [pvc('b', '5Gi', { storageClassName: 'slow' }), pvc('known')],
  });
  const claim = (name: string) => pvc(name, '5Gi', { storageClassName: '${CLASS}' });
  edit({ 'a/pvc.yaml': claim('a'), 'b/pvc.yaml': [claim('b'), pvc('known', '1Gi')] });
  expect(await lint()).toMatchObject({
    errors: ['upgrade-rejected default/known'],
    warnings: ['upgrade-rejected default/a', 'upgrade-rejected default/b'],
  });
});

test('a HelmRelease is linted when its chart, its values or its source change in another folder', async (context) => {
  const workshop = createRepositoryFixture(context, {});
  const { url } = await chartServer(workshop, context);
  const { commit, edit, lint } = workshop;
  const repository = (address: string) => ({
    apiVersion: 'source.toolkit.fluxcd.io/v1',
    kind: 'HelmRepository',
    metadata: { name: 'charts', namespace: 'shop' },
    spec: { url: address },
  });
  const values = (size: string) =>
    settings({ 'values.yaml': `size: ${size}` }, 'ConfigMap', 'shop');
  commit({
    ...chartAt('chart'),
    'cluster/all.yaml': ['common', 'local', 'remote'].map((name) => fluxFolder(name, name)),
    'common/all.yaml': [repository(url), values('9Gi')],
    'local/release.yaml': helmRelease('local'),
    'remote/release.yaml': helmRelease('remote', {
      chart: {
        spec: {
          chart: 'db',
          version: '1.x',
          sourceRef: { kind: 'HelmRepository', name: 'charts' },
        },
      },
      valuesFrom: [{ kind: 'ConfigMap', name: 'settings' }],
    }),
  });
  edit({ 'common/all.yaml': [repository(url), values('8Gi')], 'chart/values.yaml': 'size: 1Gi' });
  expect(await lint()).toMatchObject({
    errors: expect.arrayContaining(['upgrade-rejected shop/local', 'upgrade-rejected shop/remote']),
    examined: ['flux-system/common', 'shop/local', 'shop/remote'],
  });
  edit({ 'common/all.yaml': [repository('s3://charts'), values('9Gi')] });
  expect((await lint()).reasons).toEqual([expect.stringContaining('needs a Helm plugin')]);
});

test('lint finds a changed folder that is deployed through an ArtifactGenerator', async (context) => {
  const generator = {
    apiVersion: 'source.extensions.fluxcd.io/v1beta1',
    kind: 'ArtifactGenerator',
    metadata: { name: 'all' },
    spec: {
      sources: [{ alias: 'own', kind: 'OCIRepository', name: 'flux-system' }],
      artifacts: [{ name: 'db', copy: [{ from: '@own/apps/db/', to: '@artifact/app/' }] }],
    },
  };
  const db = fluxFolder('db', 'app', { sourceRef: { kind: 'ExternalArtifact', name: 'db' } });
  const files = { 'all.yaml': [generator, db], 'k8s/apps/db/pvc.yaml': pvc('db') };
  const { edit, lint } = createRepositoryFixture(context, files);
  edit({ 'k8s/apps/db/pvc.yaml': pvc('db', '1Gi') });
  expect(await lint()).toMatchObject({
    errors: ['upgrade-rejected default/db'],
    examined: ['flux-system/db'],
  });
});

test('lint detects changes that come from a post-renderer or from the inputs of a ResourceSet', async (context) => {
  const set = (inputs: object[]) => ({
    apiVersion: 'fluxcd.controlplane.io/v1',
    kind: 'ResourceSet',
    metadata: { name: 'disks', namespace: 'shop' },
    spec: {
      inputs,
      resources: [
        pvc(
          '<< inputs.provider.name >>-<< inputs.name | slugify >>',
          '<< get inputs "size" | default "1Gi" >>',
        ),
      ],
    },
  });
  const { edit, lint } = createRepositoryFixture(context, {
    ...chartAt('chart'),
    'release.yaml': helmRelease('db'),
    'set.yaml': set([{ name: 'My Disk', size: '5Gi' }]),
  });
  const patches = [{ patch: JSON.stringify(pvc('db', '1Gi')) }];
  edit({
    'release.yaml': helmRelease('db', { postRenderers: [{ kustomize: { patches } }] }),
    'set.yaml': set([{ name: 'My Disk' }]),
  });
  expect((await lint()).errors.sort()).toEqual([
    'upgrade-rejected shop/db',
    'upgrade-rejected shop/disks-my-disk',
  ]);
});

test('a chart whose last HelmRelease is removed is not taken for a new installation', async (context) => {
  const { edit, lint } = createRepositoryFixture(context, {
    ...chartAt('chart'),
    'cluster/apps.yaml': fluxFolder('apps', './apps'),
    'apps/disk.yaml': pvc('other'),
    'apps/release.yaml': helmRelease('db'),
  });
  edit({ 'apps/release.yaml': null });
  const { errors, examined } = await lint();
  expect(errors).toEqual(['pvc-deleted shop/db']);
  expect(examined).not.toContain('chart');
});
