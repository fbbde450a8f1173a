// Alerting rules for OrdinalSets, which the usual StatefulSet alerts do not see. The metrics are
// those of controllers/statefulset/set-metrics.ts.
import { CONTROLLER_NAME } from '../install/set-controller.ts';
import { AGE_CHECK, PRUNING, VERIFYING } from './backup-schedule-plan.ts';

/** Every replica of the controller reports every set. */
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
/** A check that has never passed counts from its creation. */
const LAST_AGE_CHECK = ['status_last_successful_time', 'created']
  .map((metric) => perCronJob(`${metric}{cronjob=~".+${AGE_CHECK}"}`))
  .join(' or ');

/** A CronJob that takes backups is known by its age check, in the schedules of all releases. */
const FAILED_BACKUP_JOB = [
  `${perCronJob('status_last_schedule_time')} and ${perCronJob('status_active')} == 0`,
  `and (label_replace(${perCronJob(`created{cronjob=~".+${AGE_CHECK}"}`)}, "cronjob", "$1", "cronjob", "(.+)-age")`,
  `or ${perCronJob(`created{cronjob=~".+(${VERIFYING}|${PRUNING})"}`)})`,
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

/** The content of a rule file. */
export function alertRules(): object {
  const rules = Object.entries(ALERTS).map(
    ([alert, { severity, summary, description = WHY, ...condition }]) => ({
      alert,
      ...condition,
      labels: { severity },
      annotations: { summary, description },
    }),
  );
  return { groups: [{ name: 'ordinal', rules }] };
}

/** The same rules and the scrape configuration, for the Prometheus Operator. */
export function prometheusOperatorObjects(namespace: string): object[] {
  const apiVersion = 'monitoring.coreos.com/v1';
  const metadata = { name: CONTROLLER_NAME, namespace };
  const monitor = {
    selector: { matchLabels: { 'app.kubernetes.io/name': CONTROLLER_NAME } },
    // Otherwise the label `namespace` of a set is replaced by that of the controller.
    podMetricsEndpoints: [{ port: 'metrics', honorLabels: true }],
  };
  return [
    { apiVersion, kind: 'PodMonitor', metadata, spec: monitor },
    { apiVersion, kind: 'PrometheusRule', metadata, spec: alertRules() },
  ];
}
