// Pairs the containers of two versions that work on the same files.
import { CATALOG, databaseOf, catalogEntryOf } from '../../catalog/plan/catalog.ts';
import type { ContainerInVersion } from '../../catalog/plan/data/container-settings.ts';
import { directoriesOf, locateVolume } from '../../catalog/plan/data/data-directories.ts';
import { commandAndConfigTextsOf, variablesOf } from '../../catalog/plan/data/data-paths.ts';
import { serversIn } from '../../catalog/plan/data/servers.ts';
import { allContainers } from '../../catalog/plan/data/workload.ts';
import type { Change } from './change.ts';
import { identityOf } from './object-names.ts';
import { successorContainerOf, successionsOf } from './successors.ts';

export interface ContainerPair {
  readonly old: ContainerInVersion;
  readonly next: ContainerInVersion;
}

type Pods = Omit<ContainerInVersion, 'container'>;

/** The names of the volumes with data: the PVCs, and the host paths and NFS shares of a server. */
export function dataVolumeNamesOf({ workload, application }: Pods): string[] {
  const claims = workload.disks.map(({ volume }) => volume);
  if (!workload.pod.volumes?.some(({ hostPath, nfs }) => hostPath ?? nfs)) return claims;
  // The catalog has no data directories for applications, so all their writable mounts count.
  const ofApplications = (workload.pod.containers ?? [])
    .filter((container) => catalogEntryOf(container)?.application === 'with-pvc')
    .flatMap(({ volumeMounts = [] }) => volumeMounts.filter(({ readOnly }) => !readOnly))
    .map(({ name }) => locateVolume(name, workload));
  const others = [...serversIn(workload, application).flatMap(directoriesOf), ...ofApplications];
  return [...claims, ...others.flatMap(({ volume, source }) => (volume && source ? volume : []))];
}

/** The container's mounts of the volumes with data. */
export function keptMountsOf(running: ContainerInVersion) {
  const volumes = dataVolumeNamesOf(running);
  return (running.container.volumeMounts ?? []).filter(({ name }) => volumes.includes(name));
}

/**
 * For each workload with a successor, pairs its containers that have data with the containers that
 * replace them. A renamed PVC counts as kept, because the user will reassign the old volume to it.
 */
export function containerPairsOf(change: Change): readonly (readonly ContainerPair[])[] {
  const pairs = PAIRS.get(change) ?? findPairs(change);
  PAIRS.set(change, pairs);
  return pairs;
}

/** Cached, because five rules need the result. */
const PAIRS = new WeakMap<Change, ContainerPair[][]>();

function findPairs(change: Change): ContainerPair[][] {
  const { before, after } = change;
  const withoutClaims = [...before.workloads.values()]
    .filter(({ disks }) => disks.length === 0)
    .map((old) => ({ old, next: after.workloads.get(identityOf(old.object)) }));
  return [...successionsOf(change), ...withoutClaims].flatMap(({ old, next }) => {
    if (!next) return [];
    const pairs = (old.pod.containers ?? []).flatMap((container) => {
      const successor = successorContainerOf(container, next);
      if (!successor) return [];
      return {
        old: { container, workload: old, application: before },
        next: { container: successor, workload: next, application: after },
      };
    });
    return [pairs.filter(inheritsFiles)];
  });
}

function inheritsFiles({ old, next }: ContainerPair): boolean {
  const sources = (next.container.volumeMounts ?? []).map(
    ({ name }) => locateVolume(name, next.workload).source,
  );
  return keptMountsOf(old)
    .map(({ name }) => locateVolume(name, old.workload))
    .some(({ storage, source }) => storage === 'pvc' || sources.includes(source));
}

/** The containers and init containers that mount one of the volumes with data. */
export const containersWithFiles = ({
  workload,
  application,
}: ContainerInVersion): ContainerInVersion[] =>
  allContainers(workload)
    .map((container) => ({ container, workload, application }))
    .filter((entry) => keptMountsOf(entry).length > 0);

/** The command lines and scripts of these containers. */
export const scriptsOfDataContainers = (running: ContainerInVersion): string =>
  containersWithFiles(running)
    .flatMap(({ container, workload, application }) =>
      commandAndConfigTextsOf(container, workload, application),
    )
    .join('\n');

/**
 * Identifies the database by its image, or else by a variable that only one database has, such as
 * PGDATA.
 */
export function databaseIn({ container, workload, application }: ContainerInVersion) {
  const variables = variablesOf(container, workload, application);
  return (
    databaseOf(container) ??
    CATALOG.find(({ files }) => files?.variable && variables.has(files.variable))
  );
}
