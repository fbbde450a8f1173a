// NATS: one message for each ID, in a JetStream stream that is replicated over all members.
import { jetstream, JetStreamApiCodes, jetstreamManager, StorageType } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { authorityOf, DATA_NAME, Failure, onClose, tlsOptionsOf, USUAL_RATE } from '../driver.ts';
import type { Driver } from '../driver.ts';

/** JetStream allows no more. */
const REPLICAS_MAX = 5;
const PAGE_MESSAGES = 5000;

export const driver: Driver = {
  writesPerSecond: USUAL_RATE,
  concurrency: 16,
  kindOf: ({ message }) =>
    /authorization|authentication|permissions violation|not enabled for account/i.test(message)
      ? 'login'
      : undefined,
  async connect(target) {
    const { user, password } = target.login;
    const connection = await connect({
      servers: authorityOf(target),
      reconnect: false,
      ignoreClusterUpdates: true,
      timeout: 2000,
      tls: tlsOptionsOf(target) ?? null,
      ...(password !== undefined && (user ? { user, pass: password } : { token: password })),
    });
    onClose(target, () => connection.close());
    const { jetstream: isEnabled, cluster, server_name: name } = connection.info ?? {};
    const client = jetstream(connection);
    const { streams } = await jetstreamManager(connection, { checkAPI: false });
    const findStream = () =>
      streams.info(DATA_NAME).catch((error: { code?: number }) => {
        if (error.code !== JetStreamApiCodes.StreamNotFound) throw error;
      });
    return {
      role: async () => (cluster ? 'peer' : 'leader'),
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
        await client.publish(DATA_NAME, String(id), { retries: 1 });
      },
      async read(add) {
        const stream = await findStream();
        if (!stream || stream.state.messages === 0) return;
        // The server chooses which replica delivers, so a member is judged by what the leader
        // knows.
        const own = stream.cluster?.replicas?.find((replica) => replica.name === name);
        if (own && !own.current) throw new Error(`its replica of the stream is not current`);
        const consumer = await client.consumers.get(DATA_NAME);
        for await (const message of await consumer.consume({ max_messages: PAGE_MESSAGES })) {
          add(Number(message.string()));
          if (message.seq >= stream.state.last_seq || message.info.pending === 0) break;
        }
        await consumer.delete().catch(() => {});
      },
    };
  },
};
