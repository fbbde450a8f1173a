// Finds the CronJobs that run `ordinal backup`. A successful run means that every volume was
// stored, and with `--cronjob` the command also records which volumes it stored.
import type { Container, CronJob, Job, Pod } from '../../../../../core/api/generated/types.ts';
import { controllerOf, keyOf, namespaceOf, uidOf } from '../../../../../core/api/meta/object.ts';
import { LOCAL_PROVISIONER } from '../../../../../core/api/storage/volume-disk.ts';
import { append } from '../../../../../core/base/pure/lists.ts';
import { EXCLUDE_ANNOTATION, isExcluded } from '../../../../backup/plan/excluded-claims.ts';
import { matchesAnyNamespace } from '../../../../backup/plan/namespace-patterns.ts';
import { databaseOf } from '../../../../catalog/plan/catalog.ts';
import { fieldOf } from '../../../../lint/plan/effect/fields.ts';
import { kindAndNameOf } from '../../../../lint/plan/object-names.ts';
import { isAnyUnread, listOf, objectsOf, type Inventory } from '../../inventory.ts';
import { claimNamesOf, type Volume } from '../../volume.ts';
import { intervalOf } from '../interval.ts';
import { hostsIn, ADDRESS_RESOURCES } from '../own-storage.ts';
import { ALL_RBAC, permissionsOf } from '../permissions.ts';
import {
  EvidenceByClaim,
  type BackupSource,
  type DoubtfulBackup,
  type BackupEvidence,
} from '../source.ts';
import { hasHook } from '../velero/scope.ts';
import { SCOPE_WILDCARD, type BackupCall } from './calls.ts';
import { callsOfCronJob, runsOf, type ScheduledBackupRun } from './runs.ts';
import {
  earlierMountChecker,
  REVISION_RESOURCES,
  backupSubjectsOf,
  type BackupSubject,
} from './subjects.ts';
import { whyTargetIsUnsafe, targetVolumeOf, evidenceOfTargetVolume } from './targets.ts';

const CRON_JOBS = 'cronjobs.batch';
const JOBS = 'jobs.batch';
/** The permissions that a backup needs to find PVCs and to read them through helper pods. */
const TO_READ_VOLUMES = [
  ['list', 'persistentvolumeclaims'],
  ['create', 'pods'],
] as const;

export const ordinalSchedules: BackupSource = {
  name: "Ordinal's schedules",
  resources: [CRON_JOBS],
  furtherResources: (inventory) =>
    objectsOf<CronJob>(inventory, CRON_JOBS).flatMap((cronJob) =>
      callsOfCronJob(cronJob).flatMap(({ namespace, subject, container }) => [
        JOBS,
        ...resourcesForGroups(inventory),
        ...(addressesOf(container).length > 0 ? ADDRESS_RESOURCES : []),
        ...(subject === SCOPE_WILDCARD ? [] : REVISION_RESOURCES),
        ...(namespace === namespaceOf(cronJob) || inventory.namespace ? [] : ALL_RBAC),
      ]),
    ),
  index(inventory, { volumes }) {
    const { runs, targets } = schedulesIn(inventory);
    const byKey = new Map(volumes.map((volume) => [keyOf(volume.claim), volume]));
    const doubtOfAccess = accessChecker(inventory);
    const doubtOfMount = earlierMountChecker(inventory);
    const traceOf = (
      run: ScheduledBackupRun,
      volume: Volume,
      { through }: BackupSubject,
    ): BackupEvidence => {
      const { cronJob } = run;
      if (isExcluded(volume.claim))
        return {
          doubt: `Its annotation ${EXCLUDE_ANNOTATION} keeps it out of ${kindAndNameOf(cronJob)}.`,
        };
      if (matchesAnyNamespace(run.excludedNamespaces, namespaceOf(volume.claim)))
        return { doubt: `${kindAndNameOf(cronJob)} excludes its namespace.` };
      const outcome = run.outcomeOf?.(uidOf(volume.claim)) ?? run.outcome;
      const ofAccess = doubtOfAccess(run, namespaceOf(volume.claim));
      // Do not suggest running the CronJob if it cannot read the volume anyway.
      if ('doubt' in outcome) return ofAccess ? { ...outcome, untried: undefined } : outcome;
      const claim = targetVolumeOf(run)?.persistentVolumeClaim;
      const target = claim && byKey.get(`${namespaceOf(cronJob)}/${claim.claimName}`);
      return (
        ofAccess ??
        whyTargetIsUnsafe({ ...run, atMs: outcome.atMs }, volume, byKey) ??
        (through && doubtOfMount(through, volume, outcome.startMs)) ?? {
          ...outcome,
          cronJob,
          target,
          isSeparateSnapshot: snapshotsSeparately(run, volume, inventory),
          intervalMs: intervalOf(cronJob.spec?.schedule),
          addresses: addressesOf(run.container),
        }
      );
    };
    return (volume) => [
      ...(targets.has(keyOf(volume.claim)) ? [evidenceOfTargetVolume(volume, inventory)] : []),
      ...[namespaceOf(volume.claim), SCOPE_WILDCARD].flatMap((namespace) =>
        backupSubjectsOf(volume).flatMap((subject) =>
          runs.of(namespace, subject.name).map((run) => traceOf(run, volume, subject)),
        ),
      ),
    ];
  },
};

