// Which log explains a crash.
import { expect, test } from 'vitest';
import type { Pod } from '../../core/api/generated/types.ts';
import type { Client } from '../../core/client/client.ts';
import { withCrashLogs } from './crash-log.ts';
import { podProblem } from './pod-problem.ts';

const END = '\tat Daemon.main(Daemon.java:865)\n';
const CRASH = `starting\nConfigurationException: no such class\n${END}`;

test.each([
  ['is still the current one', { false: CRASH, true: '' }],
  ['has a successor that the status does not show yet', { false: 'starting\n', true: CRASH }],
])('the exception is quoted if the crashed container %s', async (_, logs) => {
  const request = async ({ query }: { query: { previous: 'true' | 'false' } }) =>
    logs[query.previous];
  const client = { transport: { request } } as unknown as Client;
  const pod = {
    metadata: { namespace: 'ns', name: 'db-0' },
    status: {
      containerStatuses: [{ name: 'db', state: { terminated: { exitCode: 3, message: END } } }],
    },
  } as Pod;
  expect(podProblem(await withCrashLogs(client, pod))).toBe(
    'exited with code 3: ConfigurationException: no such class',
  );
});
