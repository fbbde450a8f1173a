import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { connectToPod } from './connect-to-pod.ts';

test('a port-forward error that arrives together with the WebSocket upgrade is reported', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  server.on('upgrade', (request, socket, head) => {
    socket.cork();
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (peer) => {
      peer.send(Buffer.from('\x01\0\0connection refused'));
      socket.uncork();
    });
  });
  await once(server, 'listening');
  const connection = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const failure = connectToPod(connection, { namespace: 'ns', pod: 'db-0', port: 1 }).then(
    (stream) => once(stream, 'close'),
  );
  await expect(failure).rejects.toThrow('connection refused');
});
