// Upgrades, evictions, expansions and restores must be accepted.
import { eventsOf } from '../history.ts';
import { countOfFaults, type Rule } from './rule.ts';

export const refusedOperationsRule: Rule = (history) => ({
  findings: eventsOf(history, 'refusal').map(({ reason, message, evidence }) => ({
    reason,
    message,
    evidence,
  })),
  compared: [
    {
      what: 'operations',
      count: countOfFaults(history, 'upgrade', 'reinstall', 'drain', 'disk-full', 'restore'),
    },
  ],
});
