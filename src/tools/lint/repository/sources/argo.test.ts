import { expect, test } from 'vitest';
import {
  argo,
  chartAt,
  chartServer,
  OWN_URL,
  pvc,
  createRepositoryFixture,
} from '../repositories.fixture.ts';

const own = (path: string, more: object = {}) => ({ source: { repoURL: OWN_URL, path, ...more } });

const setOf = (generators: object[], name: string, path: string, more: object = {}) => {
  const { metadata, spec } = argo(name, { ...own(path), destination: { namespace: name } });
  return {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'ApplicationSet',
    metadata: { name: 'all' },
    spec: { generators, template: { metadata, spec }, ...more },
  };
};

test('under a git generator, renaming a folder gives pvc-deleted, but moving it under the same name does not', async (context) => {
  const git = { repoURL: OWN_URL, directories: [{ path: 'apps/*/*' }] };
  const set = setOf([{ git }], '{{path.basename}}', '{{ path }}');
  const files = {
    'set.yaml': set,
    'apps/a/db/pvc.yaml': pvc('data'),
    'apps/a/wiki/pvc.yaml': pvc('data'),
  };
  const { edit, lint } = createRepositoryFixture(context, files, []);
  edit({ 'apps/a': null, 'apps/b/db/pvc.yaml': pvc('data'), 'apps/a/docs/pvc.yaml': pvc('data') });
  expect((await lint()).errors).toEqual(['pvc-deleted wiki/data']);
  // What cannot be read is not taken for removed.
  for (const broken of [setOf([{ scmProvider: {} }], 'a', 'b'), JSON.stringify(set).slice(0, -1)]) {
    edit({ 'set.yaml': broken });
    expect(await lint()).toMatchObject({
      errors: [],
      reasons: expect.arrayContaining([expect.stringMatching(/scmProvider|yaml:/)]),
    });
  }
});

test('Go templates combine a list with the files of a git generator', async (context) => {
  const generators = [
    { list: { elements: [{ stage: 'Prod' }, { stage: 'Test' }] } },
    { git: { repoURL: OWN_URL, files: [{ path: 'apps/*/{{ lower .stage }}.json' }] } },
  ];
  const templatePatch = 'spec: {source: {helm: {valuesObject: {size: {{ .size }} }}}}';
  const name = '{{ .path.basename }}-{{ .stage | normalize }}';
  const { edit, lint } = createRepositoryFixture(
    context,
    {
      ...chartAt('chart'),
      'set.yaml': setOf([{ matrix: { generators } }], name, 'chart', {
        goTemplate: true,
        templatePatch,
      }),
      'apps/db/prod.json': { size: '9Gi' },
      'apps/db/test.json': { size: '9Gi' },
    },
    [],
  );
  edit({ 'apps/db/prod.json': { size: '1Gi' } });
  expect(await lint()).toMatchObject({
    errors: ['upgrade-rejected db-prod/db-prod'],
    examined: ['argocd/db-prod'],
  });
});

test('lint follows a chart of Applications to a remote chart with values from a second source', async (context) => {
  const workshop = createRepositoryFixture(context, {}, []);
  const { url } = await chartServer(workshop, context);
  const sources = [
    {
      repoURL: url,
      chart: 'db',
      targetRevision: '1.0.0',
      helm: { valueFiles: ['$own/{{ .Values.stage }}.yaml'] },
    },
    { repoURL: OWN_URL, ref: 'own' },
  ];
  const { spec } = argo('db', { sources });
  workshop.commit({
    'apps/Chart.yaml': { apiVersion: 'v2', name: 'apps', version: '1.0.0' },
    'apps/templates/db.yaml': `apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: db}\nspec: ${JSON.stringify(spec)}`,
    'apps/values-prod.yaml': 'stage: prod',
    'apps/values-test.yaml': 'stage: test',
    'prod.yaml': 'size: 9Gi',
    'test.yaml': 'size: 9Gi',
  });
  workshop.edit({ 'prod.yaml': 'size: 1Gi' });
  expect(await workshop.lint()).toMatchObject({
    errors: ['upgrade-rejected shop/db'],
    examined: ['argocd/db (prod)'],
  });
});

test("an Application's kustomize options are applied to its kustomization, which may use a remote file", async (context) => {
  const workshop = createRepositoryFixture(context, {});
  const { url } = await chartServer(workshop, context, {
    files: { '/pvc.yaml': JSON.stringify(pvc('data')) },
  });
  workshop.commit({
    'root.yaml': argo('root', own('apps')),
    'apps/db.yaml': argo('db', own('db')),
    'apps/secret.yaml': argo('secret', own('secret', { plugin: { name: 'vault' } })),
    'db/kustomization.yaml': { resources: [`${url}/pvc.yaml`] },
    'secret/pvc.yaml': pvc('secret'),
  });
  workshop.edit({ 'apps/db.yaml': argo('db', own('db', { kustomize: { namePrefix: 'db-' } })) });
  expect(await workshop.lint()).toMatchObject({ errors: ['pvc-deleted shop/data'], reasons: [] });
  workshop.edit({ 'secret/pvc.yaml': pvc('secret', '9Gi') });
  expect((await workshop.lint()).reasons).toEqual([expect.stringContaining('the plugin vault')]);
});

test('an Application pinned to a tag is rendered at that tag, and one on another branch is not examined', async (context) => {
  const pinned = (targetRevision: string) => ({
    'db.yaml': argo('db', own('db', { targetRevision })),
  });
  const { git, commit, edit, lint } = createRepositoryFixture(
    context,
    { 'db/pvc.yaml': pvc('db') },
    [],
  );
  git('tag', 'v1.0.0');
  commit({ ...pinned('v1.0.0'), 'db/pvc.yaml': pvc('db', '1Gi') });
  git('tag', 'stable');
  edit(pinned('stable'));
  expect((await lint()).errors).toEqual(['upgrade-rejected shop/db']);
  commit(pinned('main'));
  edit(pinned('topic'));
  expect((await lint()).reasons).toEqual([expect.stringContaining('the branch topic')]);
});
