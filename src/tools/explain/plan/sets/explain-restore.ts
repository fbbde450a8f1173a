// Explains a restore that keeps an application down.
import {
  type UnfinishedRestore,
  unfinishedText,
  finishOrUndoInstructions,
} from '../../../backup/plan/unfinished-restore.ts';
import type { DerivedExplanation } from '../reason.ts';

export function explainRestore(restore: UnfinishedRestore): DerivedExplanation {
  const reason = {
    reason: 'RestoreUnfinished',
    message: unfinishedText(restore),
    opens: finishOrUndoInstructions(restore),
    byItself: false,
  };
  const { backup, namespace } = restore;
  return {
    object: `Restore/${backup}`,
    namespace,
    severity: 'down',
    summary: 'unfinished',
    waits: [reason],
    members: [],
  };
}
