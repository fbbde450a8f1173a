// A parent that cannot be rendered hides how its children are deployed.
import { expect, test } from 'vitest';
import { lintApplications } from '../lint-applications.ts';
import { lintText } from '../report/text.ts';
import {
  argo,
  chartAt,
  fluxFolder,
  helmRelease,
  OWN_URL,
  pvc,
  createRepositoryFixture,
} from './repositories.fixture.ts';

const DB = {
  'db/kustomization.yaml': { resources: ['pvcs.yaml'] },
  'db/pvcs.yaml': [pvc('data'), pvc('logs')],
};

const patching = (path: string, value: unknown) => ({
  target: { kind: 'Kustomization' },
  patch: JSON.stringify([{ op: 'add', path: `/spec/${path}`, value }]),
});
const parentWith = (resource: string, patch: object) => ({
  ...DB,
  'root.yaml': fluxFolder('apps', './apps', { patches: [patch] }),
  'apps/kustomization.yaml': { resources: ['db.yaml', resource] },
  'apps/db.yaml': fluxFolder('db', './db', { prune: false }),
  'other.yaml': fluxFolder('other', './other'),
  'other/pvc.yaml': pvc('other'),
});

test('a parent with an uncached remote resource is reported as not examined, and still patches its child', async (context) => {
  const files = parentWith('https://example.invalid/crds.yaml', patching('prune', true));
  const { edit, lint } = createRepositoryFixture(context, files);
  edit({ 'other/pvc.yaml': pvc('other', '6Gi') });
  expect((await lint({ offline: true })).reasons).toEqual([]);
  edit({ 'db/pvcs.yaml': pvc('data') });
  expect(await lint({ offline: true })).toMatchObject({
    errors: ['pvc-deleted default/logs'],
    reasons: [expect.stringContaining('crds.yaml is not in the cache')],
  });
});

test('a broken parent is reported as not examined if its patch refers to a changed object', async (context) => {
  const settings = (size: string) => ({
    'other/settings.yaml': {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'settings', namespace: 'flux-system' },
      data: { size },
    },
  });
  const patch = patching('postBuild', {
    substituteFrom: [{ kind: 'ConfigMap', name: 'settings' }],
  });
  const files = { ...parentWith('missing.yaml', patch), ...settings('5Gi') };
  const { edit, lint } = createRepositoryFixture(context, files);
  edit(settings('1Gi'));
  expect((await lint()).reasons).toEqual(['apps/missing.yaml does not exist']);
});

test('a broken parent is reported as not examined if a manifest changes that no application reads', async (context) => {
  const { edit, lint } = createRepositoryFixture(context, {
    ...parentWith('missing.yaml', patching('components', ['part'])),
    'db/part/kustomization.yaml': { kind: 'Component', resources: ['pvc.yaml'] },
    'db/part/pvc.yaml': pvc('part'),
  });
  edit({ 'mkdocs.yaml': 'site_name: Shop' });
  expect((await lint()).reasons).toEqual([]);
  edit({ 'db/part/pvc.yaml': pvc('renamed') });
  expect((await lint()).reasons).toEqual(['apps/missing.yaml does not exist']);
});

const CHART = {
  ...chartAt('apps'),
  'apps/templates/db.yaml':
    '{{ fail "broken" }}\napiVersion: argoproj.io/v1alpha1\nkind: Application',
  'root.yaml': argo('root', { source: { repoURL: OWN_URL, path: 'apps' } }),
};
const GENERATOR = {
  'root.yaml': {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'ApplicationSet',
    metadata: { name: 'root' },
    spec: {
      generators: [{ plugin: {} }],
      template: argo('{{name}}', { source: { repoURL: OWN_URL, path: '{{name}}' } }),
    },
  },
};

test.for([
  ['chart', CHART, 'broken'],
  ['generator', GENERATOR, 'plugin'],
] as const)(
  'an unrenderable %s that may declare a changed folder is reported as not examined',
  async ([, files, cause], context) => {
    const { commit, edit, lint } = createRepositoryFixture(context, { ...DB, ...files });
    const resized = (size: string) => ({ 'db/pvcs.yaml': [pvc('data', size), pvc('logs')] });
    edit(resized('6Gi'));
    expect((await lint()).reasons).toEqual([expect.stringContaining(cause)]);
    commit({ 'db.yaml': argo('db', { source: { repoURL: OWN_URL, path: 'db' } }) });
    edit(resized('7Gi'));
    expect(await lint()).toMatchObject({ reasons: [], examined: ['argocd/db'] });
  },
);

