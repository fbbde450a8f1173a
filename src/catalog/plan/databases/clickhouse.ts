// ClickHouse.
import type { Database } from '../database.ts';

export const CLICKHOUSE: Database = {
  name: 'ClickHouse',
  image: /(^|-)clickhouse(-|$)/,
  official: /^(clickhouse|yandex)\//,
  files: { directories: { Bitnami: '/bitnami/clickhouse/data' } },
  members: {
    advice: 'Move the data of a shard away first, and drop each replica with SYSTEM DROP REPLICA.',
  },
  crashRecovery: /Status file .* already exists - unclean restart/,
  otherKinds: /^ClickHouse(Keeper)?Installation\./,
  forgetsPassword: true,
};
