import { expect, it } from 'vitest';
import type { JSONSchemaProps } from '../generated/types.ts';
import { withoutNullFields } from './null-fields.ts';
import { ordinalSetDefinition } from './ordinalset-definition.ts';

const { spec: schema = {} } =
  ordinalSetDefinition().spec.versions[0]?.schema?.openAPIV3Schema?.properties ?? {};
const read = (spec: unknown) =>
  withoutNullFields({ apiVersion: 'apps.ordinal.dev/v1alpha1', spec }).spec;

/**
 * For each place where the schema lets a null stand: a value with that null, and how it is read.
 */
function nullsIn({ type, properties, items }: JSONSchemaProps): [unknown, unknown][] {
  if (items)
    return [
      [[null], [null]],
      ...nullsIn(items as JSONSchemaProps).map(([a, b]): [unknown, unknown] => [[a], [b]]),
    ];
  if (!properties) return type === 'object' ? [[{ key: null }, { key: null }]] : [];
  return Object.entries(properties).flatMap(([name, property]): [unknown, unknown][] => [
    [{ [name]: null }, {}],
    ...nullsIn(property).map(([a, b]): [unknown, unknown] => [{ [name]: a }, { [name]: b }]),
  ]);
}

it('OS-112: a null field is dropped, but a null in a list, a map or a patch is kept', () => {
  const cases = nullsIn(schema);
  expect(cases.length).toBeGreaterThan(1000);
  for (const [stored, expected] of cases) expect(read(stored)).toStrictEqual(expected);
});

it("OS-112: the nulls in a database's template are kept", () => {
  const template = { spec: { affinity: null } };
  const stored = { apiVersion: 'databases.ordinal.dev/v1alpha1', spec: { template, tls: null } };
  expect(withoutNullFields(stored).spec).toStrictEqual({ template });
});
