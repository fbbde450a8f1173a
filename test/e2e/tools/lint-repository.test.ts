// The exit codes of `ordinal lint` in a repository, and manifests that declare applications.
import { expect, test } from 'vitest';
import {
  chartAt,
  fluxFolder,
  helmRelease,
  pvc,
  createRepositoryFixture,
} from '../../../src/tools/lint/repository/repositories.fixture.ts';
import { ordinal } from '../support/server.ts';

test('an application that was not examined fails, unless the options file accepts that', async (context) => {
  const { cwd, edit } = createRepositoryFixture(context, { 'db/pvc.yaml': pvc('db') }, []);
  const lint = (...args: string[]) =>
    ordinal(['lint', ...args], { cwd, env: { GITHUB_BASE_REF: '' } });
  edit({ 'release.yaml': helmRelease('wiki') });
  const { code, stdout } = await lint('-o', 'json');
  const unread = { name: 'shop/wiki', deployer: 'flux', examined: false };
  expect([code, JSON.parse(stdout).applications]).toEqual([
    2,
    [{ ...unread, reason: 'chart does not exist', accept: expect.stringContaining('shop/wiki') }],
  ]);
  expect(await lint('-f', 'release.yaml')).toMatchObject({
    code: 2,
    stdout: expect.stringContaining('this HelmRelease'),
  });
  const accept = [{ rule: 'not-examined', application: 'shop/wiki', reason: 'it keeps no data' }];
  edit({ 'ordinal-check.yaml': { accept } });
  expect(await lint()).toMatchObject({ code: 0 });
  edit({ 'db/pvc.yaml': pvc('db', '1Gi'), 'ordinal-check.yaml': { filename: 'db' } });
  expect([(await lint()).code, (await lint('--since', 'HEAD')).code]).toEqual([0, 1]);
  edit({ 'ordinal-check.yaml': { 'allow-exec': true } });
  expect((await lint()).stderr).toContain('must be given on the command line');
});

test('lint -k inflates Helm charts, -f on a kustomization suggests -k, and variables do not hide errors', async (context) => {
  const version = (folder: string, size: string, storageClassName: string) => ({
    ...chartAt(`${folder}/charts/db`),
    [`${folder}/kustomization.yaml`]: { helmCharts: [{ name: 'db', valuesInline: { size } }] },
    [`${folder}/pvc.yaml`]: [pvc('a', '${SIZE:=1Gi}', { storageClassName }), pvc('b', '${SIZE}')],
  });
  const { cwd } = createRepositoryFixture(context, {
    ...version('old', '5Gi', 'a'),
    ...version('new', '1Gi', 'b'),
  });
  const lint = (...args: string[]) => ordinal(['lint', ...args], { cwd });
  expect((await lint('-k', 'new', '--previous', 'old')).stdout).toContain('Found 1 error');
  expect((await lint('-f', 'new/pvc.yaml', '--previous', 'old/pvc.yaml')).stdout).toContain(
    'Found 1 error',
  );
  expect(await lint('-f', 'new')).toMatchObject({ code: 2, stderr: expect.stringContaining('-k') });
});

test('a subfolder uses the options file at the root, unless it has its own', async (context) => {
  const accept = [{ rule: 'upgrade-rejected', reason: 'the PVC is created anew' }];
  const files = {
    'db/pvc.yaml': pvc('db'),
    'docs/README.md': '',
    '.ordinal.yaml': { lint: { accept, chart: 'other' } },
  };
  const { cwd, edit } = createRepositoryFixture(context, files, []);
  const lint = () => ordinal(['lint'], { cwd: `${cwd}/docs`, env: { GITHUB_BASE_REF: '' } });
  edit({ 'db/pvc.yaml': pvc('db', '1Gi') });
  expect(await lint()).toMatchObject({ code: 0 });
  edit({ 'docs/ordinal-check.yaml': { offline: true } });
  expect(await lint()).toMatchObject({ code: 1 });
  edit({ 'docs/.ordinal.yaml': { accept } });
  expect(await lint()).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('two options files'),
  });
});

/** What a user copies from a report. */
const printedEntries = (report: string) => /^accept:\n(  - .*\n)+/m.exec(report)?.[0] ?? '';

test('a printed accept entry, once pasted, accepts only its own finding, and is reported when unused', async (context) => {
  const { cwd, edit, commit } = createRepositoryFixture(context, {
    'odd: {name}/flux.yaml': fluxFolder('wiki', './wiki'),
    'other/flux.yaml': fluxFolder('wiki', './other-wiki'),
    'wiki/all.yaml': [pvc('123'), pvc('uploads')],
    'other-wiki/all.yaml': [pvc('123'), pvc('uploads')],
  });
  const lint = (...args: string[]) => ordinal(['lint', '--since', 'HEAD', ...args], { cwd });
  edit({ 'wiki/all.yaml': pvc('uploads') });
  edit({ '.ordinal.yaml': printedEntries((await lint('-o', 'markdown')).stdout) });
  expect(await lint()).toMatchObject({ code: 0, stdout: expect.stringContaining('1 accepted') });
  commit();
  edit({ 'wiki/all.yaml': pvc('new'), 'other-wiki/all.yaml': pvc('uploads') });
  const { stdout } = await lint();
  expect(stdout).toContain('Found 2 errors');
  expect(stdout).toMatch(/match nothing.*\n.*persistentvolumeclaim\/123/);
});

test('a pasted accept entry for an application that cannot be rendered accepts only the current change', async (context) => {
  const named = (releaseName: string) => ({ 'db.yaml': helmRelease('db', { releaseName }) });
  const { cwd, edit, commit } = createRepositoryFixture(context, named('a'), []);
  const lint = () => ordinal(['lint', '--since', 'HEAD', '--offline'], { cwd });
  edit({ 'db.yaml': helmRelease('db', { releaseName: 'b', chart: { spec: { chart: 'db' } } }) });
  edit({ '.ordinal.yaml': printedEntries((await lint()).stdout) });
  expect(await lint()).toMatchObject({ code: 0 });
  commit();
  edit(named('c'));
  expect(await lint()).toMatchObject({ code: 2, stdout: expect.stringContaining('match nothing') });
});

test('a printed accept entry, once pasted, accepts a finding about plain manifests', async (context) => {
  const files = { 'old.yaml': pvc('db'), 'new.yaml': pvc('db', '1Gi') };
  const { cwd, edit } = createRepositoryFixture(context, files, []);
  const lint = () => ordinal(['lint', '-f', 'new.yaml', '--previous', 'old.yaml'], { cwd });
  edit({ '.ordinal.yaml': printedEntries((await lint()).stdout) });
  expect(await lint()).toMatchObject({ code: 0, stdout: expect.stringContaining('1 accepted') });
});
