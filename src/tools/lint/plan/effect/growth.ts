// Finds out whether a PVC asks for more space than its storage can give.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import type { FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { compareQuantities, parseQuantity } from '../../../../core/api/meta/quantity.ts';
import {
  expansionObstacle,
  type ExpansionObstacle,
  type KnownStorage,
} from '../../../owners/plan/storage.ts';

export interface BlockedExpansion {
  readonly size: FieldChange & Record<'from' | 'to', string>;
  readonly obstacle: ExpansionObstacle;
}

export const sizeOf = ({ spec }: PersistentVolumeClaim) => spec?.resources?.requests?.['storage'];

function largerSize(stored: PersistentVolumeClaim, wanted: PersistentVolumeClaim) {
  const [from, to] = [stored, wanted].map(sizeOf);
  return from && to && from !== to && compareQuantities(parseQuantity(to), parseQuantity(from)) > 0
    ? { field: 'spec.resources.requests.storage', from, to }
    : undefined;
}

export function blockedExpansionOf(
  { stored, wanted }: Record<'stored' | 'wanted', PersistentVolumeClaim>,
  storage: KnownStorage,
): BlockedExpansion | undefined {
  const size = stored.kind === 'PersistentVolumeClaim' ? largerSize(stored, wanted) : undefined;
  const obstacle = size && expansionObstacle(stored, storage);
  return size && obstacle && { size, obstacle };
}
