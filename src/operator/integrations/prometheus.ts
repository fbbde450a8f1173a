// Alerting rules for OrdinalSets, which the usual StatefulSet alerts do not see, and for databases.
// The metrics are those of set-metrics.ts and object-gauges.ts.
import { OPERATOR_NAMES } from '../../core/api/ordinal/operator-names.ts';
import { CONTROLLER_NAME } from '../install/set-controller.ts';
import {
  AGE_CHECK_SUFFIX,
  PRUNING,
  VERIFYING,
  VERIFIED_CHECK_SUFFIX,
} from './backup-schedule-plan.ts';

/** Aggregates to one series per set, because every replica of the controller reports every set. */
const bySet = (expression: string, ...more: string[]) =>
  `max by (${['cluster', 'namespace', 'ordinalset', ...more].join(', ')}) (${expression})`;
const perSet = (metric: string, ...more: string[]) => bySet(`ordinalset_${metric}`, ...more);

const DESIRED = perSet('replicas');
const UPDATED = perSet('status_replicas_updated');
const NO_PROGRESS = `${bySet('changes(ordinalset_status_replicas_updated[10m])')} == 0`;
const SET = 'OrdinalSet {{ $labels.namespace }}/{{ $labels.ordinalset }}';
const WHY = 'Run: ordinal why oset/{{ $labels.ordinalset }} -n {{ $labels.namespace }}';

/** From kube-state-metrics. */
const perCronJob = (metric: string) =>
  `max by (cluster, namespace, cronjob) (kube_cronjob_${metric})`;
/**
 * The time of the last successful age check. For a CronJob that has never succeeded, its creation
 * time is used.
 */
const LAST_AGE_CHECK = ['status_last_successful_time', 'created']
  .map((metric) => perCronJob(`${metric}{cronjob=~".+${AGE_CHECK_SUFFIX}"}`))
  .join(' or ');

/**
 * Matches the backup CronJobs whose last run has failed. The CronJob that takes the backups is
 * recognized by its age-check CronJob, which the schedules of every release have.
 */
const FAILED_BACKUP_JOB = [
  `${perCronJob('status_last_schedule_time')} and ${perCronJob('status_active')} == 0`,
  `and (label_replace(${perCronJob(`created{cronjob=~".+${AGE_CHECK_SUFFIX}"}`)}, "cronjob", "$1", "cronjob", "(.+)-age")`,
  `or ${perCronJob(`created{cronjob=~".+(${VERIFYING}|${VERIFIED_CHECK_SUFFIX}|${PRUNING})"}`)})`,
  `unless ${perCronJob('status_last_successful_time')} >= ${perCronJob('status_last_schedule_time')}`,
].join(' ');

interface Alert {
  readonly expr: string;
  readonly for: string;
  readonly severity: 'warning' | 'critical';
  readonly summary: string;
  readonly description?: string;
}

