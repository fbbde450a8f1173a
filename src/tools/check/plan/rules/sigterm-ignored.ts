// A member must stop within its grace period. Only the `restart` scenario applies this rule, so
// that one defect of the application does not fail every scenario.
import { eventsOf } from '../history.ts';
import { countOfFaults, NOT_APPLIED, type Rule } from './rule.ts';

export const sigtermIgnored: Rule = (history) => {
  if (history.name !== 'restart') return NOT_APPLIED;
  const late = eventsOf(history, 'stopped').filter(({ killed }) => killed.length > 0);
  return {
    findings: late
      .filter((stop) => late.find(({ group }) => group === stop.group) === stop)
      .map(({ pod, group, graceSeconds, killed }) => ({
        reason: 'sigterm-ignored',
        object: group,
        message: `Pod ${pod} did not stop on SIGTERM, and was killed after ${graceSeconds}s.`,
        evidence: killed.map((name) => `container ${name} ended with exit code 137 (SIGKILL)`),
      })),
    compared: [{ what: 'stops', count: countOfFaults(history, 'restart') }],
  };
};
