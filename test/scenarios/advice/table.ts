// The table of situations in which the printed advice is followed to the letter.
import type { Scenario } from '../scenario.ts';
import { expectAdviceToEnd } from './advice-ends.ts';
import { changeOfKind, changes, renamedTemplate } from './changes.ts';
import { crashProblems } from './crash-problems.ts';
import { databaseProblems, passwordWithNewline, wrongClusterDomain } from './database-problems.ts';
import { followPlan } from './follow-plan.ts';
import { followWhy } from './follow-why.ts';
import { handWrittenProblems, sharedFolder } from './hand-written-problems.ts';
import { leaveProblems } from './leave-problems.ts';
import { loweredMounts } from './lowered-mounts.ts';
import { abandonedMigration } from './migration-problems.ts';
import { nodeProblems } from './node-problems.ts';
import { changedConfig, misplacedVolumes, waitingScaleDown } from './ordinary-mistakes.ts';
import { otherCommands } from './other-commands.ts';
import { otherKinds } from './other-kinds.ts';
import { repairProblems } from './repair-problems.ts';
import { restoreRefusals } from './restore-refusals.ts';
import { serviceProblems } from './service-problems.ts';
import { setProblems } from './set-problems.ts';
import type { Problem } from './situation.ts';
import { startProblems } from './start-problems.ts';
import { volumeProblems } from './volume-problems.ts';

export const problems: readonly Problem[] = [
  ...databaseProblems,
  ...repairProblems,
  ...crashProblems,
  ...startProblems,
  ...volumeProblems,
  ...handWrittenProblems,
  ...misplacedVolumes,
  abandonedMigration,
  ...setProblems,
  ...leaveProblems,
  ...serviceProblems,
  ...nodeProblems,
];

type Row = Scenario & Pick<Problem, 'isQuick' | 'declines' | 'edit' | 'keeps'>;

const rows: readonly Row[] = [
  ...problems.map((problem): Row => ({ ...problem, run: (stage) => followWhy(problem, stage) })),
  passwordWithNewline,
  wrongClusterDomain,
  sharedFolder,
  ...loweredMounts,
  ...changes.map((change): Row => ({
    ...change,
    name: `plan-${change.name}`,
    run: (stage) => followPlan(change, stage),
  })),
  changeOfKind,
  renamedTemplate,
  changedConfig,
  waitingScaleDown,
  ...otherCommands,
  ...restoreRefusals,
  ...otherKinds,
];

/** Most advice does not depend on the kind of namespace, so one profile is enough. */
export const adviceScenarios = rows.map((row): Scenario => ({
  ...row,
  name: `advice-${row.name}`,
  profiles: row.profiles ?? ['plain'],
  ...(!row.isQuick && { onlyInFullRun: true }),
  async run(stage) {
    await row.run(stage);
    await expectAdviceToEnd(stage, row);
  },
}));
