// The same chart and values must give the same passwords. A new version may change one on purpose,
// and then the members show whether that works.
import { eventsOf } from '../history.ts';
import type { RunName } from '../report.ts';
import { countOfFaults, NOT_APPLIED, type Rule } from './rule.ts';

const OCCASIONS: Partial<Record<RunName, string>> = {
  reinstall: 'A new installation over the old PVCs',
  gitops: 'A second rendering of the same chart and values',
};

export const passwordRegenerated: Rule = (history) => {
  if (history.isFromPrevious) return NOT_APPLIED;
  const occasion = OCCASIONS[history.name] ?? 'An upgrade with the same chart and values';
  return {
    findings: eventsOf(history, 'passwords').map(({ changed }) => ({
      reason: 'password-regenerated',
      message: `${occasion} generated a new password.`,
      evidence: changed.map((password) => `${password} has changed`),
    })),
    compared: [{ what: 'installations', count: countOfFaults(history, 'upgrade', 'reinstall') }],
  };
};
