// ClickHouse Keeper, which runs by itself or in the server.
import type { ClusteringProgram } from '../clustering-program.ts';
import { CLICKHOUSE } from '../databases/clickhouse.ts';

export const KEEPER: ClusteringProgram = {
  name: 'ClickHouse Keeper',
  database: CLICKHOUSE,
  setting: { sign: /raft_configuration/, readBy: /clickhouse|keeper/ },
  peers: { stored: {} },
  clause: 'they run ClickHouse Keeper',
};
