// Finds variables of a Kustomization that are no longer set, although its manifests use them.
import { listText } from '../../object-names.ts';
import { changesOf, filesOf } from '../places.ts';
import { declarationTitleOf } from '../tools.ts';
import type { SettingCheck } from './setting-check.ts';

export const unsetVariables: SettingCheck = (pair) => {
  const { old, next } = pair;
  if (!old?.variables || !next?.declaration) return undefined;
  const isUsed = (name: string) => filesOf(next).some(({ text }) => text.includes(`\${${name}}`));
  const lost = old.variables.filter((name) => !next.variables?.includes(name)).filter(isUsed);
  if (lost.length === 0) return undefined;
  return {
    rule: 'value-ignored',
    severity: 'warning',
    object: next.declaration,
    message: `The repository no longer sets ${listText(lost)} for ${declarationTitleOf(next)}, whose manifests use that without a default. Flux substitutes an empty string for a variable that is not set, and fails since version 2.9.`,
    how: 'Keep the variable, or change the manifests that use it in the same commit.',
    place: changesOf(pair).find(({ text }) => lost.some((name) => text.includes(name))),
  };
};
