// The command that gives volumes a larger size. Every tool prints this one.
import { isSmallerSize } from '../../../core/api/core/volume/claim-size.ts';
import type { FieldChange } from '../../../core/api/meta/changed-fields.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { commandOf, type Command } from '../../../core/base/pure/command.ts';

/** `object` is a set or a PVC. The claim template is named only if the set has several. */
export function expandCommand(object: KubernetesObject, size: string, template?: string): Command {
  const namespace = namespaceOf(object);
  const templates = (object as AnySet).spec?.volumeClaimTemplates ?? [];
  return commandOf(
    'ordinal',
    'expand',
    `${object.kind.toLowerCase()}/${nameOf(object)}`,
    size,
    ...(template !== undefined && templates.length > 1 ? ['--volume', template] : []),
    ...(namespace === '' ? [] : ['-n', namespace]),
  );
}

const SIZE_FIELD = /^spec\.volumeClaimTemplates\[([^\]]+)\]\.spec\.resources\.requests\.storage$/;

/** The claim template whose size the change raises, and that size. */
export function growthOf({ field, from, to }: FieldChange) {
  const template = SIZE_FIELD.exec(field)?.[1];
  if (template === undefined || from === undefined || to === undefined) return undefined;
  const [old, size] = [from, to].map((quantity) => `${quantity as string}`) as [string, string];
  return isSmallerSize(old, size) ? { template, size } : undefined;
}

/** The commands for these rejected changes of a set. Empty if they need more than expansions. */
export function expandCommandsFor(set: KubernetesObject, rejected: readonly FieldChange[]) {
  const growths = rejected.flatMap((change) => growthOf(change) ?? []);
  if (growths.length < rejected.length) return [];
  return growths.map(({ template, size }) => expandCommand(set, size, template));
}
