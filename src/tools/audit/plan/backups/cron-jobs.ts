// Finds CronJobs that seem to dump a database or copy a volume. A successful run does not show what
// was stored, so such a CronJob is only ever a hint at a backup.
import type { ConfigMap, CronJob } from '../../../../core/api/generated/types.ts';
import {
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
  type KubernetesObject,
  controllerOf,
} from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { CATALOG } from '../../../catalog/plan/catalog.ts';
import { serversOfPod, type DatabaseContainer } from '../../../catalog/plan/data/servers.ts';
import { kindAndNameOf } from '../../../lint/plan/object-names.ts';
import { databaseOn, podSpecOf, serverNameOf } from '../content.ts';
import { isAnyUnread, listOf, timeOf, type Inventory, WORKLOAD_RESOURCES } from '../inventory.ts';
import { permittedAgeMs } from '../max-age.ts';
import { CLAIM_USER_RESOURCES, type Volume } from '../volume.ts';
import { intervalOf } from './interval.ts';
import { scriptsRunBy } from './job-scripts.ts';
import { namedServers, type ServerName } from './named-servers.ts';
import { mountedNfsFolders, nfsFolderOf } from './nfs-folders.ts';
import { handlesBackups } from './ordinal/calls.ts';
import type { BackupSource, BackupCopy, DoubtfulBackup, BackupEvidence } from './source.ts';

const COPIES_FILES = /(?<![a-z])(restic|kopia|borg(matic)?)(?![a-z])/;
/** It counts only in the CronJob itself. Any script or configuration file may have that word. */
const BACKUP_WORD = /(?<![a-z])backups?(?![a-z])/;

export function lastRunOf(cronJob: CronJob): BackupCopy | DoubtfulBackup {
  const atMs = timeOf(cronJob.status?.lastSuccessfulTime);
  if (atMs === undefined) return { doubt: `${kindAndNameOf(cronJob)} has never succeeded.` };
  return { atMs, cronJob, intervalMs: intervalOf(cronJob.spec?.schedule) };
}

interface Task {
  readonly cronJob: CronJob;
  /** The CronJob's commands, variables and scripts. */
  readonly text: string;
  /** The names of the databases that its programs dump. */
  readonly dumps: readonly string[];
}

export const otherCronJobs: BackupSource = {
  name: 'a CronJob',
  resources: [],
  index(inventory, { volumes }) {
    const tasks = tasksIn(inventory);
    const byCronJob = new Map<KubernetesObject, Task>(tasks.map((task) => [task.cronJob, task]));
    const byDatabase = new Map<string, Volume[]>();
    for (const volume of tasks.some(({ dumps }) => dumps.length > 0) ? volumes : []) {
      append(byDatabase, databaseOn(volume)?.name ?? '', volume);
    }
    const servers = serversIn(inventory, [...byDatabase.values()].flat());
    const dumped = new Map<Volume, BackupEvidence[]>();
    for (const task of tasks) {
      const candidates = task.dumps.flatMap((name) => byDatabase.get(name) ?? []);
      for (const volume of dumpedBy(task, candidates, servers))
        append(dumped, volume, hint(task, 'dump this database'));
    }
    // A dump is only written to the share that its CronJob mounts.
    const shares = tasks
      .filter(({ dumps }) => dumps.length === 0)
      .map((task) => ({ task, folders: mountedNfsFolders(task.cronJob, volumes) }));
    return (volume) => {
      const mounting = volume.workloads.flatMap((object) => byCronJob.get(object) ?? []);
      const isOnlyForTasks =
        mounting.length > 0 &&
        mounting.length === volume.workloads.length &&
        volume.pods.every(({ spec }) => (spec?.restartPolicy ?? 'Always') !== 'Always') &&
        volume.operators.length === 0 &&
        !isAnyUnread(inventory, CLAIM_USER_RESOURCES);
      if (isOnlyForTasks && mounting.some((task) => writesTo(task, volume)))
        return [{ isTarget: true }];
      // A CronJob that mounts an application's volume in order to write a dump to it is not copying
      // that volume.
      const copying = mounting.filter((task) => task.dumps.length === 0 || !writesTo(task, volume));
      const folder = nfsFolderOf(volume.persistent?.spec);
      const ofShare = shares.filter(
        ({ task, folders }) =>
          !mounting.includes(task) && folders.some((other) => folder?.startsWith(other)),
      );
      return [
        ...(dumped.get(volume) ?? []),
        ...copying.map((task) => hint(task, 'copy this volume')),
        ...ofShare.map(({ task }) => hint(task, 'copy the NFS share of this volume')),
      ];
    };
  },
};

/**
 * Returns a function that, for a database without a PVC, reports which CronJob seems to have made a
 * recent dump of it.
 */
