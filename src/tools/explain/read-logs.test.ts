import { expect, test } from 'vitest';
import type { Client } from '../../core/client/client.ts';
import { readLog } from './read-logs.ts';

test("a quoted log hides the passwords that appear in it or in its pod's spec", async () => {
  const log = 'cannot reach redis://app:first@db with second';
  const client = { transport: { request: () => Promise.resolve(log) } } as unknown as Client;
  const containers = [{ name: 'app', env: [{ name: 'API_TOKEN', value: 'second' }] }];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: { containers } };
  expect(await readLog(client, { pod, container: 'app', previous: false })).toBe(
    'cannot reach redis://app:***@db with ***',
  );
});
