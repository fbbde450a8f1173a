// Reads the ignoreDifferences of an Argo CD Application.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { syncOptionsOf } from '../../../owners/plan/deployers.ts';
import { groupKindOf } from '../object-names.ts';
import { fieldOf, listAt, textsAt } from './fields.ts';

/** Stands for any item of a list. */
const ITEM = '[]';

/** Whether a sync leaves the field as the cluster has it. `field` is as in `FieldChange`. */
export function isIgnoredByArgo(
  object: KubernetesObject,
  field: string,
  application: KubernetesObject | undefined,
): boolean {
  if (!syncOptionsOf(application).includes('RespectIgnoreDifferences=true')) return false;
  const parts = field.match(/\[.*?\]|[^.[]+/g) ?? [];
  const covers = (path: readonly string[]) =>
    path.length > 0 &&
    path.every((part, index) =>
      part === ITEM
        ? parts[index]?.startsWith('[')
        : [part, `[${part}]`].includes(parts[index] ?? ''),
    );
  return listAt(application, 'spec.ignoreDifferences')
    .filter((entry) => selects(entry, object))
    .flatMap((entry) => [
      ...textsAt(entry, 'jsonPointers').map(pathOfPointer),
      ...textsAt(entry, 'jqPathExpressions').map(pathOfExpression),
    ])
    .some(covers);
}

function selects(entry: unknown, object: KubernetesObject): boolean {
  const is = (name: string, ...values: unknown[]) => values.includes(fieldOf(entry, name) ?? '');
  return (
    is('group', '*', groupKindOf(object).split('/')[0]) &&
    is('kind', '*', object.kind) &&
    is('name', '', nameOf(object)) &&
    is('namespace', '', namespaceOf(object))
  );
}

const pathOfPointer = (pointer: string) =>
  pointer
    .split('/')
    .slice(1)
    .map((part) => (/^\d+$/.test(part) ? ITEM : part.replaceAll('~1', '/').replaceAll('~0', '~')));

/** Only plain paths are read, such as `.spec.volumeClaimTemplates[]?.spec`. */
function pathOfExpression(expression: string): string[] {
  const text = expression
    .trim()
    .replaceAll('?', '')
    .replaceAll(/\[\d+\]/g, ITEM);
  return /^(\.\w+|\[\])+$/.test(text) ? (text.match(/\w+|\[\]/g) ?? []) : [];
}
