import { expect, test } from 'vitest';
import { reportOf } from '../plan/check-report.ts';
import type { History } from '../plan/history.ts';
import { judgeHistory } from '../plan/judge.ts';
import { exitCodeOf } from '../plan/report.ts';
import { expectedEvidenceGaps } from '../plan/unverified.ts';
import { htmlReport } from '../report/html.ts';
import { junitReport } from '../report/junit.ts';
import { conclusionOf, nextStepLines, summaryRows } from '../report/text.ts';
import {
  database,
  group,
  buildHistory,
  layoutOf,
  leader,
  listings,
  outage,
} from './histories.fixture.ts';

const report = (...histories: History[]) =>
  reportOf({ histories, notes: [], seconds: 1 }, () => '');
const idle = listings({ files: [] });
const web = { ...group, object: 'deployment/web', isStore: false, isTarget: false };

test('a passing result reports which writes or files were compared', () => {
  expect(outage([leader([1, 401])])).toMatchObject({
    result: 'passed',
    verified: 'writes',
    compared: expect.arrayContaining([{ what: 'writes', count: 400, store: group.object }]),
  });
  const files = report(buildHistory(listings({})));
  expect(files.stores).toMatchObject([
    { verified: 'files', detail: 'the presence of 2 files (20 B)' },
  ]);
  expect(exitCodeOf(files)).toBe(0);
});

test.each<[string, History]>([
  ['has stored no files', buildHistory(idle)],
  [
    'has no PVC',
    buildHistory(listings({ files: [], mounts: [] }), layoutOf([{ ...web, isTarget: true }])),
  ],
  ['cannot list', buildHistory(listings({ files: undefined }))],
  ['not all of its files', buildHistory(listings({ isTruncated: true }))],
  [
    'has no PVC',
    buildHistory(listings({}), layoutOf([group, { ...web, hasDataOnEmptyDir: true }])),
  ],
])('a store is not verified if it %s, which is known before the first fault', (cause, history) => {
  const found = report(history);
  expect(found.scenarios).toMatchObject([{ result: 'unverified', verified: 'nothing' }]);
  expect(found.stores.at(-1)).toMatchObject({
    verified: 'nothing',
    detail: expect.stringContaining(cause),
    nextStep: expect.any(String),
  });
  expect(found.stores).toHaveLength(history.layout.groups.length);
  expect(exitCodeOf(found)).toBe(2);
  const begun = { ...history, events: history.events.slice(0, 1) };
  expect(expectedEvidenceGaps(begun)).toMatchObject([{ cause: expect.stringContaining(cause) }]);
});

test('a pass that compared only files explains how to supply writes', () => {
  expect(nextStepLines(report(buildHistory(listings({}))))).toEqual([
    expect.stringMatching(/statefulset\/db.*Supply writes/),
  ]);
});

test('--workload none is suggested only if it would not disable any comparison', () => {
  const advice = (history: History) => nextStepLines(report(history)).join('\n');
  expect(advice(buildHistory(idle))).toContain('--workload none');
  const mixed = buildHistory(listings({}), layoutOf([group, { ...web, hasDataOnEmptyDir: true }]));
  expect(advice(mixed)).toMatch(
    /^accept: \[{ rule: nothing-verified, object: deployment\/web, [^{]*$/m,
  );
  expect(advice(mixed)).not.toContain('--workload none');
  expect(advice(buildHistory(idle, layoutOf([group], [database])))).not.toContain(
    '--workload none',
  );
});

test('a stateless workload next to a store does not prevent a pass, and is listed as not verified', () => {
  const found = report(buildHistory(listings({}), layoutOf([group, web])));
  expect(exitCodeOf(found)).toBe(0);
  expect(conclusionOf(found)).toMatch(
    /^Checked statefulset\/db in .*not verified: deployment\/web/,
  );
  expect(junitReport(found)).toContain('not verified: deployment/web');
});

test('writes that have survived are no evidence if the application has no PVC at all', () => {
  const layout = layoutOf([{ ...group, isStore: false }], [database]);
  expect(outage([leader([1, 401])], layout)).toMatchObject({ result: 'unverified', lostWrites: 0 });
});

test('a run without any pod group cannot pass', () => {
  expect(judgeHistory(buildHistory([], layoutOf([])), '').result).toBe('unverified');
});

test('one scenario that verifies nothing gives exit code 2, even if another scenario verifies data', () => {
  const found = report(buildHistory(listings({})), buildHistory(idle, { name: 'crash' }));
  expect(found.stores).toMatchObject([
    { verified: 'nothing', detail: expect.stringContaining('(in crash)') },
  ]);
  expect(exitCodeOf(found)).toBe(2);
});

test.each<[Partial<History>, number]>([
  [{ comparesFiles: false }, 0],
  [{ limits: { accepted: [{ rule: 'nothing-verified', reason: 'a cache' }] } }, 0],
  [
    {
      limits: {
        accepted: [{ rule: 'nothing-verified', object: 'StatefulSet/db', reason: 'a cache' }],
      },
    },
    0,
  ],
  [
    {
      limits: {
        accepted: [{ rule: 'nothing-verified', object: 'statefulset/other', reason: 'a cache' }],
      },
    },
    2,
  ],
])('with %j, check reports a store without data as unverified, and exits with %i', (more, code) => {
  const found = report(buildHistory(idle, more));
  expect([exitCodeOf(found), found.stores[0]?.verified]).toEqual([code, 'nothing']);
});

const cut = { kind: 'step', atMs: 5, text: 'cut the power', fault: 'power-loss' } as const;

test('comparing files leaves a power loss unverified, but still verifies the other scenarios', () => {
  const power = buildHistory([cut, ...listings({})]);
  const found = report(buildHistory(listings({}), { name: 'crash' }), power);
  expect(found.scenarios).toMatchObject([{ result: 'passed' }, { result: 'unverified' }]);
  expect(summaryRows(found)[2]?.at(-1)).toMatch(/^not tested, because nothing was written/);
  expect(found.stores).toMatchObject([
    { verified: 'files', detail: expect.stringContaining('does not test power-loss') },
  ]);
  expect(exitCodeOf(found)).toBe(2);
  expect(report(power).stores).toMatchObject([
    { verified: 'nothing', nextStep: expect.stringContaining('Supply writes') },
  ]);
  const accepted = [{ rule: 'nothing-verified', reason: 'No client.' }] as const;
  expect(exitCodeOf(report({ ...power, limits: { accepted } }))).toBe(0);
});

test('each report repeats the findings of lint', () => {
  const findings = [
    { severity: 'warning', rule: 'data-not-on-pvc', object: 'db', message: 'Its <log>', fix: '' },
  ];
  const found = reportOf(
    { histories: [buildHistory(listings({}))], notes: [], seconds: 1, findings },
    () => '',
  );
  for (const page of [junitReport(found), htmlReport(found)])
    expect(page).toMatch(/\[data-not-on-pvc\]: Its &\S+;log/);
  expect(exitCodeOf(found)).toBe(0);
});
