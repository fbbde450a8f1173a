import { expect, test } from 'vitest';
import {
  argo,
  chartAt,
  fluxFolder,
  helmRelease,
  OWN_URL,
  pvc,
  createRepositoryFixture,
} from './repositories.fixture.ts';

const fromRepository = (spec: object) => ({
  chart: {
    spec: { chart: './chart', sourceRef: { kind: 'GitRepository', name: 'flux-system' }, ...spec },
  },
});

test("Flux applies a chart's keep annotation only with a new chart version or reconcileStrategy Revision", async (context) => {
  const files = { ...chartAt('chart'), 'db.yaml': helmRelease('db') };
  const { edit, lint } = createRepositoryFixture(context, files, ['helm']);
  const annotations = { 'helm.sh/resource-policy': 'keep' };
  const kept = {
    'chart/templates/pvc.yaml': { ...pvc('db'), metadata: { name: 'db', annotations } },
  };
  edit({ 'chart/values.yaml': 'size: 6Gi' });
  // The second is about the growth of a PVC in the default class.
  const warnings = ['upgrade-rejected shop/db', 'upgrade-rejected shop/db'];
  expect(await lint()).toMatchObject({ errors: [], warnings });
  edit(kept);
  expect((await lint()).errors).toEqual(['upgrade-rejected shop/db']);
  edit({ ...chartAt('chart', { version: '1.0.1' }), ...kept });
  expect(await lint()).toMatchObject({ errors: [], warnings: [] });
  const release = helmRelease('db', fromRepository({ reconcileStrategy: 'Revision' }));
  edit({ ...chartAt('chart'), ...kept, 'db.yaml': release });
  expect(await lint()).toMatchObject({ errors: [], warnings: [] });
});

test("a HelmRelease with valuesFiles is rendered with those files instead of the chart's values.yaml", async (context) => {
  const { edit, lint } = createRepositoryFixture(
    context,
    {
      ...chartAt('chart'),
      'chart/values.yaml': 'disk: true',
      'chart/prod.yaml': 'replicas: 3',
      'chart/templates/pvc.yaml': `{{ if .Values.disk }}\n${JSON.stringify(pvc('data'))}\n{{ end }}`,
      'db.yaml': helmRelease('db'),
    },
    ['helm'],
  );
  const errorsWith = async (...valuesFiles: string[]) => {
    edit({ 'db.yaml': helmRelease('db', fromRepository({ valuesFiles })) });
    return (await lint()).errors;
  };
  expect(await errorsWith('chart/values.yaml', 'chart/prod.yaml')).toEqual([]);
  expect(await errorsWith('chart/prod.yaml')).toEqual(['pvc-deleted shop/data']);
});

test('a change of readable values gives a finding, and a change of unreadable values gives value-ignored', async (context) => {
  const metadata = (name: string) => ({ name, namespace: 'shop' });
  const settings = (text: string, name = 'db') => ({
    'values.yaml': {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: metadata(name),
      data: { 'values.yaml': text },
    },
  });
  const secret = (data: string) => ({
    'secret.yaml': {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: metadata('db'),
      stringData: { 'values.yaml': `ENC[${data}]` },
      sops: {},
    },
  });
  const valuesFrom = ['ConfigMap', 'Secret'].map((kind) => ({ kind, name: 'db' }));
  const base = { ...settings('disk: true'), ...secret('a') };
  const { edit, lint } = createRepositoryFixture(
    context,
    {
      ...base,
      ...chartAt('chart'),
      'chart/templates/pvc.yaml': `{{ if .Values.disk }}\n${JSON.stringify(pvc('data'))}\n{{ end }}`,
      'db.yaml': helmRelease('db', { valuesFrom }),
    },
    ['helm'],
  );
  edit(settings('disk: false'));
  expect(await lint()).toMatchObject({ errors: ['pvc-deleted shop/data'], warnings: [] });
  edit({ ...base, ...secret('b') });
  expect(await lint()).toMatchObject({ errors: [], warnings: ['value-ignored shop/db'] });
  edit({ ...base, ...settings('disk: true', 'other') });
  expect((await lint()).warnings).toContain('value-ignored shop/db');
});

test('a HelmRelease moves to another cluster together with its Kustomization', async (context) => {
  const { edit, lint } = createRepositoryFixture(
    context,
    {
      ...chartAt('chart'),
      'apps/db.yaml': helmRelease('db'),
      'cluster/apps.yaml': fluxFolder('apps', './apps'),
    },
    ['helm', 'kustomize'],
  );
  edit({
    'cluster/apps.yaml': fluxFolder('apps', './apps', {
      kubeConfig: { secretRef: { name: 'other' } },
    }),
  });
  expect((await lint()).errors).toEqual(['data-left-behind shop/db']);
});

test('a generator that switches to another branch is not examined', async (context) => {
  const { metadata, spec } = argo('{{path}}', { source: { repoURL: OWN_URL, path: '{{path}}' } });
  const on = (revision: string) => ({
    'argo/set.yaml': {
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'ApplicationSet',
      metadata: { name: 'all' },
      spec: {
        generators: [{ git: { repoURL: OWN_URL, revision, directories: [{ path: 'db' }] } }],
        template: { metadata, spec },
      },
    },
  });
  const files = { ...on('main'), 'db/pvc.yaml': pvc('db') };
  const { edit, lint } = createRepositoryFixture(context, files, []);
  edit(on('dev'));
  expect((await lint()).reasons).toEqual([expect.stringContaining('the branch dev')]);
});

test('an application that switches to a repository that is not a git remote is not examined', async (context) => {
  const from = (repoURL: string) => ({
    'argo/db.yaml': argo('db', { source: { repoURL, path: 'db' } }),
  });
  const { edit, git, lint } = createRepositoryFixture(
    context,
    { ...from(OWN_URL), 'db/pvc.yaml': pvc('db') },
    [],
  );
  edit(from('git@git.example.com:shop/cluster'));
  expect((await lint()).reasons).toEqual([]);
  const other = 'https://git.example.com/other/cluster.git';
  edit(from(other));
  expect((await lint()).reasons).toEqual([expect.stringContaining('is no remote')]);
  git('remote', 'add', 'new', other);
  expect((await lint()).reasons).toEqual([]);
});
