// Pairs the containers of two versions that work on the same files.
import type { Container } from '../../../core/api/generated/types.ts';
import { CATALOG, databaseOf } from '../../catalog/plan/catalog.ts';
import type { Application } from './application.ts';
import type { Change } from './change.ts';
import { textsOf, variablesOf } from './data-paths.ts';
import { nextContainer, successionsOf } from './successors.ts';
import { allContainers, containersOn, mountsOf, type Workload } from './workload.ts';

/** A container in one version of the application. */
export interface Running {
  readonly container: Container;
  readonly workload: Workload;
  readonly application: Application;
}

export interface Heir {
  readonly old: Running;
  readonly next: Running;
}

/**
 * For each workload with a successor, its containers that have a PVC, each with the one that takes
 * over. A PVC with a new name counts too, because the user will give it the old volume.
 */
export function heirsOf(change: Change): Heir[][] {
  return successionsOf(change).flatMap(({ old, next }) => {
    if (!next) return [];
    const heirs = containersOn(old, old.disks).flatMap((container) => {
      const heir = nextContainer(container, next);
      if (!heir) return [];
      return {
        old: { container, workload: old, application: change.before },
        next: { container: heir, workload: next, application: change.after },
      };
    });
    return [heirs];
  });
}

/** Its command line, its configuration files, and its variables as `NAME=VALUE`. */
export function settingsText({ container, workload, application }: Running): string {
  const variables = [...variablesOf(container, workload, application)];
  return [
    ...textsOf(container, workload, application),
    ...variables.map(([name, value]) => `${name}=${value}`),
  ].join('\n');
}

/** The containers and init containers that mount one of the pod's PVCs. */
export const containersWithFiles = ({ workload, application }: Running): Running[] =>
  allContainers(workload)
    .filter((container) => workload.disks.some((disk) => mountsOf(container, disk).length > 0))
    .map((container) => ({ container, workload, application }));

/** The command lines and scripts of these containers. */
export const scriptsOnFiles = (running: Running): string =>
  containersWithFiles(running)
    .flatMap(({ container, workload, application }) => textsOf(container, workload, application))
    .join('\n');

/** By its image, or else by a variable that only one database has, such as PGDATA. */
export function databaseIn({ container, workload, application }: Running) {
  const variables = variablesOf(container, workload, application);
  return (
    databaseOf(container) ??
    CATALOG.find(({ files }) => files?.variable && variables.has(files.variable))
  );
}
