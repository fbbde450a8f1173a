// Recognizes the databases that a set runs, also in images that the catalog does not know. Pure.
import type { Container } from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { CATALOG, databaseOf } from '../../../catalog/plan/catalog.ts';
import type { Database } from '../../../catalog/plan/database.ts';
import { containersOf, podSpecsOf } from '../../objects/shared-volumes.ts';

export const databasesOfSet = (set: AnySet): Database[] =>
  podSpecsOf(set)
    .flatMap(containersOf)
    .flatMap(
      (container) => databaseOf(container) ?? CATALOG.find((one) => starts(container, one)) ?? [],
    );

function starts(
  { command = [], args = [], volumeMounts = [] }: Container,
  { protocol }: Database,
): boolean {
  if (protocol?.command?.test([...command, ...args].join(' '))) return true;
  return volumeMounts.some(({ mountPath }) => protocol?.dataPath?.test(mountPath));
}
