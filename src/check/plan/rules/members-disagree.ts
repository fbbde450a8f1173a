// When the writing has stopped, all members must end up with the same data.
import { countOf, rangesText, without } from '../id-ranges.ts';
import { writeOutcomes } from '../write-outcome.ts';
import { ofDatabase, type Rule } from './rule.ts';

export const membersDisagree: Rule = (history) =>
  writeOutcomes(history).flatMap(({ database, final }) => {
    if (!final || final.differing.length === 0) return [];
    const total = countOf(final.stored);
    const evidence = final.differing.flatMap(({ member, lacks, extra }) => {
      const amount = without(final.stored, lacks).length === 0 ? 'all' : `${countOf(lacks)} of`;
      return [
        ...(lacks.length > 0
          ? [`${member} lacks ${amount} ${total} writes: ${rangesText(lacks)}`]
          : []),
        ...(extra.length > 0
          ? [`${member} has ${countOf(extra)} writes that the leader lacks: ${rangesText(extra)}`]
          : []),
      ];
    });
    const names = final.differing.map(({ member }) => member).join(', ');
    return {
      reason: 'members-disagree',
      database,
      message: `The members${ofDatabase(history, database)} have different data, and ${names} did not catch up.`,
      evidence,
    };
  });
