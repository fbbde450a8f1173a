// Validates the items and file modes of ConfigMap and Secret volumes.
import type { KeyToPath, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { invalidForEach, invalidValue, type FieldPath } from '../../meta/field-errors.ts';
import { validateId } from '../../meta/names.ts';
import { requiredText, type Causes } from '../field-rules.ts';
import { validateNonReservedPath } from '../path-validation.ts';

/** A file mode: 0 to 0777. */
export function validateFileMode(mode: number | undefined, path: FieldPath): Causes {
  if (mode === undefined || (mode >= 0 && mode <= 0o777)) return [];
  return [invalidValue(path, mode, 'must be a number between 0 and 0777 (octal), both inclusive')];
}

/** The UID that owns a file. */
export const validateFileUser = (user: number | undefined, path: FieldPath): Causes =>
  user === undefined ? [] : invalidForEach(path, user, validateId(user));

/** A key and the file it becomes. */
export function validateKeyToPath(item: KeyToPath, path: FieldPath): Causes {
  const filePath = path.child('path');
  const causes: StatusCause[] = [];
  addAll(causes, requiredText(item.key, path.child('key')));
  addAll(causes, requiredText(item.path, filePath));
  addAll(causes, validateNonReservedPath(item.path ?? '', filePath));
  addAll(causes, validateFileMode(item.mode, path.child('mode')));
  addAll(causes, validateFileUser(item.user, path.child('user')));
  return causes;
}
