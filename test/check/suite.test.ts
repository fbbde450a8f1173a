// The cases that run.mjs has selected.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { DEFAULT_SCENARIOS } from '../../src/tools/check/plan/report.ts';
import { APPLICATIONS, type Bug } from './catalog.ts';
import { chartVersion } from './chart-version.ts';
import {
  applicationArguments,
  bugArguments,
  checkOnEmbeddedCluster,
  type Report,
} from './embedded-check.ts';
import { checkOnRealCluster, stopAllOnRealCluster } from './real-check.ts';
import { selectApplications, selectBugs, type Selection } from './selection.ts';

const options = JSON.parse(process.env['CHECK_OPTIONS'] ?? '') as Selection & {
  runs: number;
  reports?: string;
};

const scratch = mkdtempSync(join(tmpdir(), 'ordinal-check-charts-'));
afterAll(() => rmSync(scratch, { recursive: true }));

function save(name: string, report: Report): Report {
  if (options.reports) {
    mkdirSync(options.reports, { recursive: true });
    writeFileSync(join(options.reports, `${name}.json`), JSON.stringify(report, undefined, 2));
  }
  return report;
}

async function checkBug(bug: Bug, version: 'broken' | 'corrected') {
  const { images } = APPLICATIONS[bug.application];
  const chart = chartVersion(bug, version, scratch);
  const report = options.realCluster
    ? await checkOnRealCluster(options.realCluster, bug, chart)
    : await checkOnEmbeddedCluster(images, bugArguments(bug, chart));
  save(`${bug.name}-${version}`, report);
  return report.scenarios.find(({ name }) => name === bug.scenario);
}

for (const bug of selectBugs(options)) {
  test(`${bug.name} fails ${bug.scenario} with ${bug.reason}`, async () => {
    const scenario = await checkBug(bug, 'broken');
    const failure = scenario?.failures.find(({ reason }) => reason === bug.reason);
    expect(failure, JSON.stringify(scenario?.failures)).toBeDefined();
    // The usual fix is general advice, which could match by accident.
    expect(JSON.stringify({ ...failure, fix: undefined })).toMatch(bug.shows);
    expect(scenario?.result).toBe('failed');
  });

  test(`${bug.name} passes ${bug.scenario} when it is corrected`, async () => {
    const scenario = await checkBug(bug, 'corrected');
    expect(scenario?.failures).toEqual([]);
    expect(scenario?.result).toBe('passed');
  });
}

if (options.realCluster && selectBugs(options).some(({ scenario }) => scenario === 'stop-all')) {
  test('the pods of a sound StatefulSet return in time, although many were refused', async () => {
    const { scenarios } = await stopAllOnRealCluster(
      options.realCluster ?? '',
      'stops-in-turn.yaml',
    );
    expect(scenarios).toMatchObject([{ name: 'stop-all', failures: [], result: 'passed' }]);
  });
}

for (const application of selectApplications(options)) {
  for (let run = 1; run <= options.runs; run++) {
    test(`${application.name} passes all scenarios, run ${run}`, async () => {
      const args = applicationArguments(application);
      const report = await checkOnEmbeddedCluster(application.images, args);
      const { scenarios } = save(`${application.name}-${run}`, report);
      expect(scenarios.map(({ name }) => name)).toEqual(DEFAULT_SCENARIOS);
      const ran = scenarios.filter(
        ({ skipReason }) => !skipReason?.startsWith('no database has replicas'),
      );
      expect(ran.filter(({ result }) => result !== 'passed')).toEqual([]);
      expect(ran.filter(({ acknowledgedWrites }) => !acknowledgedWrites)).toEqual([]);
    });
  }
}
