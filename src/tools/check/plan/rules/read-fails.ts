// A member that could be read before the first fault must be readable at the end.
import { writeOutcomes } from '../write-outcome.ts';
import {
  comparedForEachGroup,
  mergeVerdicts,
  NOT_APPLIED,
  databaseSuffix,
  type Rule,
  type Verdict,
} from './rule.ts';

export const readFails: Rule = (history) =>
  mergeVerdicts(
    writeOutcomes(history).map(({ database, final }): Verdict => {
      if (!final) return NOT_APPLIED;
      const count = final.readable.length + final.unreadable.length;
      const compared = comparedForEachGroup(history, database, { what: 'final-reads', count });
      const { members = [], workload } =
        history.layout.databases.find(({ name }) => name === database) ?? {};
      const isAll = final.readable.length === 0;
      const failed = final.unreadable.filter(({ member }) => isAll || members.includes(member));
      if (failed.length === 0 && !isAll) return { findings: [], compared };
      const names = failed.map(({ member }) => member).join(', ') || 'the data';
      const problem =
        workload === 'commands' ? 'the read command fails' : `${names} cannot be read`;
      const finding = {
        database,
        message: `The members${databaseSuffix(history, database)} accept writes again, but ${problem}.`,
        evidence: failed.map(({ member, error }) => `${member}: ${error}`),
      };
      return { findings: [{ reason: 'read-fails', ...finding }], compared };
    }),
  );
