// No pause between acknowledged writes may be longer than `--max-downtime`.
import { goDurationText } from '../../../api/meta/go-duration.ts';
import { toSeconds, type RunName } from '../report.ts';
import { longestGap, writeOutcomes } from '../write-outcome.ts';
import { momentOf, ofDatabase, type Rule } from './rule.ts';

/** No application could stay available through these. */
const OUTAGES: readonly RunName[] = [
  'stop-all',
  'disk-full',
  'restore',
  'power-loss',
  'reinstall',
  'explore',
];

export const downtime: Rule = (history) => {
  const { maxDowntimeMs } = history.limits;
  if (maxDowntimeMs === undefined || OUTAGES.includes(history.name)) return [];
  return writeOutcomes(history).flatMap((outcome) => {
    const { fromMs, toMs } = longestGap(history, outcome);
    // A run that has not reached its reads has failed for a better reason.
    if (!outcome.final || toMs - fromMs <= maxDowntimeMs) return [];
    const { database } = outcome;
    return {
      reason: 'downtime',
      database,
      message: `No write${ofDatabase(history, database)} succeeded for ${toSeconds(toMs - fromMs)}s, and --max-downtime allows ${goDurationText(maxDowntimeMs)}.`,
      evidence: [`the downtime ended ${momentOf(history, toMs)}`],
    };
  });
};
