import { expect, test } from 'vitest';
import { secretsInRequests } from './http-secrets.ts';

test.each<[Record<string, string>, string[]]>([
  [{ Authorization: 'Bearer tok123' }, ['tok123']],
  [{ Authorization: 'Basic YTpzZXNhbWU=' }, ['YTpzZXNhbWU=', 'sesame']],
  [{ 'X-Api-Key': 'tok123' }, ['tok123']],
  [{ Cookie: 'lang=en; sid=tok123' }, ['lang=en; sid=tok123', 'tok123']],
  [{ Authorization: 'Bearer $PASSWORD', Accept: 'application/json' }, []],
])('in the HTTP headers %j, secretsInRequests() finds the secrets %j', (headers, secrets) => {
  const write = { request: 'PUT /$ID' };
  const read = { request: 'GET /' };
  expect(secretsInRequests({ write, read, headers })).toEqual(secrets);
  expect(secretsInRequests({ write, read: { ...read, headers } })).toEqual(secrets);
});
