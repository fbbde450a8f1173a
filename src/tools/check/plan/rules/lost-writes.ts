// Every acknowledged write must be stored at the end, except in the window of `--max-loss`.
import { eventsOf, type History } from '../history.ts';
import { intersectIds, countOf, rangesText, unionOf, type Ids } from '../id-ranges.ts';
import { toSeconds } from '../report.ts';
import {
  acknowledgedOf,
  isAcceptedLoss,
  lossOf,
  writeOutcomes,
  type ReadComparison,
  type WriteLoss,
} from '../write-outcome.ts';
import {
  comparedForEachGroup,
  mergeVerdicts,
  relativeTimeText,
  NOT_APPLIED,
  databaseSuffix,
  type Rule,
  type Verdict,
} from './rule.ts';

/** Describes a loss for the report. `owner` is the result of `databaseSuffix`. */
function lossText({ count, allBefore, window }: WriteLoss, total: number, owner: string): string {
  if (allBefore) {
    const later =
      count > allBefore.count ? `, and so were ${count - allBefore.count} later ones` : '';
    return `All ${allBefore.count} writes${owner} that were acknowledged before the step "${allBefore.step.text}" were lost${later}.`;
  }
  const lost = `${count} of ${total} acknowledged writes${owner} were lost`;
  if (!window) return `${lost}.`;
  const seconds = Math.max(toSeconds(window.ms), 0.1);
  return `${lost}: those of the last ${seconds}s before the step "${window.step.text}".`;
}

/** The IDs that members have returned before the end. */
export function idsReadEarlier(history: History, database: string): Ids {
  const reads = eventsOf(history, 'reads').filter(
    (event) => event.database === database && !event.isFinal,
  );
  return unionOf(
    reads.flatMap(({ members }) => members).flatMap((read) => ('ids' in read ? read.ids : [])),
  );
}

export const lostWrites: Rule = (history) =>
  mergeVerdicts(
    writeOutcomes(history).map((outcome): Verdict => {
      const { database, runs, final } = outcome;
      if (!final?.readable.length) return NOT_APPLIED;
      const count = countOf(acknowledgedOf(runs));
      const compared = comparedForEachGroup(history, database, { what: 'writes', count });
      const loss = lossOf(history, outcome);
      if (!loss) return { findings: [], compared };
      const message = lossText(loss, count, databaseSuffix(history, database));
      if (isAcceptedLoss(history, loss))
        return { findings: [], compared, notes: [`${message} --max-loss accepts that.`] };
      const evidence = evidenceOf(history, database, { loss, final });
      return { findings: [{ reason: 'lost-writes', database, message, evidence }], compared };
    }),
  );

function evidenceOf(
  history: History,
  database: string,
  { loss, final }: { loss: WriteLoss; final: ReadComparison },
): string[] {
  const lastMs = loss.runs.reduce((last, { endMs }) => Math.max(last, endMs), -Infinity);
  const behindCut = countOf(loss.runs.filter((run) => run.isFromCutNode).map(({ ids }) => ids));
  const seen = countOf(intersectIds(final.lost, idsReadEarlier(history, database)));
  const answered = [...new Set(loss.runs.flatMap(({ member }) => member ?? []))];
  const leaders = final.readable.filter(({ role }) => role === 'leader').map((ids) => ids.member);
  const holders = final.readable.filter(({ ids }) => intersectIds(final.lost, ids).length > 0);
  return [
    `missing IDs: ${rangesText(final.lost)}`,
    `the last of them was acknowledged ${relativeTimeText(history, lastMs)}`,
    answered.length > 0 && `they were acknowledged by ${answered.join(', ')}`,
    behindCut > 0 && `${behindCut} came from a client on the node that was cut off`,
    seen > 0 && `${seen} of them had already been read back`,
    leaders.length > 1 && `${leaders.join(' and ')} are leaders at the same time`,
    holders.length > 0 && `some are still on ${holders.map(({ member }) => member).join(', ')}`,
  ].filter((line) => line !== false);
}
