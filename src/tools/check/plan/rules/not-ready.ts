// The application must become ready again after each fault.
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { eventsOf } from '../history.ts';
import type { Rule } from './rule.ts';

export const notReadyRule: Rule = (history) => {
  const recoveries = eventsOf(history, 'recovery');
  return {
    findings: recoveries
      .filter(({ waits }) => waits.length > 0)
      .map(({ after, waitedMs, waits }) => ({
        reason: 'not-ready',
        message: `The application was not ready ${humanDuration(waitedMs)} after ${after}.`,
        evidence: waits,
      })),
    compared: [{ what: 'recoveries', count: recoveries.length }],
  };
};
