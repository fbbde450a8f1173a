// Reports restores that keep an application down, or have left its data incomplete.
import {
  unfinishedText,
  finishOrUndoInstructions,
} from '../../../backup/plan/unfinished-restore.ts';
import type { AuditRule } from '../finding.ts';

export const unfinishedRestoresRule: AuditRule = ({ inventory }) =>
  (inventory.restores ?? []).map((restore) => ({
    rule: 'restore-unfinished',
    severity: 'error',
    object: restore.claims[0] ?? restore.pods[0]!,
    related: restore.claims,
    message: `${unfinishedText(restore).replace(/^t/, 'T')}.`,
    steps: finishOrUndoInstructions(restore),
  }));
