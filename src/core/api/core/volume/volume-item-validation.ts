// Validates the items and file modes of ConfigMap and Secret volumes.
import type { KeyToPath } from '../../generated/types.ts';
import { invalidValue, type FieldPath } from '../../meta/field-errors.ts';
import { requiredText, type Causes } from '../field-rules.ts';
import { validateNonReservedPath } from '../path-validation.ts';

/** A file mode: 0 to 0777. */
export function validateFileMode(mode: number | undefined, path: FieldPath): Causes {
  if (mode === undefined || (mode >= 0 && mode <= 0o777)) return [];
  return [invalidValue(path, mode, 'must be a number between 0 and 0777 (octal), both inclusive')];
}

/** A key and the file it becomes. */
export function validateKeyToPath(item: KeyToPath, path: FieldPath): Causes {
  return [
    ...requiredText(item.key, path.child('key')),
    ...requiredText(item.path, path.child('path')),
    ...validateNonReservedPath(item.path ?? '', path.child('path')),
    ...validateFileMode(item.mode, path.child('mode')),
  ];
}
