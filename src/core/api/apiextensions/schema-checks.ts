// All checks of the schema of a CRD version, in upstream's order (API-1002, API-1010).
import { checkSchemaRules } from '../cel/check-schema-rules.ts';
import { compileSchemaRules } from '../cel/schema-rules.ts';
import type { StatusCause } from '../generated/types.ts';
import { firstCauses, forbidden, invalidValue, type FieldPath } from '../meta/field-errors.ts';
import { patternSize } from '../meta/pattern.ts';
import { checkDefaults } from './default-checks.ts';
import { checkOpenApi } from './openapi-checks.ts';
import { validateStructural } from './structural-checks.ts';
import { someNestedSchema, type Schema } from './structural-schema.ts';

// The keywords allowed at the root with a status subresource, which is validated separately.
// prettier-ignore
const ROOT_FIELDS = [
  'description', 'type', 'format', 'title', 'maximum', 'exclusiveMaximum', 'minimum',
  'exclusiveMinimum', 'maxLength', 'minLength', 'pattern', 'maxItems', 'minItems', 'uniqueItems',
  'multipleOf', 'required', 'items', 'properties', 'externalDocs', 'example',
  'x-kubernetes-preserve-unknown-fields', 'x-kubernetes-validations',
];
// prettier-ignore
const ROOT_FIELDS_SHOWN =
  '[Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum MaxLength ' +
  'MinLength Pattern MaxItems MinItems UniqueItems MultipleOf Required Items Properties ' +
  'ExternalDocs Example XPreserveUnknownFields XValidations]';

/**
 * The limit on the total compiled size of a schema's regular expressions. Compiling this much takes
 * about a second.
 */
const PATTERNS_SIZE_MAX = 300_000;

function hasLargePatterns(schema: Schema): boolean {
  let size = 0;
  return someNestedSchema(schema, ({ pattern = '' }) => {
    size += patternSize(pattern);
    return size > PATTERNS_SIZE_MAX;
  });
}

/**
 * Validates a root schema. If it is equal to the previous schema `old`, the cost of its CEL rules
 * is accepted.
 */
export function checkSchema(
  schema: Schema,
  path: FieldPath,
  { hasStatus, old }: { hasStatus: boolean; old: Schema | undefined },
): StatusCause[] {
  if (hasLargePatterns(schema)) {
    return [forbidden(path, 'the patterns are too large in total')];
  }
  const causes = hasStatus ? [...checkRoot(schema, path)] : [];
  if (schema.nullable === true) {
    causes.push(forbidden(path.child('nullable'), 'nullable cannot be true at the root'));
  }
  // Unsupported keywords are reported below, and prevent the structural checks.
  const structural = someNestedSchema(schema, isUnsupported)
    ? []
    : firstCauses(validateStructural(schema, path));
  const defaults =
    structural.length > 0 ? [] : firstCauses(checkDefaults(schema, path, compileSchemaRules));
  causes.push(...structural, ...defaults);
  const openApi = firstCauses(checkOpenApi(schema, path));
  causes.push(...openApi);
  // `$schema` is the only unsupported keyword without an error of its own.
  if (openApi.length === 0 && someNestedSchema(schema, ({ $schema = '' }) => $schema !== '')) {
    causes.push(invalidValue(path, '', "OpenAPIV3Schema 'schema' is not supported"));
  }
  if (structural.length + defaults.length > 0) return causes;
  const wrongAt = openApi.map(({ field = '' }) => field);
  return [...causes, ...checkSchemaRules(schema, path, { wrongAt, old })];
}

// prettier-ignore
const UNSUPPORTED: ReadonlyArray<keyof Schema> = [
  'id', '$schema', '$ref', 'patternProperties', 'dependencies', 'additionalItems', 'definitions',
];

function isUnsupported(schema: Schema): boolean {
  if (UNSUPPORTED.some((name) => schema[name] !== undefined)) return true;
  return Array.isArray(schema.items) || schema['x-kubernetes-preserve-unknown-fields'] === false;
}

function checkRoot(schema: Schema, path: FieldPath): readonly StatusCause[] {
  const causes: StatusCause[] = [];
  for (const [name, value] of Object.entries(schema)) {
    if (value === undefined) continue;
    if (name === 'type' && value !== 'object') {
      const message =
        'only "object" is allowed as the type at the root of the schema ' +
        'if the status subresource is enabled';
      causes.push(invalidValue(path.child('type'), value, message));
      return causes;
    }
    if (ROOT_FIELDS.includes(name)) continue;
    const what = `only ${ROOT_FIELDS_SHOWN} fields are allowed at the root of the schema`;
    causes.push(invalidValue(path, schema, `${what} if the status subresource is enabled`));
    return causes;
  }
  return causes;
}
