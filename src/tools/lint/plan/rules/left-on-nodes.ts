// Finds databases that keep their files on a host path or on NFS, and will look for them elsewhere.
import { backendOf, locateContainerPath } from '../../../catalog/plan/data/data-directories.ts';
import { comparablePathsOf, DATA_DIRECTORY } from '../../../catalog/plan/data/data-paths.ts';
import {
  hasKnownImage,
  serversIn,
  successorAmong,
  type DatabaseContainer,
} from '../../../catalog/plan/data/servers.ts';
import { defaultDataDirectoryOf } from '../../../catalog/plan/families.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';

export const dataLeftOnNodes: Rule = ({ before, after }) =>
  [...before.workloads].flatMap(([identity, workload]) => {
    const successor = after.workloads.get(identity);
    if (!successor || !workload.pod.volumes?.some(({ hostPath, nfs }) => hostPath ?? nfs))
      return [];
    const servers = serversIn(successor, after).filter(hasKnownImage);
    return serversIn(workload, before)
      .filter(hasKnownImage)
      .flatMap((old) => {
        const next = successorAmong(servers, old);
        return (next && problemOf(old, next)) ?? [];
      });
  });

function problemOf(old: DatabaseContainer, next: DatabaseContainer): Problem | undefined {
  const { database } = old;
  const [from, to] = [old, next].map(filesOf);
  if (from?.place === undefined || !to || from.place === to.place) return undefined;
  // The volume of a PVC may be the same directory, and an NFS share may have several names.
  const mayBeSame = to.storage === 'pvc' || (to.place && [from, to].some(isOnNfs));
  const [there, kind] = isOnNfs(from) ? ['on NFS', 'NFS'] : ['on its node', 'hostPath'];
  const where = to.place ?? (to.storage === 'pvc' ? 'a PVC' : `no ${kind} volume`);
  const how = `Keep the files at ${from.place}, or stop the database and move them before the upgrade, and accept this finding.`;
  return {
    severity: database.mayBeCache || mayBeSame ? 'warning' : 'error',
    object: next.workload.object,
    message: `${database.name} has its files in ${from.place} ${there}, but will use ${where}. It ${mayBeSame ? 'may' : 'will'} start without its data.`,
    steps: [{ how }],
  };
}

const isOnNfs = ({ storage }: { storage: string }) => storage === 'nfs';

/** Undefined if the data directory is not known. */
function filesOf(server: DatabaseContainer) {
  const { container, workload, application, database } = server;
  const directory =
    backendOf(server, 'directory') ??
    comparablePathsOf(container, workload, application).get(DATA_DIRECTORY) ??
    defaultDataDirectoryOf(container.image, database);
  if (directory === undefined) return undefined;
  const { storage, volume, source, inner } = locateContainerPath(directory, server);
  const place = volume && source && `${source}${inner}`.replaceAll(/\/+/g, '/');
  return { storage, place: place?.replace(/(?<=.)\/$/, '') };
}
