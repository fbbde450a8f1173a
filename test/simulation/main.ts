// One process of `npm run sim` (scripts/sim.mjs): runs seeds, and shrinks the ones that fail.
export { run } from './run.ts';
export {
  databaseScenario,
  mistakeScenario,
  quorumScenario,
  revertScenario,
  scenarioOf,
  stepText,
} from './scenario.ts';
export { judgeCounts } from './quorum/quorum-counts.ts';
export { shrink } from './shrink.ts';
export { only, without } from './schedule-filter.ts';
export { faults } from './faults.ts';
export { workloads } from './workloads.ts';
export { runMove } from './move/run-move.ts';
export { runBackup } from './backup/run-backup.ts';
export { runOwned } from './backup/run-owned.ts';
export { runStatic } from './backup/run-static.ts';
export { runCrashing } from './backup/run-crashing.ts';
export { runDivided } from './divided/random-run.ts';
