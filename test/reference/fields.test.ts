// The field references, generated from the CustomResourceDefinitions.
import { describe, expect, test } from 'vitest';
import { cassandras } from '../../operators/cassandra/cassandra-kind.ts';
import { mongodbs } from '../../operators/mongodb/mongodb-kind.ts';
import type { JSONSchemaProps } from '../../src/core/api/generated/types.ts';
import { ordinalSetDefinition } from '../../src/core/api/ordinal/ordinalset-definition.ts';
import { code, escaped, expectPage, table } from './markdown.ts';

/** The Kubernetes documentation describes the fields below these. */
const UPSTREAM = /\.(template|volumeClaimTemplates|selector|conditions)$/;

interface Row {
  readonly path: string;
  readonly schema: JSONSchemaProps;
  readonly isRequired: boolean;
}

const itemsOf = (schema: JSONSchemaProps) => schema.items as JSONSchemaProps | undefined;

function rowsBelow(path: string, parent: JSONSchemaProps): Row[] {
  if (UPSTREAM.test(path)) return [];
  const items = itemsOf(parent);
  if (items) return rowsBelow(`${path}[]`, items);
  return Object.entries(parent.properties ?? {}).flatMap(([name, schema]) => [
    { path: `${path}.${name}`, schema, isRequired: parent.required?.includes(name) ?? false },
    ...rowsBelow(`${path}.${name}`, schema),
  ]);
}

function typeOf(schema: JSONSchemaProps): string {
  const items = itemsOf(schema);
  if (items) return `list of ${typeOf(items)}`;
  // A nullable field has its choices in a pattern.
  const choices = schema.enum ?? /^\^\(([\w|]+)\)\$$/.exec(schema.pattern ?? '')?.[1]?.split('|');
  if (choices)
    return choices
      .filter(Boolean)
      .map((value) => code(value as string))
      .join(', ');
  if (schema['x-kubernetes-int-or-string']) return 'integer or string';
  const { minimum, maximum, type = 'object' } = schema;
  if (maximum !== undefined) return `${type}, ${minimum ?? 0} to ${maximum}`;
  return minimum ? `${type}, at least ${minimum}` : type;
}

function defaultOf({ schema, isRequired }: Row): string {
  if (schema.default === undefined) return isRequired ? 'required' : '';
  return schema.properties ? '' : code(JSON.stringify(schema.default));
}

const cellsOf = (row: Row) => [
  code(row.path),
  typeOf(row.schema),
  defaultOf(row),
  escaped(row.schema.description ?? ''),
];

describe.each([
  { name: 'ordinalset', definition: ordinalSetDefinition() },
  { name: 'mongodb', definition: mongodbs.definition },
  { name: 'cassandra', definition: cassandras.definition },
])('the field reference of $name', ({ name, definition: { spec } }) => {
  const [version] = spec.versions;
  const parts = version?.schema?.openAPIV3Schema?.properties ?? {};
  const rowsOf = (part: string) => rowsBelow(part, parts[part] ?? {});

  test('has a description for every field', () => {
    const rows = [...rowsOf('spec'), ...rowsOf('status')];
    expect(rows.filter(({ schema }) => !schema.description).map(({ path }) => path)).toEqual([]);
  });

  test('is current (else: npm run docs)', () =>
    expectPage(`docs/reference/${name}-fields.md`, [
      `# ${spec.names.kind} fields`,
      `The \`apiVersion\` is \`${spec.group}/${version?.name}\`. [The guide](../guides/${name}.md) ` +
        `shows how to use these fields, and \`kubectl explain ${name}.spec\` prints them too.`,
      ...['spec', 'status'].flatMap((part) => [
        `## ${code(part)}`,
        table(['Field', 'Type', 'Default', 'Description'], rowsOf(part).map(cellsOf)),
      ]),
    ]));
});
