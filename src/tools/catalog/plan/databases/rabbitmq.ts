// RabbitMQ.
import type { Database } from '../database.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';

export const RABBITMQ: Database = {
  name: 'RabbitMQ',
  image: /^rabbitmq(-|$)/,
  versions: {
    patterns: [/:v?([3-9](?:\.\d+){0,2})(?![\da-f])/],
    digits: 2,
    opens: 'next',
    series: ['3.8', '3.9', '3.10', '3.11', '3.12', '3.13', '4.2'],
    latest: '4.3',
    advice: `Enable all feature flags before each step. ${STEPWISE_ADVICE}`,
  },
  files: {
    names: [
      '*@*.pid',
      'cluster_nodes.config',
      'nodes_running_at_shutdown',
      'recovery.dets',
      '*.wal',
    ],
    alwaysWrites: true,
    directories: { official: '/var/lib/rabbitmq' },
    sources: {
      official: ['docker-library/rabbitmq', 'Dockerfile-ubuntu.template'],
    },
    volume: '/var/lib/rabbitmq',
    subdirectories: { mnesia: 'files' },
    owner: { user: 999, onAlpine: 100 },
  },
  members: {
    quorum: /cluster_formation|peer_discovery/i,
    advice:
      'Remove one node at a time with `rabbitmqctl forget_cluster_node`, so that quorum queues keep their majority.',
  },
  space: {
    filledBy:
      'queues that nobody consumes. Once the broker runs, find them with rabbitmqctl list_queues, and limit their length with a policy',
    neverDelete: 'files in its mnesia directory',
  },
  protocol: {
    name: 'rabbitmq',
    ports: [5672, 5671],
    portName: /^amqps?(-ssl|-tls)?$/,
    command: /(^|[\s/])rabbitmq-server(\s|$)/,
    dataPath: /^\/var\/lib\/rabbitmq/,
    users: ['user', 'admin', 'guest'],
    defaultLogin: { user: 'guest', password: 'guest' },
    forwardsWrites: true,
  },
  logSigns: [
    { sign: /disabled_required_feature_flag/, cause: 'version' },
    { sign: /Cookie file .* must be accessible by owner only/, cause: 'mode' },
  ],
  otherKinds: /^RabbitmqCluster\./,
  peers: {
    stored: { isCertain: true },
    holdsOwnName: true,
    node: {
      setting: /\b(?:RABBITMQ_NODE_?NAME|NODENAME)=["']?([^\s"']+)/g,
      defaultName: 'rabbit',
      isLong: /USE_LONGNAME=["']?true/,
    },
  },
  category: 'log',
  clients: /rabbitmq(ctl|admin)/,
};
