// Kafka: one record for each ID, in one partition that all brokers replicate, with `acks=all`.
import {
  API,
  API_ERROR,
  ConnectionError,
  KafkaTSApiError,
  saslPlain,
  saslScramSha256,
  saslScramSha512,
  type SASLProvider,
} from 'kafka-ts';
// `Broker` is used directly, because the library's `Cluster` hides why a connection failed, and its
// consumers need a consumer group.
import { Broker } from 'kafka-ts/dist/broker.js';
import { systemClock } from '../../../../core/base/clock.ts';
import type { Address } from '../../plan/workloads/agent-messages.ts';
import {
  DATA_NAME,
  DEFAULT_WRITES_PER_SECOND,
  hostAndPortOf,
  onClose,
  tlsOptionsOf,
  type ConnectionTarget,
  type Driver,
} from '../driver.ts';

const MECHANISMS = [saslPlain, saslScramSha512, saslScramSha256];
const PAGE_BYTES = 4 * 2 ** 20;
const REQUEST_MS_MAX = 10_000;
const ALL_REPLICAS = -1;
const EARLIEST = -2n;
const DENIED: readonly number[] = [
  API_ERROR.SASL_AUTHENTICATION_FAILED,
  API_ERROR.UNSUPPORTED_SASL_MECHANISM,
  API_ERROR.ILLEGAL_SASL_STATE,
  API_ERROR.TOPIC_AUTHORIZATION_FAILED,
  API_ERROR.CLUSTER_AUTHORIZATION_FAILED,
];
const name = DATA_NAME;

async function open(target: ConnectionTarget, { host, port }: Address, sasl: SASLProvider | null) {
  const broker = new Broker({
    clientId: DATA_NAME,
    options: { host, port },
    sasl,
    ssl: tlsOptionsOf(target) ?? null,
    requestTimeout: REQUEST_MS_MAX,
    connectTimeout: REQUEST_MS_MAX,
  });
  target.signal.throwIfAborted();
  onClose(target, () => broker.disconnect());
  return await broker.connect();
}

async function connectWith(target: ConnectionTarget, sasl: SASLProvider | null) {
  const seed = await open(target, target, sasl);
  // Asking for the topic by name is an error if it is missing.
  const cluster = await seed.sendRequest(API.METADATA, { topics: null });
  const others = new Map<string, Promise<Broker>>();
  const brokerOf = (id: number) => {
    const address = cluster.brokers.find(({ nodeId }) => nodeId === id);
    if (!address) throw new Error(`broker ${id} is not available`);
    const broker = others.get(hostAndPortOf(address)) ?? open(target, address, sasl);
    others.set(hostAndPortOf(address), broker);
    return broker;
  };
  return { seed, cluster, brokerOf };
}

type Connection = Awaited<ReturnType<typeof connectWith>>;

/**
 * Connects without SASL. A listener that requires SASL just closes such a connection, so a dummy
 * SASL handshake is then tried to learn the reason.
 */
async function connectWithoutPassword(target: ConnectionTarget): Promise<Connection> {
  try {
    return await connectWith(target, null);
  } catch (error) {
    if (!(error instanceof ConnectionError)) throw error;
    return await connectWith(target, saslPlain({ username: DATA_NAME, password: '-' })).catch(
      (denial: Error) => {
        // This answer means that the listener has no SASL.
        const isPlain =
          denial instanceof KafkaTSApiError && denial.errorCode === API_ERROR.ILLEGAL_SASL_STATE;
        throw isPlain ? error : denial;
      },
    );
  }
}

async function connect(target: ConnectionTarget): Promise<Connection> {
  const { user: username, password } = target.login;
  if (password === undefined) return await connectWithoutPassword(target);
  let denial: unknown;
  for (const mechanism of MECHANISMS) {
    try {
      return await connectWith(target, mechanism({ username, password }));
    } catch (error) {
      if (driver.kindOf?.(error as Error) !== 'login') throw error;
      denial ??= error;
    }
  }
  throw denial;
}

async function findPartition({ seed, brokerOf }: Connection) {
  const request = { topics: [{ id: null, name }], allowTopicAutoCreation: false };
  const [topic] = (await seed.sendRequest(API.METADATA, request)).topics;
  const [partition] = topic?.partitions ?? [];
  if (!topic || !partition || partition.leaderId < 0)
    throw new Error('the partition has no leader');
  return { ...partition, topicId: topic.topicId, leader: await brokerOf(partition.leaderId) };
}

