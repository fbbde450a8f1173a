// Gives the dashboard the options with which `ordinal audit` and `ordinal plan` would run here.
import { statSync } from 'node:fs';
import type { CommandSettings } from '../../tools/dashboard/actions/action-tools.ts';
import { optionsFileIn } from '../../tools/lint/render/options-file-names.ts';
import { auditOptionsOf } from '../audit.ts';
import { auditCommand } from '../commands/audit.ts';
import { planCommand } from '../commands/plan.ts';
import { forecastOperatorObjects } from '../explain/foresee.ts';
import { applyOptionsFile } from '../options-file.ts';

/** The options file is read again only after a change, because each read prints its warnings. */
function forEachVersion<T>(read: () => T): () => T {
  let last: { version: string; value: T } | undefined;
  return () => {
    const file = optionsFileIn('.');
    const version = file === undefined ? '' : `${file} ${statSync(file).mtimeMs}`;
    if (last?.version !== version) last = { version, value: read() };
    return last.value;
  };
}

export const commandSettings: CommandSettings = {
  audit: forEachVersion(() => {
    const command = auditCommand();
    const fromFile = applyOptionsFile(command);
    return auditOptionsOf(command.opts(), fromFile);
  }),
  acceptedInPlan: forEachVersion(() => applyOptionsFile(planCommand())?.accepted ?? []),
  foresee: forecastOperatorObjects,
};
