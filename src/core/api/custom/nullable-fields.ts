// Lets the optional fields of a schema be null. A template that renders nothing after `env:` gives
// such a null, and server-side apply refuses it in a field that is not nullable (API-1004).
import type { JSONSchemaProps } from '../generated/types.ts';

/**
 * The blocks that switch a protection on by their mere presence. Kubernetes turns a block into null
 * when an apply removes its last field, so `fencing: {}` could otherwise end the fencing unnoticed.
 */
const SWITCHES = ['fencing', 'volumeMigration', 'tls'];

/** A field with a default stays as it is, because a nullable field keeps its null instead. */
export function withNullableFields(schema: JSONSchemaProps): JSONSchemaProps {
  const { properties, items, required = [] } = schema;
  if (items) return { ...schema, items: withNullableFields(items as JSONSchemaProps) };
  if (!properties) return schema;
  const fields = Object.entries(properties).map(([name, property]) => {
    const mayBeNull =
      !required.includes(name) && !SWITCHES.includes(name) && property.default === undefined;
    return [name, withNullableFields(mayBeNull ? nullable(property) : property)] as const;
  });
  return { ...schema, properties: Object.fromEntries(fields) };
}

/** Kubernetes checks a null against `enum`, where it never matches, but not against a pattern. */
function nullable({ enum: words, ...schema }: JSONSchemaProps): JSONSchemaProps {
  return {
    ...schema,
    ...(words && { pattern: `^(${(words as string[]).join('|')})$` }),
    nullable: true,
  };
}