type Partition = Awaited<ReturnType<typeof findPartition>>;

async function produce({ leader, topicId }: Partition, id: number): Promise<void> {
  const now = BigInt(Math.round(systemClock.now()));
  const record = { attributes: 0, timestampDelta: 0n, offsetDelta: 0, key: null, headers: [] };
  const batch = {
    index: 0,
    baseOffset: 0n,
    partitionLeaderEpoch: -1,
    attributes: 0,
    lastOffsetDelta: 0,
    baseTimestamp: now,
    maxTimestamp: now,
    producerId: -1n,
    producerEpoch: -1,
    baseSequence: -1,
    records: [{ ...record, value: String(id) }],
  };
  await leader.sendRequest(API.PRODUCE, {
    transactionalId: null,
    acks: ALL_REPLICAS,
    timeoutMs: REQUEST_MS_MAX,
    topicData: [{ name, topicId, partitionData: [batch] }],
  });
}

async function fetchPage({ leader, topicId }: Partition, fetchOffset: bigint) {
  const unknown = { currentLeaderEpoch: -1, lastFetchedEpoch: -1, logStartOffset: -1n };
  const partitions = [{ ...unknown, partition: 0, fetchOffset, partitionMaxBytes: PAGE_BYTES }];
  const { responses } = await leader.sendRequest(API.FETCH, {
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: PAGE_BYTES,
    isolationLevel: 0,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [{ topicId, topicName: name, partitions }],
    forgottenTopicsData: [],
    rackId: '',
  });
  const page = responses[0]?.partitions[0];
  if (!page) throw new Error('the leader did not return the partition');
  return page;
}

async function readPartition(partition: Partition, add: (id: number) => void) {
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp: EARLIEST }];
  const { topics } = await partition.leader.sendRequest(API.LIST_OFFSETS, {
    replicaId: -1,
    isolationLevel: 0,
    topics: [{ name, partitions }],
  });
  for (let next = topics[0]?.partitions[0]?.offset ?? 0n, end; end === undefined || next < end;) {
    const { highWatermark, records: batches } = await fetchPage(partition, next);
    for (const { value } of batches.flatMap(({ records }) => records)) add(Number(value));
    const last = batches.at(-1);
    end ??= highWatermark;
    next = last ? last.baseOffset + BigInt(last.lastOffsetDelta + 1) : end;
  }
}

export const driver: Driver = {
  writesPerSecond: DEFAULT_WRITES_PER_SECOND,
  concurrency: 8,
  kindOf(error) {
    if (!(error instanceof KafkaTSApiError)) return undefined;
    if (DENIED.includes(error.errorCode)) return 'login';
    return error.errorCode === API_ERROR.NOT_ENOUGH_REPLICAS ? 'refused' : undefined;
  },
  async connect(target) {
    const connection = await connect(target);
    const { brokers, topics, controllerId } = connection.cluster;
    const hasTopic = topics.some((topic) => topic.name === name);
    let partition: Promise<Partition> | undefined;
    return {
      role: async () => 'peer',
      async prepare() {
        if (hasTopic) return;
        const controller = await connection.brokerOf(controllerId);
        // The broker must not compress the records, because not every version of Node.js can
        // decompress every format.
        const configs = [{ name: 'compression.type', value: 'producer' }];
        await controller.sendRequest(API.CREATE_TOPICS, {
          topics: [{ name, numPartitions: 1, replicationFactor: brokers.length, configs }],
          timeoutMs: REQUEST_MS_MAX,
        });
      },
      async write(id) {
        await produce(await (partition ??= findPartition(connection)), id);
      },
      async read(add) {
        if (!hasTopic) return;
        const found = await findPartition(connection);
        // Only the leader serves records, so a follower counts as having them if it is an in-sync
        // replica.
        const own = brokers.find(
          ({ host }) => host === target.host || host.startsWith(`${target.member}.`),
        );
        if (own && found.replicaNodes.includes(own.nodeId) && !found.isrNodes.includes(own.nodeId))
          throw new Error(`broker ${own.nodeId} is not an in-sync replica`);
        await readPartition(found, add);
      },
    };
  },
};
