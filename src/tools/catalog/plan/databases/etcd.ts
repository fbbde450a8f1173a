// etcd.
import type { Database } from '../database.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';

export const ETCD: Database = {
  name: 'etcd',
  image: /^etcd(-|$)/,
  official: /^(coreos|etcd-development)\//,
  versions: { digits: 2, opens: 'next', advice: STEPWISE_ADVICE },
  files: {
    names: ['*.wal', '*.snap', 'db'],
    alwaysWrites: true,
    directories: { Bitnami: '/bitnami/etcd/data' },
    sources: {
      Bitnami: ['bitnami/charts', 'bitnami/etcd/templates/statefulset.yaml'],
    },
    further: [{ content: 'write-ahead log', setting: /ETCD_WAL_DIR|wal-dir/ }],
  },
  members: {
    quorum: true,
    advice: 'Remove one member at a time with `etcdctl member remove`, before its pod is deleted.',
  },
  space: {
    filledBy:
      'the history of its keys. Once the server runs, run etcdctl compact and etcdctl defrag, and set --auto-compaction-retention',
    neverDelete: 'files in member/wal or member/snap',
  },
  protocol: {
    name: 'etcd',
    ports: [2379],
    portName: /^(etcd(-client)?|client)$/,
    command: /(^|exec )(\S*\/)?etcd(\s|$)/m,
    users: ['root'],
    forwardsWrites: true,
  },
  logSigns: [
    { sign: /cluster cannot be downgraded|invalid downgrade/, cause: 'version' },
    { sign: /cannot access data directory.*permission denied/, cause: 'owner' },
    {
      sign: /already been bootstrapped|raft log corrupted, truncated, or lost|tocommit.* is out of range/i,
      cause: 'membership',
      after: ['empty-disk', 'old-disk'],
      advice:
        'The cluster still knows the member with its old data. While the others have a quorum, run etcdctl member remove and etcdctl member add for it on one of them, and start it with an empty data directory and --initial-cluster-state=existing. For the next time, let the entry point remove the member from the cluster and add it again when the volume is empty or stale.',
    },
    {
      sign: /(permanently|has been) removed from the cluster|member.* removed/i,
      cause: 'membership',
      advice:
        'The member has left the cluster, and starts again on its old PVC. While the others have a quorum, run etcdctl member add for it on one of them, and start it with an empty data directory and --initial-cluster-state=existing. For the next time, let it leave only on a scale-down, and then let it discard its data or set persistentVolumeClaimRetentionPolicy.whenScaled: Delete.',
    },
    {
      sign: /(etcdserver:|health error;) no leader|RAFT NO LEADER|publish error: etcdserver: request timed out|failed to publish local member/,
      cause: 'quorum',
      endedBy: /elected leader|ready to serve client requests/,
    },
    {
      sign: /\bNOSPACE\b|mvcc: database space exceeded/,
      cause: 'quota',
      endedBy: /alarm disarmed/,
      advice:
        'etcd has reached its space quota, and accepts no writes until its alarm NOSPACE is disarmed. A larger volume does not help. If a liveness probe kills it, remove that probe for the repair. Run etcdctl compact with the revision that etcdctl endpoint status -w json shows, which discards the history of the keys. Then run etcdctl defrag on one member after the other, and etcdctl alarm disarm. If the keys themselves fill the quota, delete some before you compact, or raise --quota-backend-bytes. For the next time, set --auto-compaction-retention.',
    },
    {
      sign: /crc mismatch|wal: max entry size|read wal error|failed to read WAL|snapshot file doesn't exist/,
      cause: 'damage',
    },
  ],
  otherKinds: /^Etcd(Cluster)?\./,
  peers: { stored: { isCertain: true }, holdsOwnName: true },
  clients: /etcdctl/,
  dumpedBy: /etcdctl\b.{0,300}snapshot\W+save/,
};