/**
 * Returns a container's arguments and environment values, any of which may hold a bucket's
 * endpoint.
 */
const addressesOf = ({ command = [], args = [], env = [] }: Container) =>
  [
    ...command,
    ...args,
    ...env.flatMap(({ name, value }) => (/ENDPOINT/.test(name) && value) || []),
  ].filter((text) => hostsIn(text).length > 0);

/** The runs by their subjects, and the `NAMESPACE/NAME` of the PVCs to which schedules write. */
function schedulesIn(inventory: Inventory) {
  const jobs = new Map<string, Job[]>();
  for (const job of objectsOf<Job>(inventory, JOBS)) {
    append(jobs, `${namespaceOf(job)}/${controllerOf(job)?.uid}`, job);
  }
  const runs = new EvidenceByClaim<ScheduledBackupRun>();
  const targets = new Set<string>();
  for (const cronJob of objectsOf<CronJob>(inventory, CRON_JOBS)) {
    const namespace = namespaceOf(cronJob);
    for (const run of runsOf(cronJob, jobs.get(`${namespace}/${uidOf(cronJob)}`) ?? [])) {
      runs.add(run.namespace, run.subject, [run]);
    }
    const claimOf = (call: BackupCall) => targetVolumeOf(call)?.persistentVolumeClaim ?? [];
    for (const { claimName } of callsOfCronJob(cronJob).flatMap(claimOf)) {
      targets.add(`${namespace}/${claimName}`);
    }
  }
  return { runs, targets };
}

/**
 * Returns a function that explains why a run may have had no access to the volumes of a namespace.
 * Outside the CronJob's own namespace, its arguments and its success prove nothing, because the
 * image may contain any program.
 */
function accessChecker(inventory: Inventory) {
  const known = new Map<string, ReturnType<typeof permissionsOf>>();
  return (
    { cronJob, pod, hasKubeconfig }: ScheduledBackupRun,
    namespace: string,
  ): DoubtfulBackup | undefined => {
    const label = kindAndNameOf(cronJob);
    if (hasKubeconfig) {
      return {
        doubt: `${label} has a kubeconfig, and may back up another cluster.`,
        proof: 'absent',
      };
    }
    const account = { namespace: namespaceOf(cronJob), name: pod.serviceAccountName || 'default' };
    if (account.namespace === namespace) return undefined;
    const key = `${account.namespace}/${account.name}`;
    const isAllowed = known.get(key) ?? permissionsOf(account, inventory);
    known.set(key, isAllowed);
    if (isAllowed(TO_READ_VOLUMES, namespace)) return undefined;
    const claim = `${label} in ${account.namespace} names this volume, but`;
    return isAnyUnread(inventory, ALL_RBAC)
      ? { doubt: `${claim} it is unknown whether it may read it.`, proof: 'unread' }
      : { doubt: `${claim} no role allows its ServiceAccount ${account.name} to read it.` };
  };
}

const GROUP_CLASSES = 'volumegroupsnapshotclasses.groupsnapshot.storage.k8s.io';

const isSplitDatabase = (pod: Pod) =>
  claimNamesOf(pod).length > 1 && pod.spec?.containers.some(databaseOf);

/** The resources that show whether `ordinal backup` snapshots a member's volumes as a group. */
const resourcesForGroups = (inventory: Inventory) =>
  listOf<Pod>(inventory, 'pods').some(isSplitDatabase) ? [GROUP_CLASSES] : [];

function snapshotsSeparately(call: BackupCall, volume: Volume, inventory: Inventory) {
  const driver = volume.persistent?.spec?.csi?.driver;
  if (driver === undefined || driver === LOCAL_PROVISIONER) return false;
  // `ordinal backup` also runs the hooks in Velero's annotations, so such a hook counts as
  // quiescing too.
  if (call.quiesces || hasHook({}, volume)) return false;
  return !objectsOf(inventory, GROUP_CLASSES).some(
    (object) => fieldOf(object, 'driver') === driver,
  );
}
