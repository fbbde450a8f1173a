import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { listenOnTcpAndUdp } from './listen-on-both.ts';

/** The first `taken` ports that are asked for are in use by UDP. */
function machine(taken: number) {
  const servers: ReturnType<typeof createServer>[] = [];
  const listen = async () => {
    const server = createServer().listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    return server;
  };
  const bind = async (port: number) => {
    if (servers.length <= taken) throw new Error('in use');
    return { port } as never;
  };
  return { listen, bind, open: () => servers.map(({ listening }) => listening) };
}

test('port 0 gives a port that is free for both TCP and UDP', async () => {
  const openers = machine(2);
  const { tcp, udp, port } = await listenOnTcpAndUdp(0, openers);
  expect(udp).toEqual({ port });
  expect(openers.open()).toEqual([false, false, true]);
  tcp.close();
});

test.each([
  [5353, 1],
  [0, 20],
])(
  'listening on the busy port %i fails after %i tries, and leaves no socket open',
  async (port, tries) => {
    const openers = machine(Infinity);
    await expect(listenOnTcpAndUdp(port, openers)).rejects.toThrow('in use');
    expect(openers.open()).toEqual(Array.from({ length: tries }, () => false));
  },
);
