import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { JsonObject } from '../../api/meta/object.ts';
import { ListParser } from './list-parser.ts';

/** White space before the text makes the response a large one. */
const PADDING = Buffer.alloc(2 ** 20 + 1, ' ');

function parseLarge(text: string, chunkBytes = 7): unknown {
  const parser = new ListParser();
  parser.push(PADDING);
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += chunkBytes)
    parser.push(bytes.subarray(at, at + chunkBytes));
  return parser.end();
}

test('a large response equals what JSON.parse returns, wherever its chunks end', () => {
  const tricky = fc.constantFrom('"items":[{', '\\', '\\"', '}]', 'é😀', [{ items: [{}] }]);
  const keys = fc.constantFrom('items', 'a"items', 'spec', 'metadata');
  const object = fc.dictionary(keys, fc.oneof(tricky, fc.string(), fc.integer()));
  const list = fc.record({ before: fc.array(object), items: fc.array(object), after: object });
  const chunkBytes = fc.integer({ min: 1, max: 40 });
  const property = fc.property(
    fc.oneof(list, object),
    chunkBytes,
    fc.nat(2),
    (value, n, indent) => {
      const text = JSON.stringify(value, undefined, indent);
      expect(parseLarge(text, n)).toEqual(JSON.parse(text));
    },
  );
  fc.assert(property, { seed: 1, numRuns: 40 });
});

test('each item of a large list is handed over as soon as it has arrived, and can be replaced', () => {
  const seen: JsonObject[] = [];
  const parser = new ListParser((item) => seen.push(item));
  parser.push(PADDING);
  parser.push(Buffer.from('{"items":[{"n":9007199254740993},{"n"'));
  expect(seen).toEqual([{ n: 9007199254740993n }]);
  parser.push(Buffer.from(':2}],"metadata":{"continue":"x"}}'));
  expect(parser.end()).toEqual({ items: [1, 2], metadata: { continue: 'x' } });
});

test.each([
  '{"items":[{"a":1},{"a"',
  '{"items":[{"a":1}',
  '{"items":[{"a":}]}',
  '{"items":[{},3]}',
])('a large list that is cut off or malformed is an error: %s', (text) =>
  expect(() => parseLarge(text)).toThrow(SyntaxError),
);
