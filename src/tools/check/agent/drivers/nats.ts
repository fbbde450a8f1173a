// NATS: one message for each ID, in a JetStream stream that is replicated over all members.
import {
  AckPolicy,
  jetstream,
  JetStreamApiCodes,
  jetstreamManager,
  StorageType,
  type Consumer,
  type ConsumerAPI,
} from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import {
  DATA_NAME,
  DEFAULT_WRITES_PER_SECOND,
  Failure,
  hostAndPortOf,
  onClose,
  tlsOptionsOf,
  type Driver,
} from '../driver.ts';

/** JetStream's replica limit. */
const REPLICAS_MAX = 5;
const PAGE_MESSAGES = 5000;
const PLACEMENTS_MAX = 60;
/**
 * The first messages are padded so that the stream outgrows its first 8 MB file, as real streams
 * do. This matters because a server recovers its last file differently from earlier files.
 */
const PADDED = { messages: 600, bytes: 16_000, everyIds: 1_000_000 };

export const driver: Driver = {
  writesPerSecond: DEFAULT_WRITES_PER_SECOND,
  concurrency: 16,
  kindOf: ({ message }) =>
    /authorization|authentication|permissions violation|not enabled for account/i.test(message)
      ? 'login'
      : undefined,
  async connect(target) {
    const { user, password } = target.login;
    const connection = await connect({
      servers: hostAndPortOf(target),
      reconnect: false,
      ignoreClusterUpdates: true,
      timeout: 2000,
      tls: tlsOptionsOf(target) ?? null,
      ...(password !== undefined && (user ? { user, pass: password } : { token: password })),
    });
    onClose(target, () => connection.close());
    const { jetstream: isEnabled, cluster, server_name: name } = connection.info ?? {};
    const client = jetstream(connection);
    const { streams, consumers } = await jetstreamManager(connection, { checkAPI: false });
    const findStream = () =>
      streams.info(DATA_NAME).catch((error: { code?: number }) => {
        if (error.code !== JetStreamApiCodes.StreamNotFound) throw error;
      });
    return {
      async role() {
        if (!cluster) return 'leader';
        const leader = isEnabled ? (await findStream())?.cluster?.leader : undefined;
        return leader === undefined ? 'peer' : leader === name ? 'leader' : 'follower';
      },
      async prepare() {
        if (!isEnabled) throw new Failure('unsupported', 'JetStream is not enabled');
        if (await findStream()) return;
        const replicas = cluster ? Math.min(target.memberCount, REPLICAS_MAX) : 1;
        await streams.add({
          name: DATA_NAME,
          subjects: [DATA_NAME],
          storage: StorageType.File,
          num_replicas: replicas,
        });
      },
      async write(id) {
        const isPadded = id % PADDED.everyIds < PADDED.messages;
        const length = isPadded ? Math.min(PADDED.bytes, connection.info?.max_payload ?? 0) : 0;
        await client.publish(DATA_NAME, String(id).padEnd(length), { retries: 1 });
      },
      async read(add) {
        const stream = await findStream();
        if (!stream || stream.state.messages === 0) return;
        const { leader, replicas = [] } = stream.cluster ?? {};
        const own = replicas.find((replica) => replica.name === name);
        if (own && !own.current) throw new Error(`its replica of the stream is not current`);
        const info = await addConsumer(consumers, own || leader === name ? name : undefined);
        const consumer = client.consumers.getConsumerFromInfo(info);
        if (info.num_pending > 0) await consume(consumer, stream.state.last_seq, add);
        await consumer.delete().catch(() => {});
      },
    };
  },
};

/**
 * A consumer reads the files of the server that it runs on, which is chosen at random. So this
 * creates consumers until one runs on `server`.
 */
async function addConsumer(consumers: ConsumerAPI, server: string | undefined) {
  for (let attempt = 0; attempt < PLACEMENTS_MAX; attempt++) {
    const info = await consumers.add(DATA_NAME, {
      ack_policy: AckPolicy.None,
      num_replicas: 1,
      mem_storage: true,
    });
    if (server === undefined || (info.cluster?.leader ?? server) === server) return info;
    await consumers.delete(DATA_NAME, info.name);
  }
  throw new Error('no consumer was placed on its replica of the stream');
}

async function consume(consumer: Consumer, lastSequence: number, add: (id: number) => void) {
  let count = 0;
  for await (const message of await consumer.consume({ max_messages: PAGE_MESSAGES })) {
    if (message.info.deliverySequence !== ++count) throw new Error('a message was not delivered');
    add(Number(message.string()));
    if (message.seq >= lastSequence || message.info.pending === 0) break;
  }
}
