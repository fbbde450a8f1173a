import { once } from 'node:events';
import { expect, test } from 'vitest';
import type { ProgramRunner } from './job.ts';
import { PortForwards } from './port-forwards.ts';

function forwardWith(run: ProgramRunner['run']) {
  const options = { signal: new AbortController().signal, onChange() {} };
  const forwards = new PortForwards({ run } as ProgramRunner, options);
  const target = { kind: 'Pod', namespace: 'shop', name: 'db-0', port: 80 };
  return { forwards, opening: forwards.open(target, { program: 'kubectl', args: [] }, ['uid-1']) };
}

test('a port forward is listed as soon as kubectl prints its port, and until it is stopped', async () => {
  const { forwards, opening } = forwardWith(async (_command, { onOutput, signal }) => {
    for (const piece of ['Forwarding from 127.0.0.1:41', '234 -> 80\n']) onOutput(piece, 'stdout');
    await once(signal, 'abort');
  });
  const { url } = await opening;
  expect(forwards.list()).toMatchObject([{ url: 'http://127.0.0.1:41234/' }]);
  forwards.stop(url);
  await expect.poll(() => forwards.list()).toEqual([]);
});

test('a port forward is stopped when its pod is gone', async () => {
  let isStopped = () => false;
  const { forwards, opening } = forwardWith(async (_command, { onOutput, signal }) => {
    isStopped = () => signal.aborted;
    onOutput('Forwarding from 127.0.0.1:41234 -> 80\n', 'stdout');
    await once(signal, 'abort');
  });
  await opening;
  forwards.forgetPod('another');
  expect(isStopped()).toBe(false);
  forwards.forgetPod('uid-1');
  expect(isStopped()).toBe(true);
});

test("a failed port forward reports kubectl's error message", async () => {
  const { opening } = forwardWith(async (_command, { onOutput }) =>
    onOutput('pod not found\n', 'stderr'),
  );
  await expect(opening).rejects.toThrow('pod not found');
});

test('a port forward that fails after it has opened stays listed with the reason', async () => {
  const { forwards, opening } = forwardWith(async (_command, { onOutput }) => {
    onOutput('Forwarding from 127.0.0.1:41234 -> 80\n', 'stdout');
    onOutput('Handling connection for 41234\n', 'stdout');
    onOutput('connection refused', 'stderr');
  });
  const { url } = await opening;
  await expect
    .poll(() => forwards.list())
    .toMatchObject([{ hasEnded: true, problem: 'connection refused' }]);
  forwards.stop(url);
  expect(forwards.list()).toEqual([]);
});
