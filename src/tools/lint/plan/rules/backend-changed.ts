// The part of data-left-behind about servers that can store their data in several ways.
import type { Rule } from '../change.ts';
import { serverIn, type Server } from '../data-directories.ts';
import { settingsText } from '../data-paths.ts';
import type { Problem } from '../finding.ts';
import { allContainers } from '../workload.ts';

export const backendChanged: Rule = ({ before, after }) =>
  [...before.workloads].flatMap(([identity, workload]) => {
    const successor = after.workloads.get(identity);
    const [old, next] = [serverIn(workload, before), successor && serverIn(successor, after)];
    return (old && next && problemOf(old, next)) ?? [];
  });

function problemOf(old: Server, next: Server): Problem | undefined {
  const { name, backends } = next.database;
  const [from, to] = [old, next].map(backendOf);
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

/** Undefined unless the manifests show exactly one. */
function backendOf(server: Server): string | undefined {
  const setting = server.database.backends?.setting;
  const found = setting ? [...settingsText(server).matchAll(setting)] : [];
  const [backend, ...others] = new Set(found.map(([, name]) => name));
  return others.length === 0 ? backend : undefined;
}
