// After the last fault, a new client must be able to write, and not only for a moment.
import { eventsOf } from '../history.ts';
import { ofDatabase, type Rule } from './rule.ts';

const PROBLEMS = {
  none: 'a new client cannot write',
  brief: 'they accepted writes only for a moment',
};

export const writesFail: Rule = (history) =>
  eventsOf(history, 'write-check').flatMap(({ database, outcome }) => {
    if (outcome === 'ok') return [];
    const { runs = [] } =
      eventsOf(history, 'writes').find((one) => one.database === database) ?? {};
    const error = runs.findLast((run) => run.error !== undefined)?.error ?? 'no answer';
    return {
      reason: 'writes-fail',
      database,
      message: `The members${ofDatabase(history, database)} are ready again, but ${PROBLEMS[outcome]}.`,
      evidence: [`the last write ended with ${error}`],
    };
  });
