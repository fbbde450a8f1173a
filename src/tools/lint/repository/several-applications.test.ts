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

const inShop = (name: string, spec = {}) =>
  fluxFolder(name, `./${name}`, { targetNamespace: 'shop', ...spec });
const object = (kind: string, name: string, rest = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...rest,
});
const database = (image = 'postgres:17') => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: db }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: db
          image: '${image}'
          env:
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: password
                  name: auth
          volumeMounts: [{ name: data, mountPath: /var/lib/postgresql/data }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
`;
const password = (text: string, name = 'auth') => ({
  'secrets/auth.yaml': object('Secret', name, { stringData: { password: text } }),
});
const FILES = {
  'cluster/root.yaml': fluxFolder('flux-system', './cluster'),
  'cluster/db.yaml': inShop('db'),
  'cluster/others.yaml': [inShop('secrets'), inShop('storage')],
  'db/db.yaml': database(),
  'storage/data.yaml': pvc('data'),
  'secrets/other.yaml': object('ConfigMap', 'other'),
  ...password('old'),
};

test('a database is linted together with the Secret and the PVC that other applications declare', async (context) => {
  const { edit, lint } = createRepositoryFixture(context, FILES);
  edit(password('new'));
  expect(await lint()).toMatchObject({
    errors: ['secret-regenerated shop/auth'],
    examined: ['flux-system/secrets'],
  });
  edit({ 'secrets/auth.yaml': null });
  expect((await lint()).errors).toEqual(['secret-regenerated shop/auth']);
  edit({ ...FILES, 'cluster/db.yaml': inShop('db', { targetNamespace: 'store' }) });
  expect((await lint()).errors).toEqual(['data-left-behind store/db']);
});

test("a changed Secret is reported for a release whose chart derives the Secret's name from the release", async (context) => {
  const files = {
    ...FILES,
    'db/db.yaml': helmRelease('db'),
    ...chartAt('chart'),
    'chart/templates/db.yaml': database().replace('name: auth', 'name: {{ .Release.Name }}-auth'),
    ...password('old', 'db-auth'),
  };
  const { commit, edit, lint } = createRepositoryFixture(context, files, ['helm', 'kustomize']);
  edit(password('new', 'db-auth'));
  expect((await lint()).errors).toEqual(['secret-regenerated shop/db-auth']);
  edit({ 'chart/templates/broken.yaml': '{{ fail "broken" }}', ...password('old', 'db-auth') });
  commit();
  edit(password('new', 'db-auth'));
  expect((await lint()).reasons).toEqual([expect.stringContaining('broken')]);
});

test('a copied Kustomization that keeps its name is reported as pruning the PVC of the original', async (context) => {
  const { edit, lint } = createRepositoryFixture(context, FILES);
  const copy = (name: string, spec = {}) => ({
    'cluster/team.yaml': fluxFolder('team', './team'),
    'team/copy.yaml': inShop(name, { path: './copy', ...spec }),
    'copy/other.yaml': object('ConfigMap', 'copy'),
  });
  edit(copy('storage'));
  expect((await lint()).errors).toEqual(['pvc-deleted flux-system/storage']);
  edit(copy('storage', { prune: false }));
  expect(await lint()).toMatchObject({
    errors: [],
    warnings: ['upgrade-rejected flux-system/storage'],
  });
  edit(copy('secrets'));
  expect(await lint()).toMatchObject({
    errors: [],
    warnings: ['upgrade-rejected flux-system/secrets'],
  });
});

test('a copied Kustomization is reported as not examined if the original cannot be rendered', async (context) => {
  const broken = { 'storage/kustomization.yaml': 'resources: [missing.yaml]' };
  const { edit, lint } = createRepositoryFixture(context, { ...FILES, ...broken });
  edit({
    'cluster/team.yaml': fluxFolder('team', './team'),
    'team/copy.yaml': inShop('storage', { path: './copy' }),
    'copy/other.yaml': object('ConfigMap', 'copy'),
  });
  expect((await lint()).reasons).toEqual([expect.stringContaining('missing.yaml')]);
});

test('an application that is hidden by .sourceignore, or whose source is missing, is not examined', async (context) => {
  const listed = { 'db/kustomization.yaml': 'resources: [db.yaml]' };
  const { edit, lint } = createRepositoryFixture(context, { ...FILES, ...listed });
  edit({ '.sourceignore': '/db/' });
  expect((await lint()).reasons).toEqual([expect.stringContaining('.sourceignore')]);
  const sourceRef = { kind: 'GitRepository', name: 'typo' };
  edit({ '.sourceignore': null, 'cluster/db.yaml': inShop('db', { sourceRef }) });
  expect((await lint()).reasons).toEqual([expect.stringContaining('the GitRepository typo')]);
});

test('a Kustomization that is commented out in another folder is not deployed', async (context) => {
  const listing = (line: string) => ({
    'cluster/kustomization.yaml': `resources:\n- root.yaml\n- others.yaml\n${line}`,
  });
  const { commit, edit, lint } = createRepositoryFixture(context, {
    ...FILES,
    'base/wiki.yaml': inShop('wiki'),
    'wiki/data.yaml': pvc('wiki'),
    ...listing('- ../base/wiki.yaml'),
  });
  edit(listing('# - ../base/wiki.yaml'));
  expect((await lint()).errors).toEqual(['pvc-deleted shop/wiki']);
  commit();
  edit({ 'wiki/data.yaml': pvc('wiki', '1Gi') });
  expect(await lint()).toMatchObject({ errors: [], unread: ['wiki/data.yaml'] });
});

test('removing a variable that is still used gives the warning value-ignored', async (context) => {
  const setting = (substitute: object) => ({
    'cluster/db.yaml': inShop('db', { postBuild: { substitute } }),
  });
  const files = { ...FILES, ...setting({ TAG: '17', SPARE: 'a' }) };
  const { edit, lint } = createRepositoryFixture(context, {
    ...files,
    'db/db.yaml': database('postgres:${TAG}-bookworm'),
  });
  edit(setting({ TAG: '17' }));
  expect((await lint()).warnings).toEqual([]);
  edit(setting({ VERSION: '17' }));
  expect((await lint()).warnings).toContain('value-ignored flux-system/db');
});

test('moving the folder of a root Kustomization that manages itself is reported', async (context) => {
  const { edit, git, lint } = createRepositoryFixture(context, FILES);
  git('mv', 'cluster', 'home');
  edit({ 'home/root.yaml': fluxFolder('flux-system', './home') });
  expect(await lint()).toMatchObject({
    errors: [],
    warnings: ['upgrade-rejected flux-system/flux-system'],
  });
  edit({ 'cluster/forgotten.yaml': object('ConfigMap', 'forgotten') });
  expect((await lint()).errors).toEqual(['pvc-deleted flux-system/flux-system']);
});

test("a root Kustomization that drops its own manifest is reported as pruning its applications' PVCs", async (context) => {
  const { edit, lint } = createRepositoryFixture(context, FILES);
  edit({
    'cluster/root.yaml': fluxFolder('flux-system', './home'),
    'cluster/db.yaml': null,
    'cluster/others.yaml': null,
    'home/all.yaml': [FILES['cluster/db.yaml'], ...FILES['cluster/others.yaml']],
  });
  expect((await lint()).errors).toContain('pvc-deleted shop/data');
});

test('declaring a release that another Kustomization already has gives a warning', async (context) => {
  const files = { ...FILES, ...chartAt('chart'), 'db/db.yaml': helmRelease('wiki') };
  const { edit, lint } = createRepositoryFixture(context, files, ['helm', 'kustomize']);
  edit({ 'secrets/copy.yaml': helmRelease('wiki', { values: { other: true } }) });
  expect((await lint()).warnings).toContain('upgrade-rejected shop/wiki');
});

test('a duplicate or a leftover Application in a folder is reported', async (context) => {
  const from = (name: string, path: string) =>
    argo(name, { source: { repoURL: OWN_URL, path }, destination: { namespace: 'argocd' } });
  const { edit, lint } = createRepositoryFixture(context, {
    'argo/root.yaml': from('root', 'argo'),
    'argo/db.yaml': from('db', 'db'),
    'db/settings.yaml': object('ConfigMap', 'db'),
  });
  const copy = { 'wiki/settings.yaml': object('ConfigMap', 'wiki') };
  edit({ ...copy, 'argo/blog.yaml': from('db', 'wiki') });
  expect(await lint()).toMatchObject({ errors: [], warnings: ['upgrade-rejected argocd/db'] });
  edit({ 'argo/blog.yaml': null, 'argo/wiki.yaml': from('db', 'wiki') });
  expect((await lint()).errors).toEqual(['upgrade-rejected argocd/db']);
  edit({ 'argo/wiki.yaml': null, 'argo/root.yaml': null, 'home/root.yaml': from('root', 'home') });
  expect((await lint()).errors).toEqual(['pvc-deleted argocd/root']);
});

test('renaming a Kustomization also affects the objects two levels below it', async (context) => {
  const { edit, lint } = createRepositoryFixture(context, {
    'cluster/root.yaml': fluxFolder('flux-system', './cluster'),
    'cluster/apps.yaml': fluxFolder('apps', './apps'),
    'apps/team.yaml': fluxFolder('team', './team'),
    'team/storage.yaml': inShop('storage'),
    'storage/data.yaml': pvc('data'),
  });
  edit({ 'cluster/apps.yaml': fluxFolder('applications', './apps') });
  expect((await lint()).errors).toEqual(['pvc-deleted shop/data']);
});

test('a PVC expansion is checked against a StorageClass that an unchanged application declares', async (context) => {
  const claim = (size: string) => ({
    'files/pvc.yaml': pvc('files', size, { storageClassName: 'slow' }),
  });
  const slow = { apiVersion: 'storage.k8s.io/v1', provisioner: 'example.com/disk' };
  const { edit, lint } = createRepositoryFixture(context, {
    'cluster/all.yaml': [inShop('files'), fluxFolder('storage', './storage')],
    'storage/slow.yaml': object('StorageClass', 'slow', slow),
    ...claim('5Gi'),
  });
  edit(claim('9Gi'));
  expect((await lint({ since: 'HEAD' })).errors).toEqual(['upgrade-rejected shop/files']);
});
