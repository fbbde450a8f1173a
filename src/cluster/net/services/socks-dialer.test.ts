import { once } from 'node:events';
import { createServer, Socket, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { hostAliasRecords } from '../dns/machine-names.ts';
import { Zone } from '../dns/zone.ts';
import { socksConnector } from './socks-dialer.ts';

const HOST = '10.111.255.255';

/** Whether the client gets a connection to `name`. */
async function reaches(name: string, isOwner: boolean): Promise<boolean> {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const zone = new Zone('cluster.local');
  zone.replace('host', hostAliasRecords(HOST));
  const inCluster = Object.defineProperty(new Socket(), 'remoteAddress', { value: '10.244.0.5' });
  const dial = socksConnector({
    zone: () => zone,
    isInside: (address) => address.startsWith('10.'),
    services: { connect: async () => inCluster },
    hostAddress: HOST,
    isOfOwner: async () => isOwner,
  });
  return await dial(name, (server.address() as AddressInfo).port, new Socket()).then(
    (socket) => !!socket.destroy(),
    (error: NodeJS.ErrnoException) => (error.code === 'EACCES' ? false : Promise.reject(error)),
  );
}

test.for(['127.0.0.1', 'localhost', 'host.ordinal.internal', HOST])(
  'only the owner reaches the host as %s',
  async (name) => {
    expect([await reaches(name, true), await reaches(name, false)]).toEqual([true, false]);
  },
);

test('every user reaches a pod', async () => {
  expect(await reaches('10.244.0.5', false)).toBe(true);
});
