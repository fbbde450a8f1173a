// The schedule of the backup guide's section "One schedule for the cluster", with restic.
import { resticStorage } from './restic-storage.ts';
import type { Stage } from './scenario.ts';

/** A backup copies the namespaces one after the other. */
const JOB_SECONDS_MAX = 900;

export interface PrintedSchedule {
  /** The schedule lives in a namespace of its own, which tenants cannot read. */
  readonly home: string;
  /** Runs a Job of the CronJob `cluster-ENDING`, and returns `succeeded/failed` and its log. */
  readonly run: (ending: string) => Promise<string>;
  readonly remove: () => Promise<void>;
}

/** The CronJobs are suspended, so that the time of day starts none of them. */
export async function applySchedule(
  { cluster, namespace, location }: Stage,
  options: readonly string[],
): Promise<PrintedSchedule> {
  const { api } = cluster;
  const home = `${namespace.name}-home`;
  const { variables, inPods } = await resticStorage(cluster, namespace.profile);
  const keys = Object.entries(variables).map(([key, value]) => `--from-literal=${key}=${value}`);
  await api.kubectl(['create', 'namespace', home]);
  await api.kubectl(['create', 'secret', 'generic', 'restic', '-n', home, ...keys]);
  // The real cluster does not enforce NetworkPolicies.
  const common =
    '--all-namespaces --image=localhost/ordinal:test --restic-secret=restic --allow-downtime --without-isolation';
  const command = ['integration', 'backup', inPods(location), '-n', home];
  const printed = await api.ordinal([...command, ...common.split(' '), ...options]);
  await api.apply(printed.replaceAll('  concurrencyPolicy:', '  suspend: true\n$&'));
  return {
    home,
    async run(ending) {
      await api.kubectl(['create', 'job', 'now', `--from=cronjob/cluster-${ending}`, '-n', home]);
      return await namespace.jobResult('now', home, JOB_SECONDS_MAX);
    },
    async remove() {
      await api.kubectl(['delete', '-f', '-', '--wait=false', '--ignore-not-found'], printed);
      await api.kubectl(['delete', 'namespace', home, '--wait=false', '--ignore-not-found']);
    },
  };
}
