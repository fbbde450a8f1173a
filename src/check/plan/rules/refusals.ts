// Upgrades, evictions, expansions and restores must be accepted.
import { eventsOf } from '../history.ts';
import type { Rule } from './rule.ts';

export const refusals: Rule = (history) =>
  eventsOf(history, 'refusal').map(({ reason, message, evidence }) => ({
    reason,
    message,
    evidence,
  }));
