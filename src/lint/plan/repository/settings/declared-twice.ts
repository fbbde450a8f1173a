// Finds a new declaration that has the name of another, as when a folder was copied.
import { jsonEqual } from '../../../../api/meta/json-equal.ts';
import { applicationOf } from '../../application.ts';
import { identityOf, labelOf, listText } from '../../object-names.ts';
import { isOfDeployer } from '../case.ts';
import type { Pair } from '../pairs.ts';
import { declarationPlace } from '../places.ts';
import { fateOnPrune, titleOf, toolNameOf } from '../tools.ts';
import { objectsWithData, type SettingCheck } from './setting-check.ts';

export function declaredTwice(pairs: readonly Pair[]): SettingCheck {
  const byId = new Map(pairs.map((pair) => [pair.application.id, pair]));
  return ({ old, next }) => {
    const present = byId.get(next?.twin ?? '')?.next;
    if (old || !next?.declaration || !present) return undefined;
    const where = declarationPlace(present);
    // One manifest may be rendered twice, as by a bootstrap and by the application that follows it.
    if (jsonEqual(where, declarationPlace(next))) return undefined;
    const twice = `The repository also declares ${titleOf(next)} ${where ? `at ${where.file}:${where.line}` : 'elsewhere'}, with other content.`;
    const finding = { object: next.declaration, how: 'Give the new one a name of its own.' };
    const warning = { ...finding, rule: 'upgrade-rejected', severity: 'warning' } as const;
    if (next.generator && present.generator) {
      return { ...warning, message: `${twice} Only the first that is generated is deployed.` };
    }
    const message = `${twice} The two overwrite each other`;
    const { objects } = applicationOf(next.objects);
    const { workloads } = applicationOf(present.objects);
    const lost = [...objectsWithData(present), ...present.objects.filter(isOfDeployer)]
      .filter((one) => workloads.get(identityOf(one))?.deletesClaims !== false)
      .filter((one) => !objects.has(identityOf(one)))
      .filter((one) => fateOnPrune(one, present, next).is === 'deleted');
    if (lost.length === 0) return { ...warning, message: `${message}.` };
    return {
      ...finding,
      rule: 'pvc-deleted',
      severity: 'error',
      message: `${message}, so ${toolNameOf(next)} prunes ${listText(lost.map(labelOf))}.`,
    };
  };
}
