// The shape of a running application, as far as schedules and rules need it. Unlike a Subject, it
// has no manifests and no Secrets, so it can be saved with a history.
import type { Pod } from '../../../core/api/generated/types.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import { directoriesOffPvc, outlivesPod } from '../../catalog/plan/data/data-directories.ts';
import { serversIn } from '../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { applicationOf, type Application } from '../../lint/plan/application.ts';
import { mainContainerOf } from './application-state.ts';
import { isSet, type PodGroup, type CheckedApplication } from './subject.ts';
import type { Database } from './workloads/find-databases.ts';

export interface GroupLayout {
  readonly object: string;
  readonly isStore: boolean;
  /** The group has no PVC, but has an emptyDir whose name suggests that it holds data. */
  readonly hasDataOnEmptyDir?: boolean;
  /** The data and log directories of a known database that are deleted with its pod. */
  readonly transientDirectories?: readonly string[];
  /** Faults are aimed at it. The other groups are stateless, and are only restarted. */
  readonly isTarget: boolean;
  readonly members: readonly { readonly name: string; readonly node: string }[];
  readonly images: readonly string[];
  /** The init containers that mount a PVC. */
  readonly initContainers: readonly string[];
  readonly hasReadinessProbe: boolean;
}

export interface DatabaseLayout extends Database {
  /** The members that answered a read before the first fault. */
  readonly members: readonly string[];
  /** The address to which its clients write. */
  readonly endpoint: string;
  readonly hasUnreplicatedShard?: boolean;
}

export interface ApplicationLayout {
  readonly groups: readonly GroupLayout[];
  readonly databases: readonly DatabaseLayout[];
  /** The databases that were detected, but whose workload could not run. */
  readonly refused: readonly { readonly database: Database; readonly cause: string }[];
}

export const isReplicated = ({ members }: DatabaseLayout): boolean => members.length > 1;

export const imagesOf = ({ podSpec }: PodGroup): string[] => [
  ...new Set(podSpec.containers.map(({ image = '' }) => image)),
];

/**
 * The groups at which faults are aimed: stores, sets and databases. If the application has none of
 * these, all its groups are targets.
 */
export function targetsOf(
  { groups }: CheckedApplication,
  databases: readonly Database[] = [],
): PodGroup[] {
  const running = groups.filter(({ replicas }) => replicas > 0);
  const served = new Set(databases.flatMap((database) => database.groups));
  const stateful = running.filter(
    (group) => group.isStore || isSet(group) || served.has(group.object),
  );
  return stateful.length > 0 ? stateful : running;
}

const DATA_VOLUME = /(data(dir)?|storage|persistence)(-(volume|vol|dir))?$/;
const OTHER_VOLUME = /(^|-)(te?mp|cache|logs?|conf\w*|shared|run|scratch)(-|$)|metadata/;

/** Detects a data volume that is an emptyDir, which charts render when persistence is disabled. */
function hasDataOnEmptyDir({ isStore, podSpec }: PodGroup): boolean {
  if (isStore || podSpec.containers.some((container) => databaseOf(container)?.mayBeCache))
    return false;
  return (podSpec.volumes ?? []).some(
    ({ name, emptyDir }) =>
      emptyDir &&
      emptyDir.medium !== 'Memory' &&
      DATA_VOLUME.test(name) &&
      !OTHER_VOLUME.test(name),
  );
}

function transientDirectoriesOf({ members: [member] }: PodGroup, application: Application) {
  const servers = member ? serversIn(podWorkloadOf(member.pod), application) : [];
  const directories = servers.flatMap(directoriesOffPvc);
  return directories.filter((directory) => !outlivesPod(directory)).map(({ path }) => path);
}

export const hasAnyPvc = ({ groups }: ApplicationLayout): boolean =>
  groups.some(({ isStore }) => isStore);

/**
 * The groups whose data must be verified. If no group appears to hold data, all groups that faults
 * are aimed at are returned.
 */
export function storesOf({ groups, databases, refused }: ApplicationLayout): GroupLayout[] {
  const all = [...databases, ...refused.map(({ database }) => database)];
  const served = new Set(all.flatMap((database) => database.groups));
  const stores = groups.filter(
    (layout) => layout.isStore || layout.hasDataOnEmptyDir || served.has(layout.object),
  );
  return stores.length > 0 ? stores : groups.filter(({ isTarget }) => isTarget);
}

export function hasReadinessOrStartupProbe(pod: Pick<Pod, 'metadata' | 'spec'>): boolean {
  const { readinessProbe, startupProbe } = mainContainerOf(pod) ?? {};
  return (readinessProbe ?? startupProbe) !== undefined;
}

function initContainersWithClaims({ members }: PodGroup): string[] {
  const { initContainers = [], volumes = [] } = members[0]?.pod.spec ?? {};
  const claims = volumes.filter((volume) => volume.persistentVolumeClaim).map(({ name }) => name);
  return initContainers
    .filter(({ volumeMounts = [] }) => volumeMounts.some(({ name }) => claims.includes(name)))
    .map(({ name }) => name);
}

export function groupLayouts(
  subject: CheckedApplication,
  databases: readonly Database[],
): GroupLayout[] {
  const targets = targetsOf(subject, databases);
  const application = applicationOf(subject.objects.filter(({ kind }) => kind === 'ConfigMap'));
  return subject.groups
    .filter(({ replicas }) => replicas > 0)
    .map((group) => ({
      object: group.object,
      isStore: group.isStore,
      hasDataOnEmptyDir: hasDataOnEmptyDir(group),
      transientDirectories: transientDirectoriesOf(group, application),
      isTarget: targets.includes(group),
      members: group.members.map(({ name, pod }) => ({ name, node: pod.spec?.nodeName ?? '' })),
      images: imagesOf(group),
      initContainers: initContainersWithClaims(group),
      hasReadinessProbe: group.members.every(({ pod }) => hasReadinessOrStartupProbe(pod)),
    }));
}
