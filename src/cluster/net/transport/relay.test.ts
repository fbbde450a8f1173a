import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { seededRandom } from '../../../core/base/random.ts';
import { dialFirst } from './dial.ts';
import { acceptForRelay, relay } from './relay.ts';

// An echo server outside, and the relay in front of it, to which pods connect.
const BREAK = 'break';
const echo = createServer({ allowHalfOpen: true }, (socket) => {
  socket.on('error', () => {});
  socket.once('data', (data) => String(data) === BREAK && socket.resetAndDestroy());
  socket.pipe(socket);
});
const front = createServer({ allowHalfOpen: true, pauseOnConnect: true });
let open = 0;
const portOf = (server: typeof front) => (server.address() as AddressInfo).port;

beforeAll(async () => {
  for (const server of [echo, front]) {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
  }
  front.on('connection', (accepted) => {
    open++;
    void dialFirst(['127.0.0.1'], portOf(echo)).then((outside) => {
      relay(acceptForRelay(accepted), outside, () => open--);
    });
  });
});
afterAll(() => {
  front.close();
  echo.close();
});

const pod = (): Socket => connect({ port: portOf(front), host: '127.0.0.1', allowHalfOpen: true });

test('concurrent connections each relay all of their own data intact', async () => {
  const random = seededRandom(3);
  const talk = async (index: number) => {
    const socket = pod();
    const chunks = Array.from({ length: 20 }, () => {
      return Buffer.alloc(1 + random.integer(200_000), `${index} ${random.integer(1000)};`);
    });
    const heard = socket.toArray() as Promise<Buffer[]>;
    for (const chunk of chunks) {
      if (!socket.write(chunk)) await once(socket, 'drain');
    }
    socket.end(); // and still hears the rest
    expect(Buffer.concat(await heard).equals(Buffer.concat(chunks))).toBe(true);
  };
  await Promise.all(Array.from({ length: 12 }, (_, index) => talk(index)));
  await expect.poll(() => open).toBe(0);
});

test('a receiver that does not read slows the sender, instead of filling memory', async () => {
  const socket = pod();
  await once(socket, 'connect');
  const chunk = Buffer.alloc(1024 * 1024);
  let sent = 0;
  socket.on('error', () => {});
  while (socket.write(chunk) || (await isDrained(socket))) sent++;
  expect(sent).toBeLessThan(64);
  socket.destroy();
  await expect.poll(() => open).toBe(0);
});

/** False when nothing moves any more. */
async function isDrained(socket: Socket): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const stuck = new Promise<false>((resolve) => (timer = setTimeout(resolve, 500, false)));
  const drained = await Promise.race([once(socket, 'drain').then(() => true), stuck]);
  clearTimeout(timer);
  return drained;
}

test('a reset on one side of the relay resets the other side', async () => {
  const broken = pod();
  broken.write(BREAK);
  const [error] = (await once(broken, 'error')) as [Error];
  expect(error).toMatchObject({ code: 'ECONNRESET' });
  const breaking = pod();
  breaking.write('hello');
  await once(breaking, 'data');
  breaking.resetAndDestroy();
  await expect.poll(() => open).toBe(0);
});
