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
  protocol: {
    name: 'zookeeper',
    ports: [2181, 2281],
    portName: /^(tcp-)?(client|zookeeper)(-tls)?$/,
    command: /zkServer\.sh|QuorumPeerMain|zookeeper-server-start/,
    users: [''],
    forwardsWrites: true,
    syncSettings: 'forceSync=yes',
  },
  logSigns: [{ sign: /Cannot open channel to \d+ at election address/, cause: 'quorum' }],
  otherKinds: /^ZookeeperCluster\./i,
  forgetsPassword: true,
};
