import { expect, test } from 'vitest';
import { exitCodeOf, type CheckReport, type ScenarioResult } from '../plan/report.ts';
import { htmlReport } from './html.ts';
import { junitReport } from './junit.ts';
import { conclusionOf, detailsText } from './text.ts';

const odd = '<b x="&">\u001b[2J';
const passed: ScenarioResult = {
  name: 'crash',
  result: 'passed',
  stores: [{ store: odd, verified: 'files' }],
  verified: 'files',
  compared: [],
  lostWrites: 0,
  acknowledgedWrites: 1,
  longestDowntimeSeconds: 1,
  seconds: 1,
  failures: [],
  notes: [odd],
  rerun: 'ordinal check',
  timeline: {
    durationMs: 1000,
    steps: [{ atMs: 0, text: odd }],
    members: [{ atMs: 0, name: odd, state: 'ready' }],
    leaders: [{ atMs: 0, name: odd, isLeader: true }],
    writes: [{ atMs: 5, endMs: 6, outcome: 'lost', member: odd }],
  },
};
const failure = {
  reason: 'lost-writes',
  message: odd,
  evidence: [odd],
  why: odd,
  fix: '',
} as const;
const failed: ScenarioResult = { ...passed, result: 'failed', failures: [failure] };
const skipped: ScenarioResult = { ...passed, result: 'skipped', skipReason: odd };
const broken: ScenarioResult = { ...skipped, isError: true };
const reportOf = (...scenarios: ScenarioResult[]): CheckReport => {
  const stores = [
    { object: odd, workload: odd, images: [odd], verified: 'files', detail: odd },
  ] as const;
  return { sets: [odd], stores, hasWorkload: true, scenarios, notes: [odd], seconds: 3 };
};

test("markup and terminal escapes in the application's output are escaped in every report format", () => {
  const report = reportOf(passed, failed, skipped);
  for (const markup of [htmlReport(report), junitReport(report)]) {
    expect(markup).toContain('&#60;b x=&#34;&#38;&#34;&#62;?[2J');
    expect(markup).not.toContain('<b x');
  }
  expect(detailsText(report)).toContain('<b x="&">\\x1b[2J');
  expect(detailsText(report)).not.toContain('\u001b');
});

test('JUnit tells failures, errors and skipped scenarios apart', () => {
  expect(junitReport(reportOf(passed, failed, skipped, broken))).toContain(
    'tests="4" failures="1" errors="1" skipped="1"',
  );
});

test('a check with an error, or in which nothing ran, is not a success', () => {
  expect(exitCodeOf(reportOf(passed, skipped))).toBe(0);
  expect(exitCodeOf(reportOf(passed, broken))).toBe(2);
  expect(exitCodeOf(reportOf(skipped, skipped))).toBe(2);
  expect(exitCodeOf(reportOf(failed, broken))).toBe(1);
});

test('no report shows a scenario without evidence as a pass', () => {
  const stores = [{ store: 'deployment/web', verified: 'nothing' }] as const;
  const report = reportOf({ ...passed, result: 'unverified', verified: 'nothing', stores });
  expect(conclusionOf(report)).toContain('0 passed, 1 unverified');
  expect(htmlReport(report)).toContain('unverified<td class="nothing">nothing');
  expect(junitReport(report)).toMatch(/errors="1".*value="nothing".*<error type="unverified"/s);
  expect(exitCodeOf(report)).toBe(2);
});

test('an interruption is not called an error', () => {
  const conclusion = conclusionOf(reportOf(passed, { ...broken, isInterrupted: true }));
  expect(conclusion).toContain('incomplete, because it was interrupted.');
});
