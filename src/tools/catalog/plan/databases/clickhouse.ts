// ClickHouse.
import type { Database } from '../database.ts';

export const CLICKHOUSE: Database = {
  name: 'ClickHouse',
  image: /(^|-)clickhouse(-|$)/,
  // Keeper has an image and a data directory of its own.
  official: /^(clickhouse|yandex)\/(?!.*keeper)/,
  files: {
    names: ['status', 'uuid'],
    alwaysWrites: true,
    directories: { official: '/var/lib/clickhouse', Bitnami: '/bitnami/clickhouse/data' },
    sources: {
      official: ['ClickHouse/ClickHouse', 'docker/server/Dockerfile.ubuntu'],
      Bitnami: [
        'bitnami/containers',
        'bitnami/clickhouse/25.3/debian-12/rootfs/opt/bitnami/scripts/clickhouse-env.sh',
      ],
    },
    volume: '/var/lib/clickhouse',
  },
  members: {
    advice: 'Move the data of a shard away first, and drop each replica with SYSTEM DROP REPLICA.',
  },
  crashRecovery: /Status file .* already exists - unclean restart/,
  space: {
    filledBy:
      'its own log tables, such as system.trace_log and system.query_log. Once the server runs, truncate them, and give them a TTL',
    neverDelete: 'files in store, data or metadata',
  },
  protocol: {
    name: 'clickhouse',
    ports: [8123],
    hasCommonPort: true,
    portName: /^http$/,
    command: /(^|[\s/])clickhouse[- ]server(\s|$)/,
    notIn: /keeper/,
    users: ['default'],
    syncSettings: 'fsync_after_insert and fsync_part_directory to 1 for MergeTree tables',
    hasLocalTables: true,
    http: {
      prepare: [
        {
          request: 'POST /',
          body: 'CREATE TABLE IF NOT EXISTS ordinal_check (id UInt64) ENGINE = MergeTree ORDER BY id',
        },
      ],
      write: { request: 'POST /', body: 'INSERT INTO ordinal_check VALUES ($ID)' },
      read: { request: 'POST /', body: 'SELECT id FROM ordinal_check FORMAT TabSeparated' },
      ids: '^\\d+$',
      denied: '^Code: (192|193|194|516)\\b',
      isStandalone: true,
    },
  },
  otherKinds: /^ClickHouse(Keeper)?Installation\./,
  forgetsPassword: true,
  peers: {
    stored: false,
    ties: [{ sign: /remote_servers/, clause: 'they hold shards of ClickHouse' }],
  },
  otherRole: /\bclickhouse[- ]keeper(\s|$)/,
  dumpedBy: /clickhouse-backup/,
};
