// Runs the checks of deployment settings whose effects do not show in the rendered objects.
import { unreadValuesCheck } from '../changed-values.ts';
import { isChangedAndRendered, type RenderedApplicationPair } from '../pairs.ts';
import { declaredTwice, shadowedDeclaration } from './declared-twice.ts';
import { movedClusterCheck } from './moved-cluster.ts';
import { movedRootCheck } from './moved-root.ts';
import { pruningSwitchedOn } from './pruning-switched-on.ts';
import { unappliedProtectionCheck } from './unapplied-marks.ts';
import { undeployedChart } from './undeployed-chart.ts';
import { unsetVariables } from './unset-variables.ts';

export function checkSettings(pairs: readonly RenderedApplicationPair[]) {
  const judged = pairs.filter(isChangedAndRendered);
  const checks = [
    movedClusterCheck(judged),
    declaredTwice(pairs),
    shadowedDeclaration,
    movedRootCheck,
    undeployedChart,
    unappliedProtectionCheck,
    unreadValuesCheck,
    unsetVariables,
    pruningSwitchedOn,
  ];
  return judged.flatMap((pair) =>
    checks.flatMap((check) => check(pair) ?? []).map((problem) => ({ pair, ...problem })),
  );
}
