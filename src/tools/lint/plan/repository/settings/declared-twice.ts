// Finds a new declaration that has the name of another, as when a folder was copied.
import { jsonEqual } from '../../../../../core/api/meta/json-equal.ts';
import { nameOf } from '../../../../../core/api/meta/object.ts';
import { applicationOf } from '../../application.ts';
import { identityOf, kindAndNameOf, listText } from '../../object-names.ts';
import { isDeployerResource } from '../finding-context.ts';
import type { RenderedApplicationPair } from '../pairs.ts';
import { changesOf, declarationLocation } from '../places.ts';
import type { RenderedApplication } from '../rendered-application.ts';
import { fateOnPrune, declarationTitleOf, toolNameOf } from '../tools.ts';
import { objectsWithData, type SettingCheck } from './setting-check.ts';

export function declaredTwice(pairs: readonly RenderedApplicationPair[]): SettingCheck {
  const byId = new Map(pairs.map((pair) => [pair.application.id, pair]));
  return ({ old, next }) => {
    const present = byId.get(next?.twin ?? '')?.next;
    if (old || !next?.declaration || !present) return undefined;
    const where = declarationLocation(present);
    // The same manifest is no duplicate. It may be rendered twice, for example by a bootstrap and
    // by the application that takes over from it.
    if (jsonEqual(where, declarationLocation(next))) return undefined;
    const twice = `The repository also declares ${declarationTitleOf(next)} ${where ? `at ${where.file}:${where.line}` : 'elsewhere'}, with other content.`;
    const finding = { object: next.declaration, how: 'Give the new one a name of its own.' };
    const warning = { ...finding, rule: 'upgrade-rejected', severity: 'warning' } as const;
    if (next.generator && present.generator) {
      return { ...warning, message: `${twice} Only the first that is generated is deployed.` };
    }
    const message = `${twice} The two overwrite each other`;
    const { objects } = applicationOf(next.objects);
    const { workloads } = applicationOf(present.objects);
    // The new declaration replaces both the source and the pruning setting, so its setting decides
    // what is deleted.
    const overwritten = { ...present, declaration: next.declaration };
    const lost = [...objectsWithData(present), ...present.objects.filter(isDeployerResource)]
      .filter((object) => workloads.get(identityOf(object))?.deletesClaims !== false)
      .filter((object) => !objects.has(identityOf(object)))
      .filter((object) => fateOnPrune(object, overwritten, next).is === 'deleted');
    if (lost.length === 0) return { ...warning, message: `${message}.` };
    return {
      ...finding,
      rule: 'pvc-deleted',
      severity: 'error',
      message: `${message}, so ${toolNameOf(next)} prunes ${listText(lost.map(kindAndNameOf))}.`,
    };
  };
}

/** Finds two declarations of the same name in one Application, which deploys only the last. */
export const shadowedDeclaration: SettingCheck = (pair) => {
  const { old, next } = pair;
  const known = new Set(old?.shadowed?.map(identityOf));
  const object = next?.shadowed?.find(
    (candidate) => isDeployerResource(candidate) && !known.has(identityOf(candidate)),
  );
  if (!next || !object) return undefined;
  const hasIt = ({ objects }: RenderedApplication) =>
    objects.some((other) => jsonEqual(other, object));
  if (hasIt(next)) return undefined;
  const isReplaced = old !== undefined && hasIt(old);
  return {
    rule: 'upgrade-rejected',
    severity: isReplaced ? 'error' : 'warning',
    object,
    message: `This ${object.kind} is declared twice in ${declarationTitleOf(next)}, so ${isReplaced ? 'the new declaration replaces the present one' : 'only one of the two is deployed'}.`,
    how: 'Give the new one a name of its own.',
    place: changesOf(pair).find(({ text }) => text.includes(nameOf(object))),
  };
};