export function dumpFinder(
  inventory: Inventory,
  volumes: readonly Volume[],
  { nowMs, maxAgeMs }: { readonly nowMs: number; readonly maxAgeMs?: number | undefined },
) {
  const tasks = tasksIn(inventory);
  const servers = serversIn(inventory, tasks.length > 0 ? volumes : []);
  const names = ({ text }: Task, server: ServerName, database: string) =>
    isAmong(
      server,
      namedServers(text, server.namespace, [server, ...(servers.get(database) ?? [])]),
    );
  const isRecent = ({ atMs, intervalMs }: BackupCopy) =>
    nowMs - atMs <= permittedAgeMs(intervalMs, maxAgeMs);
  return ({ database, workload }: DatabaseContainer): string | undefined =>
    tasks
      .filter(({ cronJob }) => namespaceOf(cronJob) === workload.namespace)
      .filter(({ dumps }) => dumps.includes(database.name))
      .filter((task) => names(task, namespacedName(workload.object), database.name))
      .map((task) => hint(task, 'dump this database'))
      .flatMap((trace) => ('unconfirmed' in trace && isRecent(trace) ? trace.unconfirmed : []))[0];
}

function tasksIn(inventory: Inventory): Task[] {
  const scripts = new Map(
    listOf<ConfigMap>(inventory, 'configmaps').map((configMap) => [keyOf(configMap), configMap]),
  );
  return listOf<CronJob>(inventory, 'cronjobs.batch').flatMap(
    (cronJob) => taskOf(cronJob, scripts) ?? [],
  );
}

/**
 * The servers by database name. Those without a PVC are included, so that their dumps are not
 * credited to another server.
 */
function serversIn(inventory: Inventory, volumes: readonly Volume[]): Map<string, ServerName[]> {
  const servers = new Map<string, ServerName[]>();
  for (const volume of volumes) append(servers, databaseOn(volume)?.name ?? '', serverOn(volume));
  const withClaims = new Set(volumes.flatMap(({ workloads }) => workloads));
  const barePods = listOf(inventory, 'pods').filter((pod) => !controllerOf(pod));
  for (const object of [...listOf(inventory, ...WORKLOAD_RESOURCES), ...barePods]) {
    for (const { database } of withClaims.has(object) ? [] : serversOfPod(podSpecOf(object)))
      append(servers, database.name, namespacedName(object));
  }
  return servers;
}

const serverOn = (volume: Volume) => ({
  namespace: namespaceOf(volume.claim),
  name: serverNameOf(volume),
});

const isAmong = ({ namespace, name }: ServerName, servers: readonly ServerName[] = []) =>
  servers.some((other) => other.namespace === namespace && other.name === name);

function taskOf(cronJob: CronJob, scripts: ReadonlyMap<string, ConfigMap>): Task | undefined {
  const { initContainers = [], containers, volumes = [] } = podSpecOf(cronJob);
  const all = [...initContainers, ...containers];
  if (all.some(handlesBackups)) return undefined;
  const files = volumes.map(
    ({ configMap }) => configMap && scripts.get(`${namespaceOf(cronJob)}/${configMap.name}`)?.data,
  );
  const settings = all.map(({ command, args, env, envFrom }) => [command, args, env, envFrom]);
  const text = JSON.stringify([nameOf(cronJob), settings, files]);
  const own = JSON.stringify([nameOf(cronJob), settings, all.map(({ image }) => image)]);
  const programs = [own, ...scriptsRunBy(cronJob, scripts)].join('\n');
  const dumps = CATALOG.filter((entry) => entry.dumpedBy?.test(programs)).map(({ name }) => name);
  const copies = COPIES_FILES.test(programs) || BACKUP_WORD.test(own);
  return dumps.length > 0 || copies ? { cronJob, text, dumps } : undefined;
}

/**
 * Returns the volumes of the databases that the task names. If it names none, returns all
 * candidates in the CronJob's namespace.
 */
function dumpedBy(
  { cronJob, text, dumps }: Task,
  candidates: readonly Volume[],
  servers: ReadonlyMap<string, ServerName[]>,
): Volume[] {
  const named = namedServers(
    text,
    namespaceOf(cronJob),
    dumps.flatMap((name) => servers.get(name) ?? []),
  );
  return candidates.filter((volume) =>
    named ? isAmong(serverOn(volume), named) : namespaceOf(volume.claim) === namespaceOf(cronJob),
  );
}

function writesTo({ cronJob }: Task, { claim }: Volume): boolean {
  const { initContainers = [], containers, volumes = [] } = podSpecOf(cronJob);
  return volumes.some(
    ({ name, persistentVolumeClaim: source }) =>
      source?.claimName === nameOf(claim) &&
      !source.readOnly &&
      [...initContainers, ...containers].some(({ volumeMounts }) =>
        volumeMounts?.some((mount) => mount.name === name && !mount.readOnly),
      ),
  );
}

function hint({ cronJob }: Task, action: string): BackupEvidence {
  const seems = `${kindAndNameOf(cronJob)} seems to ${action}`;
  if (cronJob.spec?.suspend) return { doubt: `${seems}, but is suspended.` };
  const run = lastRunOf(cronJob);
  return 'doubt' in run
    ? { doubt: `${seems}, but has never succeeded.` }
    : {
        ...run,
        dataSinceMs: 0,
        unconfirmed: `${seems}, but the cluster does not show what it stores.`,
      };
}
