import { defineConfig } from 'vitest/config';
import { SIDE_BY_SIDE } from '../scenarios/balance.ts';

const { cluster, directories } = JSON.parse(process.env['SCENARIO_OPTIONS'] ?? '') as {
  cluster: string;
  directories: string[];
};

export default defineConfig({
  json: { namedExports: false },
  test: {
    // run.mjs stops the real clusters, and one that `--use` names must keep running.
    globalSetup: cluster === 'embedded' ? ['test/support/run-folder/global-setup.ts'] : [],
    maxConcurrency: SIDE_BY_SIDE,
    maxWorkers: directories.length,
    env: { ORDINAL_MIN_READY: '3s' },
    reporters: ['verbose'],
    // A cluster may get no scenario. An empty selection is refused by the catalog.
    passWithNoTests: true,
    projects: directories.map((_, job) => ({
      extends: true,
      test: {
        name: `cluster ${job + 1}`,
        include: ['test/real/suite.test.ts'],
        sequence: { groupOrder: job === 0 ? 1 : 2 },
        env: { SCENARIO_JOB: String(job) },
      },
    })),
  },
});
