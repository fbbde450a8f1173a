// RabbitMQ: one persistent message for each ID in a quorum queue, with publisher confirms.
import { connect, credentials, type Channel, type ChannelModel } from 'amqplib';
import { foregroundClock, sleep } from '../../../../core/base/clock.ts';
import {
  DATA_NAME,
  Failure,
  onClose,
  tlsOptionsOf,
  DEFAULT_WRITES_PER_SECOND,
  type Driver,
} from '../driver.ts';

/** The protocol's maximum number of unacknowledged messages for one consumer. */
const PREFETCH_MAX = 65_535;
/**
 * The queue's delivery limit is raised, because each read redelivers the messages, and RabbitMQ 4
 * would drop them after 20 deliveries.
 */
const DELIVERY_LIMIT = 1_000_000_000;
const POLL_MS = 20;
const NOT_FOUND = 404;

/** A message goes to only one reader at a time, so the members are read one after the other. */
let lastRead: Promise<unknown> = Promise.resolve();

/** Receives all messages without acknowledging them, and returns them to the queue. */
async function browse(connection: ChannelModel, add: (id: number) => void): Promise<void> {
  const channel: Channel = (await connection.createChannel()).on('error', () => {});
  const queue = await channel.checkQueue(DATA_NAME).catch((error: { code?: number }) => {
    if (error.code !== NOT_FOUND || !/no queue/.test((error as Error).message)) throw error;
  });
  if (!queue) return;
  if (queue.consumerCount > 0) throw new Error('an earlier read still holds messages of the queue');
  const countReady = async () => (await channel.checkQueue(DATA_NAME)).messageCount;
  const tags = [];
  let received = 0;
  await channel.prefetch(PREFETCH_MAX);
  do {
    const { consumerTag } = await channel.consume(DATA_NAME, (message) => {
      if (message) add(Number(String(message.content)));
      received++;
    });
    tags.push(consumerTag);
  } while (tags.length * PREFETCH_MAX < queue.messageCount);
  while (received < queue.messageCount)
    await countReady().then(() => sleep(foregroundClock, POLL_MS));
  for (const tag of tags) await channel.cancel(tag);
  await channel.close();
  const watcher = (await connection.createChannel()).on('error', () => {});
  while ((await watcher.checkQueue(DATA_NAME)).messageCount < received)
    await sleep(foregroundClock, POLL_MS);
}

export const driver: Driver = {
  writesPerSecond: DEFAULT_WRITES_PER_SECOND,
  concurrency: 32,
  kindOf: ({ message }) =>
    /ACCESS.REFUSED|NOT.ALLOWED|ConnectionOpenOk/.test(message) ? 'login' : undefined,
  async connect(target) {
    const { user, password = '' } = target.login;
    const address = {
      protocol: target.tls ? 'amqps' : 'amqp',
      hostname: target.host,
      port: target.port,
    };
    const options = {
      ...tlsOptionsOf(target),
      noDelay: true,
      credentials: credentials.plain(user, password),
    };
    const connection = (await connect(address, options)).on('error', () => {});
    onClose(target, () => connection.close());
    const channel = (await connection.createConfirmChannel()).on('error', () => {});
    // A message for a missing queue is returned, and then confirmed all the same.
    let isQueueMissing = false;
    channel.on('return', () => (isQueueMissing = true));
    return {
      role: async () => 'peer',
      async prepare() {
        const settings = { 'x-queue-type': 'quorum', 'x-delivery-limit': DELIVERY_LIMIT };
        await channel.assertQueue(DATA_NAME, { durable: true, arguments: settings });
      },
      async write(id) {
        await new Promise<void>((resolve, reject) => {
          const confirm = (error: Error | null) => (error ? reject(error) : resolve());
          channel.sendToQueue(
            DATA_NAME,
            Buffer.from(String(id)),
            { persistent: true, mandatory: true },
            confirm,
          );
        });
        if (isQueueMissing) throw new Failure(undefined, `queue ${DATA_NAME} does not exist`);
      },
      async read(add) {
        const read = lastRead.then(() => browse(connection, add));
        const closed = new Promise((resolve) => onClose(target, () => resolve(undefined)));
        lastRead = Promise.race([read.catch(() => {}), closed]);
        await read;
      },
    };
  },
};
