// The part of object-missing that is about keys that leave a Secret while pods read them.
import type { Secret } from '../../../../core/api/generated/types.ts';
import { objectNear, type Application } from '../application.ts';
import type { Rule } from '../change.ts';
import { valuesOf } from '../credentials.ts';
import type { Problem } from '../finding.ts';
import { identityOf, labelOf } from '../object-names.ts';
import { allContainers } from '../workload.ts';

export const missingKeys: Rule = ({ before, after }) => {
  const problems = new Map<string, Problem>();
  for (const workload of after.workloads.values()) {
    for (const { valueFrom } of allContainers(workload).flatMap(({ env = [] }) => env)) {
      const { name, key = '', optional } = valueFrom?.secretKeyRef ?? {};
      const secretIn = (one: Application) => objectNear<Secret>(one, workload, ['Secret', name]);
      const [old, object] = name && !optional ? [secretIn(before), secretIn(after)] : [];
      if (!old || !object || !valuesOf(old).has(key) || valuesOf(object).has(key)) continue;
      // Some tools leave a key in the cluster when it is removed from `stringData`.
      problems.set(`${identityOf(object)} ${key}`, {
        severity: 'warning',
        object,
        message: `The new version of this Secret does not have the key ${key}. New pods of ${labelOf(workload.object)} cannot start without it.`,
        steps: [{ how: 'Keep the key, or change the workload in the same upgrade.' }],
      });
    }
  }
  return [...problems.values()];
};
