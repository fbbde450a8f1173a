// A member must stop within its grace period. Only the `restart` scenario applies this rule, so
// that one defect of the application does not fail every scenario.
import { stopRefusalIn } from '../../../catalog/plan/log-signs.ts';
import { eventsOf, type EventOf } from '../history.ts';
import { countOfFaults, NOT_APPLIED, type Rule } from './rule.ts';

export const sigtermIgnored: Rule = (history) => {
  if (history.name !== 'restart') return NOT_APPLIED;
  const late = eventsOf(history, 'stopped').filter(({ killed }) => killed.length > 0);
  return {
    findings: late
      .filter((stop) => late.find(({ group }) => group === stop.group) === stop)
      .map((stop) => ({
        reason: 'sigterm-ignored',
        object: stop.group,
        message: `Pod ${stop.pod} did not stop on SIGTERM, and was killed after ${stop.graceSeconds}s.`,
        evidence: evidenceOf(stop),
      })),
    compared: [{ what: 'stops', count: countOfFaults(history, 'restart') }],
  };
};

function evidenceOf({ pod, killed, lines = [] }: EventOf<'stopped'>): string[] {
  const refusal = stopRefusalIn(lines);
  return [
    ...(refusal ? [`log of ${pod}: ${refusal.line}`] : []),
    ...killed.map((name) => `container ${name} ended with exit code 137 (SIGKILL)`),
  ];
}
