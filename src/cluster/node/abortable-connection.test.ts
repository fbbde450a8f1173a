import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import type { NodeConnection } from '../../core/base/node-connection.ts';
import { abortableConnection } from './abortable-connection.ts';

const POD = { namespace: 'default', pod: 'web-0' };

test('open log, exec and port-forward streams are destroyed when the connection ends', async () => {
  const streams = [new PassThrough(), new PassThrough(), new PassThrough()];
  const [log, output, tunnel] = streams as [PassThrough, PassThrough, PassThrough];
  const process = {
    stdin: undefined,
    stdout: output,
    stderr: undefined,
    exitCode: new Promise<number>(() => {}),
    resize: () => {},
    kill: () => {},
  };
  const agent: Partial<NodeConnection> = {
    containerLogs: async () => log,
    exec: async () => process,
    dial: async () => tunnel,
  };
  const broken = new AbortController();
  const connection = abortableConnection(broken.signal, agent as NodeConnection);
  const options = { follow: true, previous: false, timestamps: false } as never;
  expect(await connection.containerLogs({ ...POD, container: 'c' }, options)).toBe(log);
  const request = { command: ['sh'], stdin: false, tty: false };
  const { exitCode } = await connection.exec({ ...POD, container: 'c' }, request);
  await connection.dial(POD, 80);
  expect(streams.map(({ destroyed }) => destroyed)).toEqual([false, false, false]);
  broken.abort(new Error('the connection is lost'));
  expect(streams.map(({ destroyed }) => destroyed)).toEqual([true, true, true]);
  await expect(exitCode).rejects.toThrow('lost');
});
