// Resolves paths such as `.spec.list['a b']` in a schema, for CEL rules and selectable fields.
import { fieldPath, FieldPath } from '../meta/field-errors.ts';
import { additionalSchema, propertyOf, type Schema } from './structural-schema.ts';

export interface SchemaAtPath {
  /** Undefined when the path is invalid. */
  readonly schema?: Schema;
  readonly path?: FieldPath;
  readonly error?: string;
}

const NOT_A_FIELD = 'does not refer to a valid field';

/** Resolves a path in a schema. Returns the schema at that path, and the path as a FieldPath. */
export function schemaAtPath(text: string, root: Schema, allowBrackets = true): SchemaAtPath {
  let schema = root;
  let path: FieldPath | undefined;
  for (const [token, name, quoted] of tokensOf(text)) {
    if (token.startsWith('[') && !allowBrackets) return { error: 'array notation is not allowed' };
    const member = name ?? quoted?.replace(/\\(['\\])/g, '$1');
    if (member === undefined) return { error: `expected [ or . but got: ${token}` };
    const declares = schema.properties !== undefined;
    const below = declares ? propertyOf(schema, member) : additionalSchema(schema);
    if (!below) return { error: NOT_A_FIELD };
    path = step(path, member, declares);
    schema = below;
  }
  return path ? { schema, path } : { error: NOT_A_FIELD };
}

/** Splits a path into `.name`, `['name']` and invalid tokens. */
function tokensOf(text: string): RegExpMatchArray[] {
  return [...text.matchAll(/\.([^.[\]]*)|\['((?:[^'\\]|\\.)*)'\]|[^.[]+|[^]+/g)];
}

function step(path: FieldPath | undefined, name: string, declares: boolean): FieldPath {
  if (!path) return declares ? fieldPath(name) : new FieldPath(`[${name}]`);
  return declares ? path.child(name) : path.key(name);
}
