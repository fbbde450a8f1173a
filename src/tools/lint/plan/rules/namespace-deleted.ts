// Reports the Namespaces that an upgrade deletes. They may hold more than the application.
import type { Rule } from '../change.ts';
import { deletionText, deletionOutcomesOf, preventionSteps, severityOf } from '../deletions.ts';

export const namespaceDeleted: Rule = (change) =>
  deletionOutcomesOf(change, 'Namespace').map((outcome) => ({
    severity: severityOf(outcome, change),
    object: outcome.object,
    message: `${deletionText(outcome, change)}, and with it all objects in it, whoever has created them.`,
    ...preventionSteps(outcome, change),
  }));