const setOf = (source: object) => ({
  'root.yaml': {
    ...GENERATOR['root.yaml'],
    spec: { generators: [{ plugin: {} }], template: argo('{{name}}', { source }) },
  },
});

test('a plugin generator is reported as not examined if its template, or a folder that it names, changes', async (context) => {
  const source = { repoURL: OWN_URL, path: 'db' };
  const files = { ...DB, ...setOf(source), 'db.yaml': argo('db', { source }) };
  const { commit, edit, lint } = createRepositoryFixture(context, files);
  edit({ 'db/pvcs.yaml': [pvc('data', '6Gi'), pvc('logs')] });
  expect((await lint()).reasons).toEqual([expect.stringContaining('plugin')]);
  commit();
  edit(setOf({ ...source, kustomize: { namePrefix: 'new-' } }));
  expect((await lint()).reasons).toEqual([expect.stringContaining('plugin')]);
});

test('a change of the options file does not cause a generator to be reported as not examined', async (context) => {
  const { edit, lint } = createRepositoryFixture(context, GENERATOR);
  edit({ 'ordinal-check.yaml': 'offline: true' });
  expect(await lint()).toMatchObject({ reasons: [], unread: [] });
});

test('the text report has one entry for all children of a broken parent', async (context) => {
  const children = ['a', 'b', 'c', 'd'].map((name) => fluxFolder(name, './db'));
  const { edit, lint } = createRepositoryFixture(context, {
    ...DB,
    'root.yaml': fluxFolder('apps', './apps'),
    'apps/kustomization.yaml': { resources: ['all.yaml'] },
    'apps/all.yaml': children,
  });
  edit({ 'apps/kustomization.yaml': { resources: ['all.yaml', 'missing.yaml'] } });
  const text = lintText(lintApplications((await lint()).revisions));
  expect(text.match(/^not examined: .*/gm)).toEqual([
    'not examined: flux-system/apps [flux]',
    'not examined: flux-system/a, flux-system/b, flux-system/c, flux-system/d [flux]',
  ]);
});

test.for([
  ['a download', { resources: ['release.yaml', 'https://example.invalid/crds.yaml'] }],
  ['a plugin', { generators: ['{apiVersion: example.com/v1, kind: A, metadata: {name: a}}'] }],
] as const)(
  'a release still gets its values from a parent that cannot be fully built without %s',
  async ([, fields], context) => {
    const values = (size: string) => ({ 'db/values.yaml': `size: ${size}` });
    const { edit, lint } = createRepositoryFixture(context, {
      ...chartAt('chart'),
      ...values('5Gi'),
      'root.yaml': fluxFolder('apps', './db', { targetNamespace: 'shop' }),
      'db/release.yaml': helmRelease('db', { valuesFrom: [{ kind: 'ConfigMap', name: 'values' }] }),
      'db/kustomization.yaml': {
        resources: ['release.yaml'],
        ...fields,
        configMapGenerator: [{ name: 'values', files: ['values.yaml'] }],
        generatorOptions: { disableNameSuffixHash: true },
      },
    });
    edit(values('1Gi'));
    expect((await lint({ offline: true })).errors).toEqual(['upgrade-rejected shop/db']);
  },
);

test('an ApplicationSet is reported as not examined if the repository declares none of its clusters', async (context) => {
  const template = argo('db-{{name}}', { source: { repoURL: OWN_URL, path: 'db' } });
  const set = (clusters: object) => ({
    'root.yaml': { ...GENERATOR['root.yaml'], spec: { generators: [{ clusters }], template } },
  });
  const resized = (size: string) => ({ 'db/pvcs.yaml': [pvc('data', size), pvc('logs')] });
  const { commit, edit, lint } = createRepositoryFixture(context, { ...DB, ...set({}) });
  const named = [expect.stringContaining('only Argo CD knows all clusters')];
  edit(set({ selector: { matchLabels: { env: 'staging' } } }));
  expect((await lint()).reasons).toEqual(named);
  edit({ ...set({}), ...resized('6Gi') });
  expect(await lint()).toMatchObject({ reasons: named, examined: ['argocd/db-in-cluster'] });
  const labels = { 'argocd.argoproj.io/secret-type': 'cluster' };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'prod', labels } };
  commit({ 'prod.yaml': { ...secret, stringData: { name: 'prod' } } });
  edit(resized('7Gi'));
  expect(await lint()).toMatchObject({ reasons: [], examined: ['argocd/db-prod'] });
});
