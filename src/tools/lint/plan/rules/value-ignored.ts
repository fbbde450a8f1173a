// Reports given values that only one of the two charts reads, as after a renaming.
import type { Rule } from '../change.ts';
import { releaseObject } from '../deployer-refusals.ts';
import type { Problem } from '../finding.ts';
import { listText } from '../object-names.ts';

export const valueIgnored: Rule = (change) => {
  const { byPrevious = [], byCurrent = [] } = change.renders.unreadValues ?? {};
  const problem = (message: string, how: string): Problem => ({
    severity: 'warning',
    object: releaseObject(change.renders),
    message,
    steps: [{ how }],
  });
  const ofCurrent = problem(
    `The new chart no longer reads ${listText(byCurrent)}, so its defaults apply instead.`,
    "Look for the new names in the chart's upgrade notes.",
  );
  const ofPrevious = problem(
    `The previous chart does not read ${listText(byPrevious)}. If the installed release has such values under other names, it differs from what was examined, and dangers such as a new major version of a database may be missed.`,
    'Give the installed values with --previous-values or --previous-set. `helm get values` prints them.',
  );
  return [
    ...(byCurrent.length > 0 ? [ofCurrent] : []),
    ...(byPrevious.length > 0 ? [ofPrevious] : []),
  ];
};
