import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { pods } from '../../core/api/resources.ts';
import type { ApiResponse, ApiWatchSink } from '../apiserver/api-request.ts';
import { createInProcessTransport } from './in-process-transport.ts';

const request = { method: 'GET', path: '/api/v1/pods', query: { watch: 'true' } } as const;
const handler = { event: () => {}, end: () => {} };

/** A transport to a server that has one watch, and what became of it. */
function serveWatch(answered = () => {}) {
  const state: { sink?: ApiWatchSink; isOpen: boolean } = { isOpen: false };
  const response: ApiResponse = {
    kind: 'watch',
    resource: pods,
    open(sink) {
      Object.assign(state, { sink, isOpen: true });
      return { stop: () => void (state.isOpen = false) };
    },
  };
  const transport = createInProcessTransport({
    handler: async () => {
      answered();
      return response;
    },
    user: { name: 'u', uid: '', groups: [] },
    userAgent: 'test',
  });
  return { transport, state };
}

test('a watch that is aborted while it is being opened rejects and is closed', async () => {
  const stopping = new AbortController();
  const { transport, state } = serveWatch(() => stopping.abort(new Error('enough')));
  const watching = transport.watch({ ...request, signal: stopping.signal }, handler);
  await expect(watching).rejects.toThrow('enough');
  expect(state.isOpen).toBe(false);
});

test('a finished watch leaves no listener on its abort signal', async () => {
  const { signal } = new AbortController();
  const { transport, state } = serveWatch();
  await transport.watch({ ...request, signal }, handler);
  state.sink?.end();
  const stream = await transport.watch({ ...request, signal }, handler);
  stream.stop();
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});
