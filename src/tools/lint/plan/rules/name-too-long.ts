// Finds sets that the API server accepts, but whose pods it rejects.
import { nameLengthFault, SET_NAME_LENGTH_MAX } from '../../../../core/api/apps/set-name-length.ts';
import type { Rule } from '../change.ts';

export const nameTooLong: Rule = ({ before, after }) =>
  [...after.workloads].flatMap(([identity, { object }]) => {
    const fault = nameLengthFault(object);
    if (fault === undefined) return [];
    return {
      // An installed set gets only a warning, because some revision hashes are short enough for it
      // to have had pods.
      severity: before.workloads.has(identity) ? 'warning' : 'error',
      object,
      message: `The API server rejects its pods, because ${fault}.`,
      steps: [
        {
          how: `Give the set a name of at most ${SET_NAME_LENGTH_MAX} characters. In a chart, a shorter release name or fullnameOverride usually does that.`,
        },
      ],
    } as const;
  });
