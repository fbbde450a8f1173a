import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import { createClient } from '../../../../core/client/create-client.ts';
import type { Transport } from '../../../../core/client/transport.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { withHooks } from './backup-hooks.ts';

async function runHookVia(api: WebSocketServer, warn: (text: string) => void = () => {}) {
  onTestFinished(() => api.close());
  await once(api, 'listening');
  const metadata = { namespace: 'shop', name: 'db' };
  const volumes = [{ persistentVolumeClaim: { claimName: 'db' } }];
  const spec = { nodeName: 'a', containers: [{ name: 'db' }], volumes };
  const list = { metadata: {}, items: [{ metadata, spec, status: { phase: 'Running' } }] };
  const client = createClient({ request: async () => list } as unknown as Transport);
  const connection = { server: `http://127.0.0.1:${(api.address() as AddressInfo).port}` };
  const claims = [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata }];
  const wanted = { claims, hooks: { before: 'lock' }, work: { ...operationContextOf({}), warn } };
  return withHooks({ client, connection, namespace: 'shop' }, wanted, async () => {});
}

it('a hook is retried while its exec request fails to connect, but not once it has started', async () => {
  let requests = 0;
  let starts = 0;
  const api = new WebSocketServer({
    host: '127.0.0.1',
    port: 0,
    verifyClient: (_, answer) => answer(++requests > 2, 500),
  });
  api.on('connection', (socket) => (starts++, socket.terminate()));
  const running = runHookVia(api);
  await expect(running).rejects.toThrow('broke before the command had finished');
  expect([requests, starts]).toEqual([3, 1]);
});

it('a hook whose request is refused is not said to be running', async () => {
  const verifyClient = (_: unknown, answer: (ok: boolean, code: number) => void) =>
    answer(false, 400);
  const api = new WebSocketServer({ host: '127.0.0.1', port: 0, verifyClient });
  const warnings: string[] = [];
  await expect(runHookVia(api, (text) => warnings.push(text))).rejects.toThrow('HTTP 400');
  expect(warnings).toEqual([]);
});
