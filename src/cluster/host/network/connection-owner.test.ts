import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { endianness, networkInterfaces } from 'node:os';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { clientUidIn, findStranger, IN_OWN_CONTAINER } from './connection-owner.ts';

const ENDS = {
  localAddress: '127.0.0.1',
  localPort: 5001,
  remoteAddress: '127.0.0.1',
  remotePort: 40_000,
};
const [CLIENT, SERVER] = ['0100007F:9C40', '0100007F:1389'];
const MAPPED = '0000000000000000FFFF0000';
const row = (ends: string, uid: number, inode = 77) =>
  `   3: ${ends} 01 00000000:00000000 00:00000000 00000000  ${uid}        0 ${inode} 1 0 20 4 0 10 -1\n`;

describe.skipIf(endianness() !== 'LE')("in the kernel's table", () => {
  test.for([
    ['an IPv4 socket', row(`${CLIENT} ${SERVER}`, 1001), 1001],
    ['an IPv6 socket', row(`${MAPPED}${CLIENT} ${MAPPED}${SERVER}`, 1001), 1001],
    ['a closed socket', row(`${CLIENT} ${SERVER}`, 0, 0), undefined],
    ["the server's own end", row(`${SERVER} ${CLIENT}`, 0), undefined],
    ['the same port of another address', row(`0200007F:9C40 ${SERVER}`, 0), undefined],
    ['a connection to another server', row(`${CLIENT} 0100007F:0050`, 0), undefined],
  ] as const)('the user of the client is found or not for %s', ([, table, uid]) => {
    expect(clientUidIn(table, ENDS)).toBe(uid);
  });
});

describe.skipIf(process.platform !== 'linux')('a real connection', () => {
  const hasIpv6 = networkInterfaces()['lo']?.some(({ family }) => family === 'IPv6');
  let server: Server;
  const port = () => (server.address() as AddressInfo).port;
  const accepted = async () => ((await once(server, 'connection')) as [Socket])[0];

  beforeEach(async () => {
    server = createServer({ allowHalfOpen: true }, (socket) =>
      socket.on('error', () => {}).unref(),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
  });
  afterEach(() => {
    server.close();
    vi.unstubAllEnvs();
  });

  test.for(['127.0.0.1', ...(hasIpv6 ? ['::ffff:127.0.0.1'] : [])])(
    "to %s is the owner's only until the client closes its socket",
    async (host) => {
      const client = connect(port(), host);
      const socket = await accepted();
      expect(await findStranger(socket)).toBeUndefined();
      await once(client.destroy(), 'close');
      expect(await findStranger(socket)).toEqual({});
    },
  );

  test.skipIf(process.geteuid?.() !== 0)(
    'of another user counts only behind sudo, and in the container of a cluster',
    async () => {
      const program = `process.setuid(65534); require('net').connect(${port()}, '127.0.0.1')`;
      const child = spawn(process.execPath, ['--eval', program]);
      onTestFinished(() => void child.kill());
      const socket = await accepted();
      vi.stubEnv('SUDO_UID', '1000').stubEnv('SUDO_GID', '1000');
      expect(await findStranger(socket)).toEqual({ uid: 65_534 });
      vi.stubEnv('SUDO_UID', '65534');
      expect(await findStranger(socket)).toBeUndefined();
      vi.stubEnv('SUDO_UID', '').stubEnv(IN_OWN_CONTAINER, 'true');
      expect(await findStranger(socket)).toBeUndefined();
    },
  );
});
