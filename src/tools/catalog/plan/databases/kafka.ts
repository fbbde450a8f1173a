// Kafka, with Confluent's builds of it.
import type { Database } from '../database.ts';
import type { FieldRule, Operator } from '../operator.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';

const IGNORES_ALL = {
  severity: 'warning',
  effect: 'then ignores all changes to this storage',
} as const;

/** A storage section is one volume, or has a list of them. */
const inVolumes = (sections: readonly string[], field: string) =>
  sections.flatMap((section) => [`${section}.${field}`, `${section}.volumes[].${field}`]);

const storageOf = (...sections: string[]) => ({
  changes: [
    { fields: inVolumes(sections, 'size'), when: 'shrinks', ...IGNORES_ALL },
    {
      fields: [...inVolumes(sections, 'class'), ...inVolumes(sections, 'type')],
      when: 'changes',
      ...IGNORES_ALL,
    },
    {
      fields: sections.map((section) => `${section}.volumes[]`),
      when: 'is-removed',
      severity: 'warning',
      effect: 'takes the volume from the brokers, with the partitions that are on it',
      advice: 'Move the partitions to other volumes first.',
    },
  ] satisfies FieldRule[],
  deletesClaims: { if: { fields: inVolumes(sections, 'deleteClaim'), value: /^true$/ } },
});

const FEWER_NODES = {
  when: 'falls',
  severity: 'warning',
  effect: 'does not remove a broker that still has partitions, and cannot scale controllers',
  advice: 'Move the partitions away first, and keep the number of controllers.',
} as const;

const OF_CLUSTER = storageOf('spec.kafka.storage', 'spec.zookeeper.storage');
const OF_POOL = storageOf('spec.storage');

/** Strimzi rolls the brokers to a later version by itself. */
const STRIMZI: Operator = {
  name: 'Strimzi',
  kind: 'Kafka.kafka.strimzi.io',
  version: ['spec.kafka.version'],
  onDowngrade: {
    severity: 'warning',
    effect: 'refuses that if the metadata version of the cluster has already been raised',
  },
  ...OF_CLUSTER,
  changes: [
    ...OF_CLUSTER.changes,
    { fields: ['spec.kafka.replicas'], ...FEWER_NODES },
    {
      fields: ['spec.zookeeper'],
      when: 'is-removed',
      severity: 'warning',
      effect: 'cannot run the cluster without ZooKeeper until its migration to KRaft has finished',
      advice: 'Migrate with the annotation strimzi.io/kraft first, on Strimzi 0.45 or earlier.',
    },
  ],
  endings: ['-kafka-bootstrap', '-kafka-brokers'],
};

const STRIMZI_POOL: Operator = {
  name: 'Strimzi',
  kind: 'KafkaNodePool.kafka.strimzi.io',
  ...OF_POOL,
  changes: [...OF_POOL.changes, { fields: ['spec.replicas'], ...FEWER_NODES }],
  endings: [],
};

export const KAFKA = {
  name: 'Kafka',
  image: /^((cp-)?kafka(-native)?|cp-server)$/,
  official: /^apache\//,
  versions: {
    // Some tags start with the version of Strimzi or of Scala. Confluent counts differently.
    patterns: [
      /-kafka-(\d+\.\d+)/,
      /:2\.1[123]-(\d+\.\d+)/,
      /^kafka(?:-native)?:v?(\d+(?:\.\d+)?)(?![\da-f])/,
    ],
    digits: 1,
    opens: 'next',
    mayRefuseLater: 2,
    advice: `Kafka 4 needs KRaft instead of ZooKeeper. ${STEPWISE_ADVICE}`,
  },
  files: {
    names: ['meta.properties', '*-checkpoint'],
    alwaysWrites: true,
    directories: { Bitnami: '/bitnami/kafka/data' },
    sources: {
      Bitnami: ['bitnami/charts', 'bitnami/kafka/templates/_init_containers.tpl'],
    },
  },
  members: {
    quorum: /process[._]roles\W[^\n]*controller/i,
    isSharded: true,
    advice:
      'Reassign the partitions of these brokers first, and keep a majority of the controllers.',
  },
  shutdown:
    'A broker hands its partitions over before it stops, and waits for a controller to confirm that.',
  crashRecovery:
    /(Recovering [1-9]\d* logs from|Attempting recovery for all logs in) .* no clean shutdown file/,
  space: {
    filledBy:
      'topics whose retention allows more than the volume holds. Once the broker runs, lower retention.ms or retention.bytes',
    neverDelete: 'log segments, meta.properties or the __cluster_metadata directory',
  },
  protocol: {
    name: 'kafka',
    ports: [9092, 9093],
    portName: /^(tcp-)?(kafka|clients?|broker|plain(text)?)$/,
    command: /kafka-server-start|kafka\.Kafka(\s|$)/,
    users: ['user', 'admin'],
    forwardsWrites: true,
    syncSettings: 'log.flush.interval.messages=1',
  },
  operators: [STRIMZI, STRIMZI_POOL],
  otherKinds: /^Kafka(Cluster)?\./,
  forgetsPassword: true,
  // A static quorum is in the settings. A dynamic one is in the metadata log.
  peers: { stored: { when: /controller[._]quorum[._]bootstrap[._]servers/i } },
  category: 'log',
} satisfies Database;
