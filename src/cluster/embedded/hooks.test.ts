import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import type { Pod } from '../../core/api/generated/types.ts';
import type { NodeConnection } from '../../core/base/node-connection.ts';
import { abortableConnection } from '../node/abortable-connection.ts';
import { runInPodViaNodes } from './hooks.ts';

const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'shop', name: 'db-0' },
  spec: { nodeName: 'node', containers: [{ name: 'main' }] },
};

it.each(['connection', 'controller'] as const)(
  'OS-307: a hook fails if the signal of the %s is aborted while it runs, even with exit code 0',
  async (ending) => {
    const ends = { connection: new AbortController(), controller: new AbortController() };
    const exec = () => {
      const exitCode = new Promise((resolve) =>
        setImmediate(() => {
          ends[ending].abort(new Error('it has ended'));
          resolve(0);
        }),
      );
      return Promise.resolve({ stdout: new PassThrough(), exitCode, kill: () => {} });
    };
    const node = abortableConnection(ends.connection.signal, { exec } as unknown as NodeConnection);
    const run = runInPodViaNodes(new Map([['node', node]]));
    await expect(run(pod, { command: ['leave'] }, ends.controller.signal)).rejects.toThrow(
      'it has ended',
    );
  },
);
