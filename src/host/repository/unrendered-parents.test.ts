// A parent that cannot be rendered hides how its children are deployed.
import { expect, test } from 'vitest';
import {
  argo,
  chartAt,
  fluxFolder,
  OWN_URL,
  pvc,
  repositoryWorkshop,
} from './repositories.fixture.ts';

const DB = {
  'db/kustomization.yaml': { resources: ['pvcs.yaml'] },
  'db/pvcs.yaml': [pvc('data'), pvc('logs')],
};

test('an unchanged parent that may patch a changed child is named', async (context) => {
  const patch = JSON.stringify([{ op: 'replace', path: '/spec/prune', value: true }]);
  const patches = [{ target: { kind: 'Kustomization' }, patch }];
  const { edit, lint } = repositoryWorkshop(context, {
    ...DB,
    'root.yaml': fluxFolder('apps', './apps', { patches }),
    'apps/kustomization.yaml': { resources: ['db.yaml', 'https://example.invalid/crds.yaml'] },
    'apps/db.yaml': fluxFolder('db', './db', { prune: false }),
    'other.yaml': fluxFolder('other', './other'),
    'other/pvc.yaml': pvc('other'),
  });
  edit({ 'other/pvc.yaml': pvc('other', '6Gi') });
  expect((await lint({ offline: true })).reasons).toEqual([]);
  edit({ 'db/pvcs.yaml': pvc('data') });
  const { reasons } = await lint({ offline: true });
  expect(reasons).toEqual([expect.stringContaining('crds.yaml is not in the cache')]);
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
  'a %s that may declare a changed folder is named',
  async ([, files, cause], context) => {
    const { commit, edit, lint } = repositoryWorkshop(context, { ...DB, ...files });
    const resized = (size: string) => ({ 'db/pvcs.yaml': [pvc('data', size), pvc('logs')] });
    edit(resized('6Gi'));
    expect((await lint()).reasons).toEqual([expect.stringContaining(cause)]);
    commit({ 'db.yaml': argo('db', { source: { repoURL: OWN_URL, path: 'db' } }) });
    edit(resized('7Gi'));
    expect(await lint()).toMatchObject({ reasons: [], examined: ['argocd/db'] });
  },
);
