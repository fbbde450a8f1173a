import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { gateScript } from './gate-scripts.ts';

/** Stands in for the API server, which a plugin blocks after some connections. */
async function serverOpenFor(connections: number) {
  let accepted = 0;
  const server = createServer((socket) => {
    socket.destroy();
    if (++accepted === connections) server.close();
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { address, port } = server.address() as AddressInfo;
  const env = { KUBERNETES_SERVICE_HOST: address, KUBERNETES_SERVICE_PORT: `${port}` };
  return { env, accepted: () => accepted };
}

const run = (script: string, env: NodeJS.ProcessEnv) =>
  promisify(execFile)(process.execPath, ['-e', script], { env });

test('the gate waits until its target is blocked, and its log says so once', async () => {
  const { env, accepted } = await serverOpenFor(4);
  const { stdout } = await run(gateScript('gate'), { ...env, TARGETS: 'api-server' });
  expect(stdout).toMatch(/^this pod of a copy waits until it is isolated.*\n$/);
  expect(accepted()).toBe(4);
});

test('the gate fails if its target stays open, and names its ConfigMap', async () => {
  const { env } = await serverOpenFor(Infinity);
  await expect(run(gateScript('gate', 0), { ...env, TARGETS: 'api-server' })).rejects.toMatchObject(
    {
      code: 1,
      stdout: expect.stringMatching(
        /still reaches the api-server.*reach the original, delete ConfigMap gate/,
      ),
    },
  );
});

test('the gate is open once its ConfigMap is deleted', async () => {
  const { env, accepted } = await serverOpenFor(Infinity);
  await run(gateScript('gate', 0), env);
  expect(accepted()).toBe(0);
});
