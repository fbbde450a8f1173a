// When the writing has stopped, all members must end up with the same data.
import { eventsOf, type History } from '../history.ts';
import { countOf, rangesText, subtractIds } from '../id-ranges.ts';
import { writeOutcomes, type ReadComparison } from '../write-outcome.ts';
import {
  comparedForEachGroup,
  mergeVerdicts,
  NOT_APPLIED,
  databaseSuffix,
  type Rule,
  type Verdict,
} from './rule.ts';
import { separateServers } from './separate-servers.ts';

export const membersDisagree: Rule = (history) => {
  const separate = separateServers(history).findings.map(({ database }) => database);
  return mergeVerdicts(
    writeOutcomes(history).map(({ database, final }) =>
      final && !separate.includes(database) ? verdictOn(history, database, final) : NOT_APPLIED,
    ),
  );
};

function verdictOn(history: History, database: string, final: ReadComparison): Verdict {
  const count = final.readable.length > 1 ? final.readable.length : 0;
  const compared = comparedForEachGroup(history, database, { what: 'replicas', count });
  const members = `The members${databaseSuffix(history, database)}`;
  const early = behindAtFirst(history, database);
  const earlyLines = early.map(
    ({ member, lacking, total }) =>
      `before any fault, ${member} lacked ${lacking} of the first ${total} writes`,
  );
  const differing = final.differing.map(({ member }) => member);
  if (differing.length === 0) {
    const note = `${members} had different data at first, and agreed only later: ${earlyLines.join('; ')}.`;
    return { findings: [], compared, notes: early.length > 0 ? [note] : [] };
  }
  const names = differing.join(', ');
  const evidence = differencesIn(final);
  const finding = early.some(({ member }) => differing.includes(member))
    ? {
        message: `${members} had different data before any fault, and ${names} did not catch up.`,
        evidence: [...earlyLines, ...evidence],
        isOlderThanFaults: true as const,
      }
    : { message: `${members} have different data, and ${names} did not catch up.`, evidence };
  return { findings: [{ reason: 'members-disagree', database, ...finding }], compared };
}

/** The members that did not get the first writes, however long the check waited. */
function behindAtFirst(history: History, database: string) {
  const { members = [], awaited = [] } =
    eventsOf(history, 'reads').find((event) => event.database === database && event.awaited) ?? {};
  const behind = members.flatMap((read) => {
    const lacking = 'ids' in read ? countOf(subtractIds(awaited, read.ids)) : 0;
    return lacking > 0 ? { member: read.member, lacking, total: countOf(awaited) } : [];
  });
  return members.length > 1 ? behind : [];
}

/** Whether a member of the database has none of its writes. */
export const hasEmptyMember = (history: History, database: string | undefined) =>
  writeOutcomes(history).some(
    ({ database: name, final }) =>
      name === database &&
      final?.differing.some(
        ({ lacks }) => lacks.length > 0 && subtractIds(final.stored, lacks).length === 0,
      ),
  );

function differencesIn({ differing, stored }: ReadComparison): string[] {
  return differing.flatMap(({ member, lacks, extra }) => {
    const amount = subtractIds(stored, lacks).length === 0 ? 'all' : `${countOf(lacks)} of`;
    return [
      ...(lacks.length > 0
        ? [`${member} lacks ${amount} ${countOf(stored)} writes: ${rangesText(lacks)}`]
        : []),
      ...(extra.length > 0
        ? [`${member} has ${countOf(extra)} writes that the leader lacks: ${rangesText(extra)}`]
        : []),
    ];
  });
}