const ALERTS: Readonly<Record<string, Alert>> = {
  OrdinalSetReplicasMismatch: {
    expr: `${perSet('status_replicas_ready')} != ${DESIRED} and ${NO_PROGRESS}`,
    for: '15m',
    severity: 'warning',
    summary: `${SET} does not have the desired number of ready pods.`,
  },
  OrdinalSetGenerationMismatch: {
    expr: `${perSet('status_observed_generation')} != ${perSet('metadata_generation')}`,
    for: '15m',
    severity: 'warning',
    summary: `The controller has not acted on the newest spec of ${SET}.`,
  },
  OrdinalSetUpdateNotRolledOut: {
    expr: `${UPDATED} < ${DESIRED} and ${perSet('status_updating')} == 1 and ${NO_PROGRESS}`,
    for: '15m',
    severity: 'warning',
    summary: `The update of ${SET} has not reached all pods.`,
  },
  OrdinalSetStalled: {
    expr: `${perSet('status_condition{condition="Stalled"}', 'reason')} == 1`,
    for: '1m',
    severity: 'warning',
    summary: `${SET} cannot continue without a change: {{ $labels.reason }}.`,
  },
  OrdinalSetNoLeader: {
    expr: `${perSet('status_condition{condition="NoLeader"}')} == 1`,
    for: '1m',
    severity: 'warning',
    summary: `${SET} has ready members, but none matches its leader selector.`,
  },
  OrdinalBackupTooOld: {
    expr: `time() - (${LAST_AGE_CHECK}) > 2 * 3600`,
    for: '5m',
    severity: 'critical',
    summary:
      'CronJob {{ $labels.namespace }}/{{ $labels.cronjob }} finds that backups, their verification or their retention have stopped.',
    description: 'Read the logs of its last Job, and of the Job that takes the backups.',
  },
  OrdinalBackupJobFailed: {
    expr: FAILED_BACKUP_JOB,
    for: '5m',
    severity: 'warning',
    summary: 'The last Job of CronJob {{ $labels.namespace }}/{{ $labels.cronjob }} has failed.',
    description: 'No old backup is deleted until a Job succeeds. Read the logs of its containers.',
  },
  OrdinalControllerDown: {
    expr: `absent(leader_election_master_status{name="${CONTROLLER_NAME}"} == 1)`,
    for: '5m',
    severity: 'critical',
    summary: 'No Ordinal controller is the leader, or Prometheus does not scrape it.',
    description: 'Lost pods of OrdinalSets are not replaced, and their other alerts may be silent.',
  },
};

const OPERATORS = OPERATOR_NAMES.map((name) => `${name}-operator`);
const OPERATOR_LEADS = `leader_election_master_status{name=~"${OPERATORS.join('|')}"}`;
const DATABASE = '{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}';
const WHY_DATABASE =
  'Run: ordinal why {{ $labels.kind | toLower }}/{{ $labels.name }} -n {{ $labels.namespace }}';

/**
 * Aggregates to one series per database. Dropping the reason and state labels keeps a change of
 * them from restarting an alert's `for` period.
 */
const perDatabase = (metric: string, ...more: string[]) =>
  `max by (${['cluster', 'kind', 'namespace', 'name', ...more].join(', ')}) (ordinal_database_${metric})`;

const CERTIFICATE_LEFT = `${perDatabase('certificate_expiry_timestamp_seconds')} - time()`;
/** The highest or lowest value of the last day, from any replica of the operator. */
const caChecksum = (extreme: 'min' | 'max') =>
  `${extreme} by (cluster, kind, namespace, name) (${extreme}_over_time(ordinal_database_ca_checksum[1d]))`;

