// Reports the CRDs that an upgrade deletes. Their objects may be anywhere in the cluster.
import type { Rule } from '../change.ts';
import { deletionText, deletionOutcomesOf, preventionSteps, severityOf } from '../deletions.ts';

export const crdDeleted: Rule = (change) =>
  deletionOutcomesOf(change, 'CustomResourceDefinition').map((outcome) => ({
    severity: severityOf(outcome, change),
    object: outcome.object,
    message: `${deletionText(outcome, change)}, and with it all objects of its kind in the cluster and whatever they own.`,
    ...preventionSteps(outcome, change),
  }));
