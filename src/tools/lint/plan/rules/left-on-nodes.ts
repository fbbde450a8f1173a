// Finds databases that keep their files in a hostPath volume, and will look for them elsewhere.
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import { directoryOf } from '../../../catalog/plan/families.ts';
import type { Rule } from '../change.ts';
import { comparablePathsOf, DATA_DIRECTORY, placeOf, withSubPaths } from '../data-paths.ts';
import type { Problem } from '../finding.ts';
import type { Running } from '../kept-files.ts';
import { nextContainer } from '../successors.ts';

export const leftOnNodes: Rule = ({ before, after }) =>
  [...before.workloads].flatMap(([identity, old]) => {
    // Further containers with the image of a database are usually its clients.
    const container = old.pod.containers?.find(databaseOf);
    const next = after.workloads.get(identity);
    const heir = container && next && nextContainer(container, next);
    if (!heir || !old.pod.volumes?.some(({ hostPath }) => hostPath)) return [];
    return (
      problemOf(
        { container, workload: old, application: before },
        { container: heir, workload: next, application: after },
      ) ?? []
    );
  });

function problemOf(old: Running, next: Running): Problem | undefined {
  const database = databaseOf(old.container);
  const [from, to] = [old, next].map(filesOf);
  if (!database || from?.onNode === undefined || !to || from.onNode === to.onNode) return undefined;
  // The volume of a PVC may be the same directory.
  const isCertain = !database.mayBeCache && !to.isOnPvc;
  const where = to.onNode ?? (to.isOnPvc ? 'a PVC' : 'no hostPath volume');
  const how = `Keep the files at ${from.onNode}, or stop the database and move them before the upgrade, and accept this finding.`;
  return {
    severity: isCertain ? 'error' : 'warning',
    object: next.workload.object,
    message: `${database.name} has its files in ${from.onNode} on its node, but will use ${where}. It ${to.isOnPvc ? 'may' : 'will'} start without its data.`,
    steps: [{ how }],
  };
}

/** Undefined if the data directory is not known. */
function filesOf({ container, workload, application }: Running) {
  const database = databaseOf(container);
  const directory =
    comparablePathsOf(container, workload, application).get(DATA_DIRECTORY) ??
    (database && directoryOf(container.image, database));
  if (directory === undefined) return undefined;
  const place = placeOf(withSubPaths(container, workload, application), directory);
  const root = workload.pod.volumes?.find(({ name }) => name === place?.volume)?.hostPath?.path;
  return {
    onNode: root && `/${`${root}${place?.path}`.split('/').filter(Boolean).join('/')}`,
    isOnPvc: workload.disks.some(({ volume }) => volume === place?.volume),
  };
}
