// A member that could be read before the first fault must be readable at the end.
import { writeOutcomes } from '../write-outcome.ts';
import { ofDatabase, type Rule } from './rule.ts';

export const readFails: Rule = (history) =>
  writeOutcomes(history).flatMap(({ database, final }) => {
    if (!final) return [];
    const { members = [], workload } =
      history.layout.databases.find(({ name }) => name === database) ?? {};
    const isAll = final.readable.length === 0;
    const failed = final.unreadable.filter(({ member }) => isAll || members.includes(member));
    if (failed.length === 0 && !isAll) return [];
    const names = failed.map(({ member }) => member).join(', ') || 'the data';
    const problem = workload === 'commands' ? 'the read command fails' : `${names} cannot be read`;
    return {
      reason: 'read-fails',
      database,
      message: `The members${ofDatabase(history, database)} accept writes again, but ${problem}.`,
      evidence: failed.map(({ member, error }) => `${member}: ${error}`),
    };
  });
