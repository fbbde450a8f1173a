// After the last fault, a new client must be able to write, and not only for a moment.
import { eventsOf } from '../history.ts';
import {
  comparedForEachGroup,
  mergeVerdicts,
  databaseSuffix,
  type Rule,
  type Verdict,
} from './rule.ts';

const PROBLEMS = {
  none: 'a new client cannot write',
  brief: 'they accepted writes only for a moment',
};

export const writesFail: Rule = (history) =>
  mergeVerdicts(
    eventsOf(history, 'write-check').map(({ database, outcome }): Verdict => {
      const compared = comparedForEachGroup(history, database, { what: 'new-clients', count: 1 });
      if (outcome === 'ok') return { findings: [], compared };
      const { runs = [] } =
        eventsOf(history, 'writes').find((event) => event.database === database) ?? {};
      const error = runs.findLast((run) => run.error !== undefined)?.error ?? 'no answer';
      const finding = {
        database,
        message: `The members${databaseSuffix(history, database)} are ready again, but ${PROBLEMS[outcome]}.`,
        evidence: [`the last write ended with ${error}`],
      };
      return { findings: [{ reason: 'writes-fail', ...finding }], compared };
    }),
  );
