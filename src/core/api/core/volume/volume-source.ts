// What the checks of all volume sources have in common.
import { invalidValue, type FieldPath } from '../../meta/field-errors.ts';
import type { Causes } from '../field-rules.ts';

/** A source with its members by name. */
export type VolumeSourceFields = Readonly<Record<string, unknown>>;

/** The volume to which a source belongs. */
export interface SourceOwner {
  /** The name of the volume. */
  readonly name: string;
  /** True for the source of a persistent volume, false for that of a pod. */
  readonly persistent: boolean;
}

/** The logical unit of a disk, 0 to 255. */
export function validateLun(lun: unknown, path: FieldPath): Causes {
  return typeof lun === 'number' && (lun < 0 || lun > 255)
    ? [invalidValue(path.child('lun'), lun, 'must be between 0 and 255, inclusive')]
    : [];
}
