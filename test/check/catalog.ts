// What `ordinal check` has to find, and what it has to pass. Each bug rebuilds the mechanism of
// public reports in one of the charts in bugs/, where the value `bug` switches it on.
import type { ScenarioName } from '../../src/tools/check/plan/report.ts';

export interface Application {
  /** A chart in bugs/, or a manifest in examples/. */
  readonly source: { readonly chart: string } | { readonly example: string };
  readonly workload: string;
  /** Names from test/real/images.sh. */
  readonly images: readonly string[];
}

const redisChart = (chart: string) => ({ source: { chart }, workload: 'redis', images: ['redis'] });

/** Sound applications. The charts are the corrected versions of the bugs. */
export const APPLICATIONS = {
  redis: redisChart('redis'),
  'redis-pair': redisChart('redis-pair'),
  'redis-cluster': redisChart('redis-cluster'),
  etcd: { source: { chart: 'etcd' }, workload: 'etcd', images: ['etcd'] },
  postgres: { source: { chart: 'postgres' }, workload: 'postgres', images: ['postgresql'] },
  galera: { source: { chart: 'galera' }, workload: 'mysql', images: ['mariadb'] },
  'postgresql-example': {
    source: { example: 'postgresql.yaml' },
    workload: 'postgres',
    images: ['postgresql'],
  },
  'mongodb-example': {
    source: { example: 'mongodb.yaml' },
    workload: 'mongodb',
    images: ['mongodb'],
  },
} as const satisfies Record<string, Application>;

export interface Bug {
  /** The value of `bug` in the chart. */
  readonly name: string;
  readonly application: keyof typeof APPLICATIONS;
  readonly reports: readonly string[];
  readonly scenario: ScenarioName;
  readonly reason: string;
  /** What the failure has to show, so that a failure with another cause does not count. */
  readonly shows: RegExp;
  /** Without this, `check` has to find the bug with no knowledge of the application. */
  readonly needsWorkload?: true;
  /** Upgrades from an earlier version of the same chart. */
  readonly fromPrevious?: true;
  /** Chart values and a limit, for the broken and the corrected version alike. */
  readonly values?: Readonly<Record<string, string>>;
  readonly maxDowntimeSeconds?: number;
  /** Its fault needs only the API, so it is also compared with the real cluster. */
  readonly onRealCluster?: true;
}

const issue = (repository: string, number: number) =>
  `https://github.com/${repository}/issues/${number}`;

