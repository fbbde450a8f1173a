// The single-node version of VictoriaMetrics.
import type { Database } from '../database.ts';

export const VICTORIAMETRICS: Database = {
  name: 'VictoriaMetrics',
  repository: /\/victoria-?metrics(-single)?$/,
  protocol: {
    name: 'victoriametrics',
    ports: [8428],
    hasCommonPort: true,
    portName: /^http$/,
    command: /(^|exec )(\S*\/)?victoria-metrics(-prod)?(\s|$)/m,
    users: [],
    neverSyncs:
      'VictoriaMetrics keeps the samples of the last seconds in memory by design. Accept that with --max-loss 15s.',
    http: {
      // Each ID gets its own series, so that deduplication removes no sample.
      write: { request: 'POST /api/v1/import/prometheus', body: 'ordinal_check{id="$ID"} 1\n' },
      refresh: { request: 'GET /internal/force_flush' },
      read: { request: 'GET /api/v1/export?match[]=ordinal_check' },
      ids: '"id":"(\\d+)"',
      isStandalone: true,
    },
  },
  peers: { stored: false },
};
