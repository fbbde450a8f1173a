import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { newPodProbeScript } from './new-pod-script.ts';

test('the probe reports a target that was open only for its first connection', async () => {
  const server = createServer(() => server.close()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const script = newPodProbeScript(server.address() as AddressInfo);
  const { stdout } = await promisify(execFile)(process.execPath, ['-e', script]);
  expect(stdout).toMatch(/^open until [1-9]\d* ms\n$/);
});