export const BUGS: readonly Bug[] = [
  {
    name: 'wrong-directory',
    application: 'redis',
    reports: [issue('SigNoz/charts', 834)],
    scenario: 'restart',
    reason: 'data-outside-pvc',
    shows: /\/var\/lib\/redis\/appendonlydir/,
    needsWorkload: true,
  },
  {
    name: 'image-volume-hides-pvc',
    application: 'redis',
    reports: [issue('SigNoz/charts', 865)],
    scenario: 'restart',
    reason: 'data-outside-pvc',
    shows: /\/srv\/redis\/data\/appendonlydir/,
    needsWorkload: true,
  },
  {
    name: 'fsgroup-permissions',
    application: 'postgres',
    reports: [issue('helm/charts', 14_538), issue('zalando/postgres-operator', 821)],
    scenario: 'restart',
    reason: 'not-ready',
    shows: /invalid permissions/,
    onRealCluster: true,
  },
  {
    name: 'shell-keeps-sigterm',
    application: 'redis',
    reports: [issue('redpanda-data/helm-charts', 433), issue('CloudPirates-io/helm-charts', 1633)],
    scenario: 'restart',
    reason: 'sigterm-ignored',
    shows: /db-0/,
    onRealCluster: true,
  },
  {
    name: 'version-in-claim-template',
    application: 'redis',
    reports: [issue('weaviate/weaviate-helm', 218), issue('helm/charts', 7803)],
    scenario: 'upgrade',
    reason: 'upgrade-rejected',
    shows: /changes spec\.volumeClaimTemplates.* from /,
    fromPrevious: true,
    onRealCluster: true,
  },
  {
    name: 'new-password',
    application: 'postgres',
    reports: [issue('helm/charts', 6859), issue('bitnami/charts', 2805)],
    scenario: 'upgrade',
    reason: 'password-regenerated',
    shows: /Secret db/,
  },
  {
    name: 'budget-allows-nothing',
    application: 'redis',
    reports: [issue('Vexa-ai/vexa', 1100), issue('helm/charts', 7098)],
    scenario: 'drain',
    reason: 'eviction-blocked',
    shows: /db-0/,
    onRealCluster: true,
  },
  {
    name: 'leaves-at-every-stop',
    application: 'etcd',
    reports: [issue('bitnami/charts', 16_069)],
    scenario: 'drain',
    reason: 'not-ready',
    shows: /removed/,
  },
  {
    // The report is about RabbitMQ, which waits for its peers in the same way.
    name: 'waits-for-peer',
    application: 'etcd',
    reports: [issue('bitnami/charts', 8056)],
    scenario: 'stop-all',
    reason: 'not-ready',
    shows: /db-0 must be ready first/,
    onRealCluster: true,
  },
  {
    name: 'bootstraps-only-once',
    application: 'galera',
    reports: [issue('bitnami/charts', 8721)],
    scenario: 'stop-all',
    reason: 'not-ready',
    shows: /WSREP|primary/,
  },
  {
    name: 'commits-without-flush',
    application: 'galera',
    reports: ['https://jepsen.io/analyses/mariadb-galera-cluster-12.1.2'],
    scenario: 'power-loss',
    reason: 'lost-writes',
    shows: /acknowledged/,
    needsWorkload: true,
  },
  {
    name: 'old-addresses',
    application: 'redis-cluster',
    reports: [issue('OT-CONTAINER-KIT/redis-operator', 1722)],
    scenario: 'stop-all',
    reason: 'writes-fail',
    shows: /CLUSTERDOWN/,
    needsWorkload: true,
  },
  {
    // The reports are about PostgreSQL with repmgr.
    name: 'two-primaries',
    application: 'redis-pair',
    reports: [issue('bitnami/charts', 21_614), issue('bitnami/charts', 20_998)],
    scenario: 'restart',
    reason: 'lost-writes',
    shows: /acknowledged/,
    needsWorkload: true,
  },
  {
    name: 'ready-before-sync',
    application: 'redis-pair',
    reports: [issue('spotahome/redis-operator', 205)],
    scenario: 'upgrade',
    reason: 'lost-writes',
    shows: /acknowledged/,
    needsWorkload: true,
  },
  {
    name: 'no-hand-over',
    application: 'redis-pair',
    reports: [issue('DandyDeveloper/charts', 375)],
    scenario: 'upgrade',
    reason: 'downtime',
    shows: /write/,
    needsWorkload: true,
    values: { startSeconds: '8' },
    maxDowntimeSeconds: 6,
  },
  {
    name: 'keeps-data-after-leaving',
    application: 'etcd',
    reports: [
      issue('improbable-eng/etcd-cluster-operator', 101),
      issue('scylladb/scylla-operator', 671),
    ],
    scenario: 'scale',
    reason: 'not-ready',
    shows: /removed/,
    onRealCluster: true,
  },
  {
    name: 'cannot-rejoin',
    application: 'etcd',
    reports: ['https://etcd.io/docs/v3.5/op-guide/runtime-configuration/#replace-a-failed-machine'],
    scenario: 'empty-disk',
    reason: 'not-ready',
    shows: /panic|already been bootstrapped/,
    needsWorkload: true,
  },
  {
    name: 'wipes-replicas',
    application: 'redis-pair',
    reports: ['https://redis.io/docs/latest/operate/oss_and_stack/management/replication/'],
    scenario: 'empty-disk',
    reason: 'lost-writes',
    shows: /All \d+ writes/,
    needsWorkload: true,
  },
  {
    name: 'seeds-again',
    application: 'redis',
    reports: [issue('mariadb-operator/mariadb-operator', 1677)],
    scenario: 'restore',
    reason: 'lost-writes',
    shows: /acknowledged/,
    needsWorkload: true,
  },
];
