// The OpenAPI v2 document as the protobuf message that kubectl up to 1.28 asks for (API-236): the
// numbers are those of gnostic's OpenAPIv2.proto.
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import { bytesField, varintField } from '../../../core/api/meta/protobuf/wire-writer.ts';
import type { Schema } from './named-schemas.ts';
import type { OpenApiV2 } from './v2-document.ts';

type Tree = Readonly<Record<string, unknown>>;

const tree = (value: unknown): Tree => (value ?? {}) as Tree;
const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** The bytes of a document. */
export function encodeOpenApiV2({ swagger, info, paths, definitions }: OpenApiV2): Buffer {
  return Buffer.concat(
    concat(
      text(1, swagger),
      message(2, concat(text(1, info.title), text(2, info.version))),
      message(8, named(2, paths, pathItem)),
      message(
        9,
        named(1, definitions, (schema) => encodeSchema(schema as Schema)),
      ),
    ),
  );
}

/** Encodes the `x-` extensions of an object, each as its name and its JSON text. */
function extensions(number: number, object: Tree): Bytes {
  const own = Object.entries(object).filter(([name]) => name.startsWith('x-'));
  return named(number, Object.fromEntries(own), (value) => text(2, jsonText(value)));
}

const OPERATIONS: readonly (readonly [name: string, number: number])[] = [
  ['get', 2],
  ['put', 3],
  ['post', 4],
  ['delete', 5],
  ['patch', 8],
];

function pathItem(value: unknown): Bytes {
  const item = tree(value);
  const operations = OPERATIONS.flatMap(([name, number]) =>
    item[name] === undefined ? [] : message(number, operation(tree(item[name]))),
  );
  return concat(operations, parameters(9, item['parameters']));
}

function operation(own: Tree): Bytes {
  return concat(
    texts(6, own['produces']),
    texts(7, own['consumes']),
    parameters(8, own['parameters']),
    message(9, named(1, tree(own['responses']), response)),
    extensions(13, own),
  );
}

function texts(number: number, values: unknown): Bytes {
  return list(values).flatMap((value) => text(number, String(value)));
}

function parameters(number: number, values: unknown): Bytes {
  return list(values).flatMap((value) => message(number, message(1, parameter(tree(value)))));
}

/** Field 1 is a body parameter. Field 2 holds the others: 3 for the query, and 4 for the path. */
function parameter(own: Tree): Bytes {
  const [name, place, description] = [own['name'], own['in'], own['description']].map((part) =>
    typeof part === 'string' ? part : '',
  );
  const needed = own['required'] === true;
  if (place === 'body') {
    const schema = encodeSchema(tree(own['schema']));
    return message(1, concat(text(2, name), text(3, place), bool(4, needed), message(5, schema)));
  }
  const common = concat(bool(1, needed), text(2, place), text(3, description), text(4, name));
  const unique = own['uniqueItems'] === true;
  if (place === 'path') {
    return message(2, message(4, concat(common, text(5, 'string'), bool(19, unique))));
  }
  return message(2, message(3, concat(common, text(6, 'string'), bool(20, unique))));
}

/** Encodes a response and its schema, each as the first alternative of its oneof. */
function response(value: unknown): Bytes {
  const { description, schema } = tree(value);
  const body = schema === undefined ? [] : message(2, message(1, encodeSchema(tree(schema))));
  return message(1, concat(text(1, String(description)), body));
}

function encodeSchema(schema: Schema): Bytes {
  const { $ref, format, description, required, type, items, properties } = schema;
  const { additionalProperties } = schema;
  const optional = (number: number, value: unknown) =>
    typeof value === 'string' ? text(number, value) : [];
  const nested = (number: number, value: unknown, encode: (own: Bytes) => Bytes) =>
    value === undefined ? [] : message(number, encode(encodeSchema(tree(value))));
  return concat(
    optional(1, $ref),
    optional(2, format),
    optional(4, description),
    texts(19, required),
    list(schema['enum']).flatMap((word) => message(20, text(2, jsonText(word)))),
    nested(21, additionalProperties, (own) => message(1, own)),
    type === undefined ? [] : message(22, optional(1, type)),
    nested(23, items, (own) => message(1, own)),
    properties === undefined
      ? []
      : message(
          25,
          named(1, tree(properties), (own) => encodeSchema(tree(own))),
        ),
    extensions(31, schema),
  );
}

/** The encoded fields of a message. */
type Bytes = readonly Buffer[];

/** Fields one after another. */
function concat(...parts: readonly Bytes[]): Bytes {
  return parts.flat();
}

/** A field that holds a message. */
function message(number: number, content: Bytes): Bytes {
  return [bytesField(number, Buffer.concat(content))];
}

/** A field of text; none when it is empty. */
function text(number: number, value = ''): Bytes {
  return value === '' ? [] : message(number, [Buffer.from(value)]);
}

/** A boolean field; none for false. */
function bool(number: number, value: boolean): Bytes {
  return value ? [varintField(number, 1)] : [];
}

/**
 * Encodes a map as repeated messages, with the key in field 1 and the result of `encode` in field
 * 2.
 */
function named(
  number: number,
  map: Readonly<Record<string, unknown>>,
  encode: (value: unknown) => Bytes,
): Bytes {
  return Object.entries(map).flatMap(([name, value]) =>
    message(number, concat(text(1, name), message(2, encode(value)))),
  );
}
