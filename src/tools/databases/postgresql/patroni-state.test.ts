import { expect, test } from 'vitest';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { patroniRecordsAmong } from '../../catalog/plan/patroni-records.ts';
import { patroniStateElsewhere } from './patroni-state.ts';

const LABELS = { application: 'patroni', 'cluster-name': 'shop' };

const setWith = (variables: Record<string, string>): AnySet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { namespace: 'prod', name: 'db' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'db' } },
    template: {
      metadata: { labels: { app: 'db', ...LABELS } },
      spec: {
        containers: [
          {
            name: 'main',
            command: ['patroni'],
            env: Object.entries(variables).map(([name, value]) => ({ name, value })),
          },
        ],
      },
    },
  },
});

test.for([
  ['ConfigMap', ['shop-leader', 'shop-config', 'shop-sync']],
  ['Endpoints', ['shop', 'shop-leader', 'shop-config', 'shop-sync']],
] as const)('finds the records in a %s, which lack the labels of the selector', ([kind, names]) => {
  const record = (name: string, labels = LABELS) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name, labels, annotations: { initialize: '1' } },
  });
  const candidates = [
    record('other-config', { ...LABELS, 'cluster-name': 'other' }),
    ...['shop', 'shop-leader', 'shop-config', 'shop-sync', 'shop-repl'].map((one) => record(one)),
  ];
  const found = patroniRecordsAmong(setWith({}), candidates);
  expect(found.map(({ metadata }) => metadata.name)).toEqual(names);
});

test.for<[Record<string, string>, string | false | undefined]>([
  [{ PATRONI_ETCD3_HOSTS: "'etcd-0.etcd.prod.svc:2379'" }, 'etcd-0.etcd.prod.svc'],
  [{ PATRONI_CONSUL_URL: 'http://consul:8500' }, 'consul'],
  [{ PATRONI_CONFIGURATION: 'scope: shop\nzookeeper:\n  hosts:\n    - zk.prod:2181' }, 'zk.prod'],
  [{ PATRONI_KUBERNETES_USE_ENDPOINTS: 'true' }, undefined],
  [{ PATRONI_ETCD_HOST: 'etcd.corp.example:2379' }, false],
  [{ PATRONI_RAFT_DATA_DIR: '/data/raft' }, false],
])('with %j, the state stays behind in %s', ([variables, host]) => {
  const state = patroniStateElsewhere(setWith(variables), []);
  expect(state ? state.host : false).toBe(host);
});
