// A short run of the fuzzer; `npm run fuzz` does long ones.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startFuzzServer, type FuzzServer } from './fuzz-server.ts';
import { runFuzz } from './run.ts';

const REQUESTS = 3_000;
let server: FuzzServer;

beforeAll(async () => void (server = await startFuzzServer(1)));
afterAll(() => server.stop());

test('API-310: whatever is sent, the answer is an object or a Status', async () => {
  const { findings, codes } = await runFuzz(server, { seed: 20_000, requests: REQUESTS });
  expect(findings).toEqual([]);
  // Most requests are rejected; enough must be accepted to exercise the code behind the validation.
  const taken = [...codes].filter(([code]) => code < 300).map(([, count]) => count);
  expect(taken.reduce((sum, count) => sum + count, 0)).toBeGreaterThan(REQUESTS / 20);
});
