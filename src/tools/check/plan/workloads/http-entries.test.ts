import { expect, test } from 'vitest';
import { httpEntriesOf } from './http-entries.ts';

const entry = { write: 'PUT /items/$ID', read: 'GET /items' };

test('an http entry accepts a request as a single line or as a mapping with a YAML body', () => {
  const write = { request: 'post  /items', body: { name: 'item $ID' }, status: 201 };
  expect(httpEntriesOf({ ...entry, write, port: '8080', password: 1234 })).toMatchObject([
    {
      port: 8080,
      credentials: { password: '1234' },
      requests: {
        write: { request: 'POST /items', body: '{"name":"item $ID"}', status: [201] },
        read: { request: 'GET /items' },
      },
    },
  ]);
});

test.each<[object, string]>([
  [{ read: null }, 'http.read is missing'],
  [{ write: 'PUT /items' }, 'http.write must contain $ID'],
  [{ read: 'GET http://example.com/' }, 'a path without a host'],
  [{ read: 'GET //example.com/' }, 'a path without a host'],
  [{ ids: '(' }, 'http.ids must be a regular expression'],
  [{ port: 70_000 }, 'http.port must be a number'],
  [{ headers: { Token: 'a\nb' } }, 'invalid header "Token"'],
  [{ wirte: '' }, 'unknown key "wirte"'],
])('the http entry %j is refused', (change, message) => {
  expect(() => httpEntriesOf({ ...entry, ...change })).toThrow(message);
});

test('if there are several http entries, each must name its store', () => {
  expect(() => httpEntriesOf([entry, entry])).toThrow('each needs a store');
});