const DATABASE_ALERTS: Readonly<Record<string, Alert>> = {
  OrdinalDatabaseStalled: {
    expr: `${perDatabase('status_condition{condition="Stalled"}', 'reason')} == 1`,
    for: '1m',
    severity: 'warning',
    summary: `${DATABASE} cannot continue without a change: {{ $labels.reason }}.`,
  },
  OrdinalDatabaseNotReady: {
    expr: `${perDatabase('status_condition{condition="Ready"}')} == 0`,
    for: '1h',
    severity: 'warning',
    summary: `${DATABASE} has not been ready for an hour.`,
  },
  OrdinalDatabaseMemberDown: {
    expr: `${perDatabase('member_up{state!~"STARTUP2|Joining|Replacing"}', 'member')} == 0`,
    for: '10m',
    severity: 'warning',
    summary: `The member {{ $labels.member }} of ${DATABASE} is down.`,
  },
  OrdinalDatabaseNoPrimary: {
    expr: `${perDatabase('member_up{kind="MongoDB"}')} unless ${perDatabase('member_up{state="PRIMARY"}')}`,
    for: '5m',
    severity: 'critical',
    summary: `${DATABASE} has no primary.`,
  },
  OrdinalDatabaseReplicationLag: {
    expr: `${perDatabase('replication_lag_seconds', 'member')} > 60`,
    for: '10m',
    severity: 'warning',
    summary: `The member {{ $labels.member }} of ${DATABASE} is more than a minute behind.`,
  },
  OrdinalDatabaseSnapshotOverdue: {
    expr: `${perDatabase('snapshot_due_timestamp_seconds')} < time() or ${perDatabase('status_condition{condition="BackedUp",reason!="Taking"}')} == 0`,
    for: '1h',
    severity: 'critical',
    summary: `A snapshot of ${DATABASE} is overdue.`,
  },
  // With a weekly repair, two days of delay leave one day of the default gc_grace_seconds.
  OrdinalDatabaseRepairOverdue: {
    expr: `time() - ${perDatabase('repair_due_timestamp_seconds')} > 2 * 86400`,
    for: '5m',
    severity: 'warning',
    summary: `The repair of ${DATABASE} has not finished two days after it was due.`,
  },
  OrdinalDatabaseCertificateNotApplied: {
    expr: `${perDatabase('status_condition{condition="CertificatesReady",reason!="ChangingCA"}')} == 0`,
    for: '15m',
    severity: 'warning',
    summary: `The certificate of ${DATABASE} is invalid, or has not reached all members.`,
  },
  // cert-manager renews a certificate when a third of its lifetime is left.
  OrdinalDatabaseCertificateExpiring: {
    expr: `${CERTIFICATE_LEFT} < 14 * 86400 unless ${CERTIFICATE_LEFT} > ${perDatabase('certificate_lifetime_seconds')} / 4`,
    for: '5m',
    severity: 'critical',
    summary: `The certificate of ${DATABASE} expires in less than 14 days.`,
  },
  // A client with the old CA works until it opens a new connection, so its failure comes later.
  OrdinalDatabaseCAChanged: {
    expr: `${caChecksum('max')} != ${caChecksum('min')}`,
    for: '0m',
    severity: 'warning',
    summary: `The CA of ${DATABASE} has changed within the last day.`,
    description:
      'Restart the clients that read the CA only when they start. It is in the ConfigMap {{ $labels.name }}-ca.',
  },
  // Compare with the last day instead of using `absent`, which would also fire where an operator is
  // not installed.
  OrdinalOperatorDown: {
    expr: `max by (cluster, name) (max_over_time(${OPERATOR_LEADS}[1d])) unless max by (cluster, name) (${OPERATOR_LEADS}) == 1`,
    for: '5m',
    severity: 'critical',
    summary: 'No replica of {{ $labels.name }} is the leader, or Prometheus does not scrape it.',
    description: 'Its databases are not managed, and their other alerts are silent.',
  },
};

/** The content of a rule file. */
export function alertRules(): object {
  const rules = [...rulesOf(ALERTS, WHY), ...rulesOf(DATABASE_ALERTS, WHY_DATABASE)];
  return { groups: [{ name: 'ordinal', rules }] };
}

function rulesOf(alerts: Readonly<Record<string, Alert>>, advice: string) {
  return Object.entries(alerts).map(
    ([alert, { severity, summary, description = advice, ...condition }]) => ({
      alert,
      ...condition,
      labels: { severity },
      annotations: { summary, description },
    }),
  );
}

/** The same rules and the scrape configuration, for the Prometheus Operator. */
export function prometheusOperatorObjects(namespace: string): object[] {
  const apiVersion = 'monitoring.coreos.com/v1';
  const metadata = { name: CONTROLLER_NAME, namespace };
  const monitor = {
    selector: {
      matchExpressions: [
        { key: 'app.kubernetes.io/name', operator: 'In', values: [CONTROLLER_NAME, ...OPERATORS] },
      ],
    },
    // Without `honorLabels`, Prometheus would replace a set's `namespace` label with the
    // controller's namespace.
    podMetricsEndpoints: [{ port: 'metrics', honorLabels: true }],
  };
  return [
    { apiVersion, kind: 'PodMonitor', metadata, spec: monitor },
    { apiVersion, kind: 'PrometheusRule', metadata, spec: alertRules() },
  ];
}
