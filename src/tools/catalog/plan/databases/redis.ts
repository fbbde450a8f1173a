// Redis.
import type { Database } from '../database.ts';
import { BACKUP_ADVICE } from '../upgrade-advice.ts';

/** The members of a cluster store each other's IP addresses in `nodes.conf`. */
const CLUSTER = {
  title: 'a Redis cluster',
  when: /cluster[-_]enabled\W+yes|REDIS_NODES=/i,
  byPodIp: {},
};

export const FORK_PEERS = { stored: CLUSTER, opensUnnamed: [] };

export const REDIS = {
  name: 'Redis',
  image: /^redis(-|$)/,
  versions: {
    digits: 1,
    opens: 'any',
    opensAfterCrash: true,
    formats: ['3.2', '7.0', '7.2', '7.4', '8.6', '8.8', '8.10', '8.12'],
    mayRefuseLater: 2,
    latest: '8',
    opensFilesOf: { Valkey: '8', KeyDB: '6' },
    advice: BACKUP_ADVICE,
  },
  files: {
    names: ['*.rdb', '*.aof'],
    directories: { official: '/data' },
    sources: {
      official: ['redis/docker-library-redis', '7.2/debian/Dockerfile'],
    },
    option: /dir/,
    query: 'CONFIG GET dir',
    owner: { user: 999 },
    strictLoading: 'aof-load-truncated no',
  },
  members: {
    advice:
      'Make sure that the master stays and that Sentinel keeps its quorum. In a Redis cluster, move the slots away first.',
  },
  shutdown: 'The server saves a snapshot before it stops, and keeps running if that fails.',
  stopRefusals: [
    {
      sign: /Writing initial AOF, can't exit/,
      advice:
        'It does so while it writes its first append-only file, as a replica does after each full synchronization, so this failure depends on timing. Add a preStop hook that repeats the signal. If the server is process 1, that is `while kill 1; do sleep 1; done`.',
    },
    {
      sign: /Error trying to save the DB, can't exit/,
      advice:
        'It does so if it cannot save its snapshot. Its log has the reason just before that line. Usually, its directory is not writable or has no room.',
    },
  ],
  space: {
    filledBy:
      'an append-only file whose rewrite fails for lack of space, and the temp-*.rdb and temp-*.aof files of interrupted saves. Once there is space for a second copy of the data, run BGREWRITEAOF',
    neverDelete: 'dump.rdb, appendonly.aof or the files in appendonlydir',
  },
  protocol: {
    name: 'redis',
    ports: [6379],
    // The server may have no file by which a look at its volume would find it.
    isKnownByPort: true,
    portName: /^(tcp-)?(redis|valkey|keydb|dragonfly)(-tls)?$/,
    command: /(^|[\s/])(redis|valkey|keydb)-server([\s;&|)]|$)/,
    portSetting: /^((REDIS|VALKEY|KEYDB)_(TLS_)?PORT(_NUMBER)?|(tls-)?port)$/,
    users: [''],
    syncSettings: 'appendonly yes and appendfsync always',
  },
  logSigns: [
    { sign: /can't handle RDB format/i, cause: 'version' },
    {
      sign: /Unexpected end of file reading the append only|Wrong (RDB checksum|signature trying to load DB)|Unexpected EOF reading RDB|RDB CRC error/,
      cause: 'damage',
    },
    { sign: /(Can't open|Failed opening).*(append-only|RDB).*Permission denied/, cause: 'owner' },
    {
      sign: /CLUSTERDOWN/,
      cause: 'membership',
      after: ['stop-all', 'restore', 'reinstall'],
      advice:
        'The members of a Redis cluster remember each other by IP address, and all addresses have changed. On each member, run CLUSTER MEET with the present address of each other one. For the next time, update nodes.conf or repeat CLUSTER MEET when a member starts.',
    },
  ],
  otherKinds: /^Redis(Cluster|Replication|Failover)?\./,
  forgetsPassword: true,
  mayBeCache: true,
  savesOnStop: true,
  // https://github.com/redis-stack/redis-stack/issues/371
  startsWithoutExec: /^redis-stack(-server)?$/,
  persistence: {
    ways: [
      // `--save` with an empty argument is followed directly by the next option, or by nothing.
      { option: 'save', off: /^(""|''|--|$)/ },
      {
        option: 'appendonly',
        off: /^["']?no\b/,
        variable: /^(REDIS|VALKEY|KEYDB)_AOF_ENABLED$/,
        isOffByDefault: true,
        isContinuous: true,
      },
    ],
    advice:
      'Run `CONFIG SET appendonly yes` first, or a restart loses the data. Then set `appendonly yes` in its arguments or its configuration file.',
  },
  peers: {
    stored: { ...CLUSTER, isCertain: true },
    opensUnnamed: [],
    replicaSetting: /\b(replicaof|slaveof)\b/i,
    ties: [{ sign: /(replica|slave)of no one/i, clause: 'a script can promote a replica' }],
  },
  category: 'cache',
} satisfies Database;

/** What the servers that were derived from Redis have in common with it. */
export const LIKE_REDIS = {
  members: REDIS.members,
  shutdown: REDIS.shutdown,
  stopRefusals: REDIS.stopRefusals,
  protocol: REDIS.protocol,
  logSigns: REDIS.logSigns,
  space: REDIS.space,
  forgetsPassword: true,
  mayBeCache: true,
  savesOnStop: true,
  persistence: REDIS.persistence,
} as const;
