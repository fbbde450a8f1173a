// Per-object gauges of a controller, including the database gauges that our Prometheus alerting
// rules use.
import type { Condition } from '../../core/api/generated/types.ts';
import { fnv32 } from '../../core/api/meta/fnv.ts';
import { splitKey } from '../../core/api/meta/object.ts';
import type { Metric, MetricLabels, MetricSink } from '../../core/base/metric-registry.ts';
import { expiryOf, lifetimeMsOf, pemBlocks, type KeyMaterial } from './tls/key-material.ts';

export interface Gauge extends Omit<Metric, 'type'> {
  /** Labels in addition to `kind`, `namespace` and `name`. */
  readonly labels?: MetricLabels;
  readonly value: number;
}

/** Returns a function that replaces all series of one object, given its `namespace/name` key. */
export function objectGauges(metrics: MetricSink | undefined, kind: string) {
  const published = new Map<string, readonly Gauge[]>();
  return (key: string, gauges: readonly Gauge[]): void => {
    const { namespace, name } = splitKey(key);
    const seriesOf = (gauge: Gauge): [Metric, MetricLabels] => [
      { name: gauge.name, help: gauge.help, type: 'gauge' },
      { kind, namespace, name, ...gauge.labels },
    ];
    for (const old of published.get(key) ?? []) metrics?.remove(...seriesOf(old));
    for (const gauge of gauges) metrics?.set(...seriesOf(gauge), gauge.value);
    if (gauges.length > 0) published.set(key, gauges);
    else published.delete(key);
  };
}

/** The times of a job that runs on a schedule. */
export interface JobTimes {
  readonly lastMs?: number | undefined;
  /** The first scheduled time after the last success. */
  readonly dueMs?: number | undefined;
}

interface MemberHealth {
  readonly name: string;
  readonly state: string;
  readonly isUp: boolean;
  readonly lagSeconds?: number | undefined;
}

export interface DatabaseHealth {
  readonly conditions: readonly Condition[];
  readonly members?: readonly MemberHealth[] | undefined;
  readonly snapshot?: JobTimes | undefined;
  readonly repair?: JobTimes | undefined;
  readonly certificateExpiresMs?: number | undefined;
  /** What the members serve, as `keepCertificates` returns it. */
  readonly certificates?: readonly Omit<KeyMaterial, 'key'>[] | undefined;
}

const HELP = {
  status_condition: '1 if the condition is true, otherwise 0',
  member_up: '1 if the member is healthy in its state, otherwise 0',
  replication_lag_seconds: 'How far the member is behind the primary, beyond any intended delay',
  last_snapshot_timestamp_seconds: 'When the last complete snapshot was taken',
  snapshot_due_timestamp_seconds: 'When the snapshot after the last complete one is due',
  last_repair_timestamp_seconds: 'When the last scheduled repair finished',
  repair_due_timestamp_seconds: 'When the repair after the last finished one is due',
  certificate_expiry_timestamp_seconds: "When the members' certificate or one of its CAs expires",
  certificate_lifetime_seconds:
    'The whole period of validity of the certificate that expires first',
  ca_checksum: 'A number that changes whenever the CAs that clients have to trust change',
};

const gauge = (
  name: keyof typeof HELP,
  value: number | undefined,
  labels: MetricLabels = {},
): Gauge[] =>
  value === undefined
    ? []
    : [{ name: `ordinal_database_${name}`, help: HELP[name], labels, value }];

const timestamp = (name: keyof typeof HELP, ms: number | undefined) =>
  gauge(name, ms && Math.floor(ms / 1000));

/** Returns a database's gauges, to pass to `setGauges`. An unknown value gets no series. */
export function databaseGauges(health: DatabaseHealth): Gauge[] {
  const { conditions, members = [], snapshot, repair } = health;
  return [
    ...conditions.map(({ type, status, reason }) =>
      gauge('status_condition', Number(status === 'True'), { condition: type, reason }),
    ),
    ...members.flatMap(({ name: member, state, isUp, lagSeconds }) => [
      gauge('member_up', Number(isUp), { member, state }),
      gauge('replication_lag_seconds', lagSeconds, { member }),
    ]),
    timestamp('last_snapshot_timestamp_seconds', snapshot?.lastMs),
    timestamp('snapshot_due_timestamp_seconds', snapshot?.dueMs),
    timestamp('last_repair_timestamp_seconds', repair?.lastMs),
    timestamp('repair_due_timestamp_seconds', repair?.dueMs),
    timestamp('certificate_expiry_timestamp_seconds', health.certificateExpiresMs),
    certificateGauges(health.certificates ?? []),
  ].flat();
}

function certificateGauges(served: NonNullable<DatabaseHealth['certificates']>): Gauge[] {
  const [first] = served.toSorted((a, b) => expiryOf(a) - expiryOf(b));
  if (!first) return [];
  const lifetimeMs = lifetimeMsOf(first);
  const authorities = [...new Set(served.flatMap(({ ca }) => pemBlocks(ca)))];
  return [
    ...gauge('certificate_lifetime_seconds', lifetimeMs && lifetimeMs / 1000),
    ...gauge('ca_checksum', fnv32(authorities.toSorted().join(''))),
  ];
}
