// Kafka: one record for each ID, in one partition that all brokers replicate, with `acks=all`.
import kafkajs, { type Broker, type Cluster, type SASLOptions } from 'kafkajs';
import { authorityOf, DATA_NAME, onClose, tlsOptionsOf, USUAL_RATE } from '../driver.ts';
import type { Driver, Target } from '../driver.ts';

const MECHANISMS = ['plain', 'scram-sha-512', 'scram-sha-256'] as const;
const PAGE_BYTES = 4 * 2 ** 20;
const REQUEST_MS_MAX = 10_000;
const ALL_REPLICAS = -1;
const topic = DATA_NAME;

/** KafkaJS declares no types for these two. */
interface Controller {
  createTopics(request: object): Promise<unknown>;
}

interface Fetched {
  readonly responses: readonly {
    readonly partitions: readonly {
      readonly highWatermark: string;
      readonly messages: readonly { readonly offset: string; readonly value: Buffer | null }[];
    }[];
  }[];
}

/**
 * KafkaJS reads only through consumer groups, which take seconds to form and need a topic of their
 * own. Its connection pool has typed single requests, but only a private method creates one.
 */
async function connectWith(target: Target, sasl: SASLOptions | undefined): Promise<Cluster> {
  const kafka = new kafkajs.Kafka({
    brokers: [authorityOf(target)],
    ssl: tlsOptionsOf(target) ?? false,
    ...(sasl && { sasl }),
    retry: { retries: 0 },
    requestTimeout: REQUEST_MS_MAX,
    logLevel: kafkajs.logLevel.NOTHING,
  });
  const method = Object.getOwnPropertySymbols(kafka).find((one) =>
    one.description?.endsWith(':createCluster'),
  );
  const create = Reflect.get(kafka, method ?? '') as (options: object) => Cluster;
  const cluster = create({ allowAutoTopicCreation: false, metadataMaxAge: Infinity });
  try {
    await cluster.connect();
    await cluster.refreshMetadata();
  } finally {
    onClose(target, () => cluster.disconnect());
  }
  return cluster;
}

/** A listener that requires SASL hangs up on other clients, and says why only in a handshake. */
async function connectWithoutPassword(target: Target): Promise<Cluster> {
  try {
    return await connectWith(target, undefined);
  } catch (error) {
    if (!/Closed connection/.test((error as Error).message)) throw error;
    return await connectWith(target, { mechanism: 'plain', username: DATA_NAME, password: '-' });
  }
}

async function connect(target: Target): Promise<Cluster> {
  const { user: username, password } = target.login;
  if (password === undefined) return await connectWithoutPassword(target);
  let denial: unknown;
  for (const mechanism of MECHANISMS) {
    try {
      return await connectWith(target, { mechanism, username, password });
    } catch (error) {
      if (driver.kindOf?.(error as Error) !== 'login') throw error;
      denial ??= error;
    }
  }
  throw denial;
}

async function readPartition(cluster: Cluster, leader: number, add: (id: number) => void) {
  const broker = await cluster.findBroker({ nodeId: String(leader) });
  const [start] = await cluster.fetchTopicsOffset([
    { topic, partitions: [{ partition: 0 }], fromBeginning: true },
  ]);
  for (let next = Number(start?.partitions[0]?.offset), end = Infinity; next < end;) {
    const partitions = [{ partition: 0, fetchOffset: String(next), maxBytes: PAGE_BYTES }];
    const fetched = (await broker.fetch({
      maxWaitTime: 0,
      topics: [{ topic, partitions }],
    })) as Fetched;
    const { highWatermark, messages = [] } = fetched.responses[0]?.partitions[0] ?? {};
    for (const { value } of messages) add(Number(String(value)));
    end = Math.min(end, Number(highWatermark));
    next = Number(messages.at(-1)?.offset ?? end) + 1;
  }
}

export const driver: Driver = {
  writesPerSecond: USUAL_RATE,
  concurrency: 8,
  kindOf({ message }) {
    if (/SASL|SCRAM|authenticat|not authorized|authorization/i.test(message)) return 'login';
    return /Messages are rejected/.test(message) ? 'refused' : undefined;
  },
  async connect(target) {
    const cluster = await connect(target);
    const { brokers, topicMetadata } = await cluster.metadata();
    const hasTopic = topicMetadata.some((one) => one.topic === topic);
    const findPartition = async () => {
      await cluster.addTargetTopic(topic);
      const [partition] = cluster.findTopicPartitionMetadata(topic);
      if (!partition || partition.leader < 0) throw new Error('the partition has no leader');
      return partition;
    };
    return {
      role: async () => 'peer',
      async prepare() {
        if (hasTopic) return;
        const topics = [{ topic, numPartitions: 1, replicationFactor: brokers.length }];
        await ((await cluster.findControllerBroker()) as Broker & Controller).createTopics({
          topics,
          timeout: REQUEST_MS_MAX,
        });
      },
      async write(id) {
        const broker = await cluster.findBroker({ nodeId: String((await findPartition()).leader) });
        const topicData = [
          { topic, partitions: [{ partition: 0, messages: [{ value: String(id) }] }] },
        ];
        await broker.produce({ topicData, acks: ALL_REPLICAS, timeout: REQUEST_MS_MAX });
      },
      async read(add) {
        if (!hasTopic) return;
        const { leader, replicas, isr } = await findPartition();
        // Only the leader serves records, so a follower is judged by what the leader knows of it.
        const own = brokers.find(
          ({ host }) => host === target.host || host.startsWith(`${target.member}.`),
        );
        if (own && replicas.includes(own.nodeId) && !isr.includes(own.nodeId))
          throw new Error(`broker ${own.nodeId} is not an in-sync replica`);
        await readPartition(cluster, leader, add);
      },
    };
  },
};
