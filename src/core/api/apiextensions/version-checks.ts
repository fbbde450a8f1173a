// Validates the subresources, printer columns and selectable fields of a CRD version (API-1001).
import type {
  CustomResourceColumnDefinition,
  CustomResourceSubresources,
  SelectableField,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  duplicate,
  invalidValue,
  required,
  tooMany,
  type FieldPath,
} from '../meta/field-errors.ts';
import { schemaAtPath } from './schema-path.ts';
import type { Schema } from './structural-schema.ts';

type Causes = readonly StatusCause[];

const COLUMN_TYPES = ['boolean', 'date', 'integer', 'number', 'string'];
// prettier-ignore
const COLUMN_FORMATS = [
  'byte', 'date', 'date-time', 'double', 'float', 'int32', 'int64', 'password',
];
const SELECTABLE_TYPES: readonly string[] = ['string', 'boolean', 'integer'];
const SELECTABLE_MAX = 8;

/** Validates `deprecationWarning`, which only a deprecated version may have. */
export function checkDeprecation(
  { deprecated, deprecationWarning }: { deprecated?: boolean; deprecationWarning?: string },
  path: FieldPath,
): Causes {
  if (deprecationWarning === undefined) return [];
  const complain = (why: string) => invalidValue(path, deprecationWarning, why);
  const causes: StatusCause[] = [];
  if (deprecated !== true) {
    causes.push(complain('can only be set for deprecated versions'));
    return causes;
  }
  if (Buffer.byteLength(deprecationWarning) > 256) {
    causes.push(complain('must be <= 256 characters long'));
  }
  if (deprecationWarning === '') causes.push(complain('must not be an empty string'));
  // Go counts no space other than U+0020 as printable.
  const odd = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u.exec(deprecationWarning);
  if (!odd) return causes;
  const index = Buffer.byteLength(deprecationWarning.slice(0, odd.index));
  const what = 'non-printable character found at index';
  causes.push(complain(`must only contain printable UTF-8 characters; ${what} ${index}`));
  return causes;
}

/** Validates the scale subresource. */
export function checkSubresources({ scale }: CustomResourceSubresources, path: FieldPath): Causes {
  if (!scale) return [];
  const at = path.child('scale');
  const causes: StatusCause[] = [];
  addAll(causes, checkReplicasPath(scale.specReplicasPath, at.child('specReplicasPath'), '.spec'));
  addAll(
    causes,
    checkReplicasPath(scale.statusReplicasPath, at.child('statusReplicasPath'), '.status'),
  );
  const selector = scale.labelSelectorPath ?? '';
  const below = at.child('labelSelectorPath');
  const odd = [...checkSimplePath(selector, below)];
  if (selector === '') return causes;
  if (odd.length > 0) addAll(causes, odd);
  else if (!selector.startsWith('.spec.') && !selector.startsWith('.status.')) {
    causes.push(
      invalidValue(below, selector, 'should be a json path under either .spec or .status'),
    );
  }
  return causes;
}

function checkReplicasPath(text: string, path: FieldPath, root: '.spec' | '.status'): Causes {
  if (text === '') return [required(path)];
  if (!text.startsWith('.')) return checkSimplePath(text, path);
  if (!text.startsWith(`${root}.`))
    return [invalidValue(path, text, `should be a json path under ${root}`)];
  return [];
}

function checkSimplePath(text: string, path: FieldPath): Causes {
  if (text.startsWith('.')) return [];
  return [invalidValue(path, text, 'must be a simple json path starting with .')];
}

/** Validates printer columns. */
export function checkColumns(
  columns: readonly CustomResourceColumnDefinition[],
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  for (const [index, { name, type, format = '', jsonPath }] of columns.entries()) {
    const at = path.index(index);
    if (name === '') causes.push(required(at.child('name')));
    const types = `must be one of ${COLUMN_TYPES.join(',')}`;
    if (type === '') causes.push(required(at.child('type'), types));
    else if (!COLUMN_TYPES.includes(type)) causes.push(invalidValue(at.child('type'), type, types));
    if (format !== '' && !COLUMN_FORMATS.includes(format)) {
      const formats = `must be one of ${COLUMN_FORMATS.join(',')}`;
      causes.push(invalidValue(at.child('format'), format, formats));
    }
    const pathField = at.child('JSONPath');
    if (jsonPath === '') causes.push(required(pathField));
    else addAll(causes, checkSimplePath(jsonPath, pathField));
  }
  return causes;
}

/** Validates selectable fields. */
export function checkSelectable(
  fields: readonly SelectableField[],
  schema: Schema | undefined,
  path: FieldPath,
): Causes {
  const seen = new Set<string>();
  const causes: StatusCause[] = [];
  for (const [index, { jsonPath }] of fields.entries()) {
    const at = path.index(index).child('jsonPath');
    if (jsonPath === '') causes.push(required(at));
    else addAll(causes, checkSelectableField(jsonPath, schema ?? {}, { path: at, seen }));
  }
  if (seen.size > SELECTABLE_MAX) causes.push(tooMany(path, seen.size, SELECTABLE_MAX));
  return causes;
}

function checkSelectableField(
  jsonPath: string,
  root: Schema,
  { path, seen }: { path: FieldPath; seen: Set<string> },
): Causes {
  const found = schemaAtPath(jsonPath, root, false);
  const causes: StatusCause[] = [];
  if (!found.schema) {
    causes.push(invalidValue(path, jsonPath, `is an invalid path: ${found.error ?? ''}`));
    return causes;
  }
  if (/^\.metadata\b/.test(jsonPath)) {
    causes.push(invalidValue(path, jsonPath, 'must not point to fields in metadata'));
  }
  if (!SELECTABLE_TYPES.includes(found.schema.type ?? '')) {
    const message =
      'must point to a field of type string, boolean or integer. ' +
      'Enum string fields and strings with formats are allowed.';
    causes.push(invalidValue(path, jsonPath, message));
  }
  const key = found.path?.toString() ?? '';
  if (seen.has(key)) causes.push(duplicate(path, jsonPath));
  seen.add(key);
  return causes;
}
