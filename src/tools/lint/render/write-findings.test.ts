import { expect, test } from 'vitest';
import { lintObjects } from '../lint-objects.ts';
import { claim, deployment, hook, object, set, workload } from '../manifests.fixture.ts';
import type { Acceptance } from '../plan/finding.ts';
import type { RenderedVersions } from '../plan/renders.ts';
import { lintText } from '../report/text.ts';
import { upgradeCommand, type PrintedCommandFlags } from './printed-helm.ts';
import { writeFindings } from './write-findings.ts';

const FLAGS = { chart: './chart', release: 'db' };
const reportOf = (renders: RenderedVersions, accepted: Acceptance[] = []) =>
  writeFindings(lintObjects({ release: 'db', ...renders }, accepted), FLAGS);

test('the helm upgrade command is printed only if the suggested commands resolve all errors', () => {
  const renders = { previous: [claim('a'), claim('b')], current: [] };
  expect(reportOf(renders).upgrade).toBe('helm upgrade db ./chart');
  expect(reportOf({ ...renders, refusal: 'no' }).upgrade).toBeUndefined();
  const partly = reportOf(renders, [{ rule: 'pvc-deleted', object: 'pvc/a', reason: 'A cache.' }]);
  expect(partly.upgrade).toBeUndefined();
  expect(lintText(partly)).toContain('resolve pvc-deleted (persistentvolumeclaim/b), but not');
});

test('the rollback steps reassign the volume before helm rollback, and name the PVCs that it deletes', () => {
  const current = [deployment('db'), claim('db'), claim('extra')];
  const { rollback = [] } = reportOf({ previous: [set('db')], current });
  expect(rollback.flatMap(({ commands }) => commands).join('\n')).toMatch(
    /delete deployment\/db.*reassign pvc\/db --to data-db-0 -n shop\nhelm rollback db REVISION$/s,
  );
  expect(rollback.at(-1)?.how).toContain('That deletes extra, with');
});

test('warnings that the upgrade does not change are only counted in the summary line', () => {
  const job = hook(workload('batch/v1 Job', 'migrate', {}), 'pre-upgrade');
  const previous = [
    claim('a'),
    set('db'),
    deployment('web'),
    object('example.com/v1 Thing', 'x'),
    job,
  ];
  const report = reportOf({ previous, current: previous });
  expect(report.findings).toMatchObject([{ rule: 'pvc-deleted-on-uninstall', unchanged: true }]);
  expect(lintText(report, { folds: true })).toBe(
    'Found no errors and no warnings, besides 1 unchanged warning (see --all). Examined 2 workloads and 2 PVCs; not examined: 1 custom resource, 1 external PVC, 1 hook script.\n',
  );
  const added = reportOf({ previous, current: [...previous, claim('b')] });
  expect(lintText(added, { folds: true }).match(/^warning: \S+/gm)).toEqual([
    'warning: persistentvolumeclaim/b',
  ]);
});

test.each<[PrintedCommandFlags, string | undefined]>([
  [{ chart: './new', repo: 'https://example.com', previousVersion: '1.0.0' }, './new'],
  [{ chart: 'db', repo: 'https://example.com' }, 'db --version 2.0.0 --repo https://example.com'],
  [
    { chart: 'db', repo: 'oci://example.com/charts/' },
    'oci://example.com/charts/db --version 2.0.0',
  ],
  [{ chart: 'oci://example.com/db:2.0.0' }, 'oci://example.com/db:2.0.0'],
  [{ chart: 'https://example.com/db.tgz' }, 'https://example.com/db.tgz'],
  [
    { chart: './new', setString: ['tag=1'], setFile: ['a=b'] },
    './new --set-string tag=1 --set-file a=b',
  ],
  [{ chart: './new', previousSet: ['a=1'] }, './new --reset-values'],
  [
    { chart: './new', values: ['/dev/null'], previousValues: ['old.yaml'] },
    './new --reset-values --values /dev/null',
  ],
  [{ chart: './new', set: ['password=hidden'] }, './new --reset-then-reuse-values'],
  [{ chart: './new', set: ['password=hidden'], previousSet: ['a=1'] }, undefined],
])('the helm upgrade command is built from the flags %j', (flags, words) => {
  const details = { valuesFiles: [], chartVersion: '2.0.0', usesPlainHttp: false };
  expect(upgradeCommand({ ...flags, release: 'db' }, details)).toBe(
    words && `helm upgrade db ${words}`,
  );
});

test('the rollback steps delete hook Jobs that mount the new PVC, and never assume that a PVC is empty', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-new-0' } }];
  const job = hook(workload('batch/v1 Job', 'migrate', { pod: { volumes } }), 'post-upgrade');
  const report = reportOf({ previous: [set('db')], current: [set('new'), job] });
  expect(report.rollback?.[0]?.commands[0]).toContain('delete job/migrate');
  expect(report.rollback?.[0]?.how).toContain('has the only copy of the data if');
  expect(lintText(report)).toContain('stop at the first that fails');
});

test('the rollback always names a revision, since the one before the last may have failed', () => {
  const result = lintObjects({ release: 'db', previous: [set('db')], current: [set('new')] });
  const unknown = lintText(writeFindings(result, FLAGS));
  expect(unknown).toMatch(/First note the deployed revision.*before 4\.2.*rollback db REVISION\n/s);
  const known = lintText(writeFindings({ ...result, revision: 7 }, FLAGS));
  expect(known).toContain('helm rollback db 7\n');
  expect(known).not.toMatch(/revision/i);
});

test('a larger new PVC gets advice to expand it later, and no rollback steps without upgrade steps', () => {
  const larger = claim('new', { resources: { requests: { storage: '5Gi' } } });
  const previous = [deployment('db'), claim('db')];
  const report = reportOf({ previous, current: [deployment('new'), larger] });
  expect(lintText(report)).toContain('You can expand it afterwards');
  expect(report.resolved).toHaveLength(1);
  expect(report.rollback).toBeUndefined();
});

test('the fix for a renamed custom resource offers to keep the old name, or to keep the old resource', () => {
  const cluster = (name: string) => [object('postgresql.cnpg.io/v1 Cluster', name)];
  expect(reportOf({ previous: cluster('a'), current: cluster('b') }).findings[0]?.fix).toMatch(
    /^Keep the name a\.\nOr keep .* copy its data .*:\nkubectl annotate/,
  );
});

test('commands printed for an application in a repository always select it with --app', () => {
  const result = lintObjects({ release: 'db', previous: [set('db')], current: [set('new')] });
  const findings = result.findings.map((finding) => ({
    ...finding,
    scenarios: ['upgrade' as const],
  }));
  const report = writeFindings({ ...result, findings }, { app: 'db', since: 'v1', offline: true });
  expect(lintText(report)).toContain('check --app db --since v1 --offline --only upgrade');
  expect(lintText(report)).not.toContain('--previous');
  expect(report.upgrade).toBeUndefined();
});
