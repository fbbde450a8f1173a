// The part of data-left-behind about servers that can store their data in several ways.
import {
  backendOf,
  locateContainerPath,
  outlivesPod,
} from '../../../catalog/plan/data/data-directories.ts';
import { settingsText } from '../../../catalog/plan/data/data-paths.ts';
import {
  hasKnownImage,
  serversIn,
  successorAmong,
  type DatabaseContainer,
} from '../../../catalog/plan/data/servers.ts';
import { allContainers } from '../../../catalog/plan/data/workload.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { movesFiles } from '../moved-path.ts';

export const backendChanged: Rule = ({ before, after }) =>
  [...before.workloads].flatMap(([identity, workload]) => {
    const successor = after.workloads.get(identity);
    const servers = successor ? serversIn(successor, after).filter(hasKnownImage) : [];
    return serversIn(workload, before)
      .filter(hasKnownImage)
      .flatMap((old) => {
        const next = successorAmong(servers, old);
        return (next && (otherBackend(old, next) ?? otherDirectory(old, next))) ?? [];
      });
  });

function otherBackend(old: DatabaseContainer, next: DatabaseContainer): Problem | undefined {
  const { name, backends } = next.database;
  const [from, to] = [old, next].map((container) => backendOf(container, 'setting'));
  if (!backends || !from || !to || from === to || from === backends.inMemory) return undefined;
  const migrator = allContainers(next.workload).find((container) =>
    backends.migration.test(settingsText({ ...next, container })),
  );
  const but = migrator ? ` Container ${migrator.name} may migrate it.` : '';
  return {
    severity: migrator ? 'warning' : 'error',
    object: next.workload.object,
    message: `The storage backend of ${name} changes from ${from} to ${to}, which does not read the existing data, so the server starts uninitialized.${but}`,
    steps: [{ how: `Keep the backend ${from}.` }, { how: backends.advice }],
    scenarios: ['upgrade'],
  };
}

/**
 * Finds a backend whose configured directory changes. Other rules compare the mounts, but do not
 * read this setting.
 */
function otherDirectory(old: DatabaseContainer, next: DatabaseContainer): Problem | undefined {
  const [from, to] = [old, next].map((container) => backendOf(container, 'directory'));
  if (!from || !to || from === to) return undefined;
  const before = locateContainerPath(from, old);
  const after = locateContainerPath(to, next);
  // A directory with a `source`, such as a host path, is judged by `dataLeftOnNodes` instead.
  if (!outlivesPod(before) || before.source !== undefined) return undefined;
  if (before.volume === after.volume && before.inner === after.inner) return undefined;
  const disk = old.workload.disks.find(({ volume }) => volume === before.volume);
  const mayMove = disk && movesFiles({ ...old, disk }, { ...next, disk });
  const unless = mayMove ? ', unless a script moves them' : '';
  return {
    severity: mayMove ? 'warning' : 'error',
    object: next.workload.object,
    message: `${next.database.name} has its files in ${from}, but will use ${to}, so the server starts uninitialized${unless}.`,
    steps: [
      {
        how: `Keep the path ${from}, or stop the server and move the files before the upgrade, and accept this finding.`,
      },
    ],
    scenarios: ['upgrade'],
  };
}
