// ZooKeeper.
import type { Database } from '../database.ts';

export const ZOOKEEPER: Database = {
  name: 'ZooKeeper',
  image: /^(cp-|kubernetes-)?zookeeper(-|$)/,
  files: {
    names: ['myid', 'snapshot.*', 'log.*'],
    alwaysWrites: true,
    directories: { official: '/data', Bitnami: '/bitnami/zookeeper/data' },
    sources: {
      official: ['31z4/zookeeper-docker', '3.9.4/Dockerfile'],
      Bitnami: ['bitnami/charts', 'bitnami/zookeeper/templates/scripts-configmap.yaml'],
    },
    volume: '/data',
    otherVolumes: ['/datalog'],
    further: [
      {
        content: 'transaction log',
        setting: /ZOO_DATA_LOG_DIR|dataLogDir/,
        names: ['log.*'],
        generated: { directory: '/datalog', file: '/conf/zoo.cfg' },
      },
    ],
  },
  members: {
    quorum: true,
    advice:
      'Remove one server at a time, and let the others restart with the shorter list before the next.',
  },
  space: {
    filledBy:
      'old snapshots and transaction logs. Remove them with zkCleanup.sh, and set autopurge.purgeInterval',
    neverDelete: 'myid, the newest snapshots or the transaction logs that belong to them',
  },
  protocol: {
    name: 'zookeeper',
    ports: [2181, 2281],
    portName: /^(tcp-)?(client|zookeeper)(-tls)?$/,
    command: /zkServer\.sh|QuorumPeerMain|zookeeper-server-start/,
    users: [''],
    forwardsWrites: true,
    syncSettings: 'forceSync=yes',
  },
  logSigns: [
    // A member with a quorum also reports each peer that is down, so that line is no sign.
    {
      sign: /Notification time out: \d|ZooKeeperServer not running/,
      cause: 'quorum',
      endedBy: /LEADER ELECTION TOOK|Peer state changed: (following|leading)/,
    },
  ],
  otherKinds: /^ZookeeperCluster\./i,
  forgetsPassword: true,
  peers: { stored: { when: /reconfig_?enabled\W+(true|yes)|dynamicConfigFile/i } },
  category: 'log',
};
