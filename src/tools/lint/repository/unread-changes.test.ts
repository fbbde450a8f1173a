// Changes that no render shows are named, and folders that nothing deploys fail no change.
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  argo,
  fluxFolder,
  OWN_URL,
  pvc,
  createRepositoryFixture,
  type Contents,
} from './repositories.fixture.ts';

const folder = (path: string, more = {}) =>
  argo('db', { source: { repoURL: OWN_URL, path, ...more } });

const SUBMODULES: [string, declaration: object, isRead: boolean][] = [
  ['below a recursive directory', folder('apps', { directory: { recurse: true } }), true],
  ['with the chart of a fork', folder('apps/team/chart'), true],
  ['below a folder of Flux', fluxFolder('db', './apps'), true],
  ['below a flat directory', folder('apps'), false],
];

test.for(SUBMODULES)(
  'an updated submodule %s is reported as not examined or as unread',
  async (row, context) => {
    const [, declaration, isRead] = row;
    const files = { 'cluster/db.yaml': declaration, 'apps/pvc.yaml': pvc('db') };
    const { git, cwd, lint } = createRepositoryFixture(context, files);
    const pointAt = (digit: string) =>
      git('update-index', '--add', '--cacheinfo', `160000,${digit.repeat(40)},apps/team`);
    mkdirSync(join(cwd, 'apps/team'));
    pointAt('1');
    git('commit', '--quiet', '--message=add');
    pointAt('2');
    expect(await lint({ offline: true })).toMatchObject(
      isRead
        ? { reasons: [expect.stringContaining('git submodule')], unread: [] }
        : { reasons: [], unread: ['apps/team'] },
    );
  },
);

const DECLARATION = `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: db }
spec: { source: { repoURL: '${OWN_URL}', path: db }, destination: { namespace: shop } }
`;

test.for([
  ['kind: ', 'kind:\u00a0'],
  ['apiVersion: ', 'apiVersion:\u00a0'],
  ['kind: ', 'Kind: '],
  ['kind: Application', 'kind: Aplication'],
  ['argoproj.io', 'argoproj.oi'],
  ['{ name: db }', '{ name: db'],
] as const)(
  'a declaration in which %s is mistyped as %s is reported once as not examined',
  async (row, context) => {
    const files = { 'argo/db.yaml': DECLARATION, 'db/pvc.yaml': pvc('db') };
    const { edit, lint } = createRepositoryFixture(context, files, []);
    edit({ 'argo/db.yaml': DECLARATION.replace(row[0], row[1]) });
    expect(await lint()).toMatchObject({ reasons: [expect.stringContaining('argo/db.yaml')] });
  },
);

test('an application whose declaration is commented out counts as removed', async (context) => {
  const files = { 'argo/db.yaml': DECLARATION, 'db/pvc.yaml': pvc('db') };
  const { edit, lint } = createRepositoryFixture(context, files, []);
  edit({ 'argo/db.yaml': DECLARATION.replaceAll(/^/gm, '# ') });
  expect(await lint()).toMatchObject({ reasons: [], examined: ['argocd/db'] });
});

test('lint stops expanding a chart that declares copies of itself', async (context) => {
  const copy = argo('{{ $.Release.Name }}{{ . }}', { source: { repoURL: OWN_URL, path: 'chart' } });
  const { lint } = createRepositoryFixture(context, {
    'root.yaml': folder('chart'),
    'chart/Chart.yaml': { apiVersion: 'v2', name: 'apps', version: '1.0.0' },
    'chart/templates/apps.yaml': `{{ range until 11 }}\n---\napiVersion: ${copy.apiVersion}\nkind: Application\nmetadata: ${JSON.stringify(copy.metadata)}\nspec: ${JSON.stringify(copy.spec)}\n{{ end }}`,
  });
  expect((await lint()).reasons).toEqual([expect.stringContaining('declares copies of itself')]);
});

test('a changed file mode affects no application', async (context) => {
  const files = { 'db/pvc.yaml': pvc('db'), 'run.sh': 'true' };
  const { cwd, commit, lint } = createRepositoryFixture(context, files, []);
  chmodSync(join(cwd, 'run.sh'), 0o755);
  commit();
  expect(await lint({ since: 'HEAD~1' })).toMatchObject({ examined: [], reasons: [] });
});

const overlay = (name: string): Contents => ({
  [`base/${name}/pvc.yaml`]: pvc('data'),
  [`base/${name}/kustomization.yaml`]: { resources: ['pvc.yaml'] },
  [`prod/${name}/kustomization.yaml`]: { namespace: name, resources: [`../../base/${name}`] },
});
const OVERLAYS = { ...overlay('wiki'), ...overlay('blog') };
const DECLARED = { 'flux.yaml': ['wiki', 'blog'].map((one) => fluxFolder(one, `./prod/${one}`)) };
const LEFTOVER = { 'base/kustomization.yaml': { resources: ['wiki', 'blog'] } };
const LARGER = { 'base/wiki/pvc.yaml': pvc('data', '9Gi') };
const BROKEN = { 'prod/wiki/kustomization.yaml': { resources: ['forgotten.yaml'] } };

test.for<[string, Contents, Contents, number]>([
  ['a leftover beside Flux', { ...DECLARED, ...LEFTOVER }, LARGER, 0],
  ['a leftover beside plain overlays', LEFTOVER, LARGER, 0],
  ['a plain overlay that the change breaks', {}, BROKEN, 1],
  [
    'a declared overlay that stays broken',
    { ...DECLARED, ...BROKEN },
    { 'prod/wiki/forgotten.yaml': '[' },
    1,
  ],
])(
  'a kustomization that cannot be built is reported only if the change may affect it: %s',
  async ([, files, change, count], context) => {
    const { edit, lint } = createRepositoryFixture(context, { ...OVERLAYS, ...files });
    edit(change);
    expect((await lint()).reasons).toHaveLength(count);
  },
);

test('a folder that is referenced only by a patched path is not treated as a separate application', async (context) => {
  const postBuild = { substitute: { SIZE: '5Gi' } };
  const patch = JSON.stringify([{ op: 'replace', path: '/spec/path', value: './apps' }]);
  const { edit, lint } = createRepositoryFixture(context, {
    'clusters/prod/flux.yaml': fluxFolder('apps', './PROVIDER', { postBuild }),
    'clusters/prod/kustomization.yaml': {
      resources: ['flux.yaml'],
      patches: [{ patch, target: { kind: 'Kustomization' } }],
    },
    'apps/kustomization.yaml': { resources: ['a'] },
    'apps/a/kustomization.yaml': { resources: ['pvc.yaml', '../b', '../c', '../d'] },
    'apps/c/kustomization.yaml': { resources: [] },
    'apps/d/kustomization.yaml': { resources: [] },
    'apps/a/pvc.yaml': pvc('a', '${SIZE}'),
    'apps/b/kustomization.yaml': { resources: [] },
  });
  edit({ 'apps/a/pvc.yaml': [pvc('a', '${SIZE}'), pvc('b', '${SIZE}')] });
  expect(await lint()).toMatchObject({ examined: ['flux-system/apps'], reasons: [] });
});
