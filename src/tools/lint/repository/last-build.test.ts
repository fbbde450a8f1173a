// The repair of a base that cannot be built is compared with what the cluster still runs.
import { expect, test } from 'vitest';
import {
  argo,
  chartAt,
  fluxFolder,
  helmRelease,
  OWN_URL,
  pvc,
  createRepositoryFixture,
  type Contents,
} from './repositories.fixture.ts';

const listing = (...resources: string[]) => ({ 'wiki/kustomization.yaml': { resources } });
const parent = (...more: string[]) => ({
  'cluster/kustomization.yaml': { resources: ['root.yaml', 'apps.yaml', ...more] },
});
const FLUX = {
  ...parent(),
  'cluster/root.yaml': fluxFolder('flux-system', './cluster'),
  'cluster/apps.yaml': [fluxFolder('wiki', './wiki'), fluxFolder('db', './db')],
  ...listing('pvc.yaml'),
  'wiki/pvc.yaml': pvc('wiki'),
  'db/pvc.yaml': pvc('db'),
};
const APPLICATION = argo('wiki', { source: { repoURL: OWN_URL, path: 'wiki' } });
const ARGO = { 'argo/wiki.yaml': APPLICATION, 'wiki/pvc.yaml': pvc('wiki') };
const SMALLER = { 'wiki/pvc.yaml': pvc('wiki', '1Gi') };
const RELEASE = { ...chartAt('chart'), 'apps/wiki.yaml': helmRelease('wiki') };

const BREAKS: [string, intact: Contents, broken: Contents, shrinking?: Contents][] = [
  ['a missing file', FLUX, listing('pvc.yaml', 'forgotten.yaml')],
  ['a parent', FLUX, parent('forgotten.yaml')],
  ['an invalid object', FLUX, { 'wiki/pvc.yaml': pvc('wiki', 'much') }],
  ['a syntax error', ARGO, { 'argo/wiki.yaml': `${JSON.stringify(APPLICATION)}]` }],
  ['a mistyped kind', ARGO, { 'argo/wiki.yaml': { ...APPLICATION, kind: 'Aplication' } }],
  [
    'a template',
    RELEASE,
    { 'chart/templates/pvc.yaml': '{{ fail "no" }}' },
    { 'apps/wiki.yaml': helmRelease('wiki', { values: { size: '1Gi' } }) },
  ],
];

test.for(BREAKS)(
  'a commit that repairs %s passes, unless it also makes a change that the upgrade would reject',
  async (row, context) => {
    const [, intact, broken, shrinking = SMALLER] = row;
    const { commit, edit, lint } = createRepositoryFixture(context, intact);
    commit(broken);
    commit({ 'README.md': 'Another commit follows.' });
    edit(intact);
    expect(await lint()).toMatchObject({ errors: [], reasons: [] });
    edit(shrinking);
    expect((await lint()).errors).toEqual([expect.stringMatching(/^upgrade-rejected \w+\/wiki$/)]);
  },
);

test('commits merged while an application was broken are linted only for that application', async (context) => {
  const { commit, edit, lint } = createRepositoryFixture(context, FLUX);
  commit(listing('pvc.yaml', 'forgotten.yaml'));
  commit({ ...SMALLER, 'db/pvc.yaml': pvc('db', '1Gi') });
  edit({ ...listing('pvc.yaml'), 'db/pvc.yaml': pvc('db', '2Gi') });
  expect(await lint()).toMatchObject({ errors: ['upgrade-rejected default/wiki'], reasons: [] });
});

test('the children of a broken parent are compared with the base revision, not with an older commit', async (context) => {
  const { commit, edit, lint } = createRepositoryFixture(context, FLUX);
  commit(parent('forgotten.yaml'));
  commit({ 'db/more.yaml': pvc('more'), ...SMALLER });
  edit({ ...parent(), 'db/more.yaml': null });
  expect(await lint()).toMatchObject({ errors: ['pvc-deleted default/more'], reasons: [] });
});

test('a commit that repairs both a parent and its child is compared with their last working build', async (context) => {
  const { commit, edit, lint } = createRepositoryFixture(context, FLUX);
  commit({ ...parent('forgotten.yaml'), ...listing('forgotten.yaml') });
  edit({ ...FLUX, ...SMALLER });
  expect(await lint()).toMatchObject({ errors: ['upgrade-rejected default/wiki'], reasons: [] });
});

test('an application that never built counts as new, and removing a broken one still gives pvc-deleted', async (context) => {
  const onlyDb = { 'cluster/apps.yaml': fluxFolder('db', './db') };
  const { commit, edit, lint } = createRepositoryFixture(context, { ...FLUX, ...onlyDb });
  commit({ ...FLUX, ...listing('forgotten.yaml') });
  edit({ ...FLUX, ...SMALLER });
  expect(await lint()).toMatchObject({ errors: [], reasons: [] });
  commit();
  commit(listing('forgotten.yaml'));
  edit({ ...onlyDb, wiki: null });
  expect(await lint()).toMatchObject({ errors: ['pvc-deleted default/wiki'], reasons: [] });
});

test('if only lint cannot render the base revision, it does not fall back to an older commit', async (context) => {
  const { commit, edit, lint } = createRepositoryFixture(context, ARGO);
  commit({ 'wiki/more.jsonnet': '{}' });
  edit({ 'wiki/more.jsonnet': null });
  expect((await lint()).reasons).toEqual([expect.stringContaining('In the base revision')]);
});
