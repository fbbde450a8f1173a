// A write that was never acknowledged may be missing, unless somebody has already read it.
import { eventsOf } from '../history.ts';
import { intersectIds, countOf, rangesText, unionOf, subtractIds } from '../id-ranges.ts';
import { acknowledgedOf, writeOutcomes } from '../write-outcome.ts';
import { idsReadEarlier } from './lost-writes.ts';
import {
  comparedForEachGroup,
  mergeVerdicts,
  NOT_APPLIED,
  databaseSuffix,
  type Rule,
  type Verdict,
} from './rule.ts';

export const vanishedWrites: Rule = (history) =>
  mergeVerdicts(
    writeOutcomes(history).map(({ database, runs, final }): Verdict => {
      // The rule is skipped if acknowledged writes were lost, because that failure matters more. It
      // is also skipped for a `--read` command, which may print any number.
      const { workload } = history.layout.databases.find(({ name }) => name === database) ?? {};
      if (!final?.readable.length || final.lost.length > 0 || workload === 'commands')
        return NOT_APPLIED;
      const seen = idsReadEarlier(history, database);
      const compared = comparedForEachGroup(history, database, {
        what: 'earlier-reads',
        count: countOf(seen),
      });
      const explained = unionOf([...final.stored, ...acknowledgedOf(runs)]);
      const vanished = subtractIds(seen, explained);
      if (vanished.length === 0) return { findings: [], compared };
      const readers = eventsOf(history, 'reads')
        .filter((event) => event.database === database)
        .flatMap(({ members }) => members)
        .filter((member) => 'ids' in member && intersectIds(vanished, member.ids).length > 0)
        .map(({ member }) => member);
      const finding = {
        database,
        message: `${countOf(vanished)} writes${databaseSuffix(history, database)} disappeared after they had been read.`,
        evidence: [
          `missing IDs: ${rangesText(vanished)}`,
          `they were read from ${[...new Set(readers)].join(', ')}`,
          'their clients had got no acknowledgement',
        ],
      };
      return { findings: [{ reason: 'vanished-writes', ...finding }], compared };
    }),
  );
