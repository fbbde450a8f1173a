// Finds databases whose files are deleted with their pod.
import type { Rule } from '../change.ts';
import { directoriesOffPvc, hasPvc, serverIn, type Server } from '../database-files.ts';
import type { Problem } from '../finding.ts';

const PLACES = {
  container: "in the container's own file system",
  emptyDir: 'on an emptyDir',
  ephemeral: 'on an ephemeral volume',
};

export const dataNotOnPvc: Rule = ({ after }) =>
  [...after.workloads.values()].flatMap((workload) => {
    const server = serverIn(workload, after);
    return server ? problemsOf(server).slice(0, 1) : [];
  });

const problemsOf = (server: Server) =>
  directoriesOffPvc(server).flatMap(({ content, path, storage }): Problem[] => {
    if (storage === 'hostPath') return [];
    const isAll = content === 'files';
    const [they, them] = isAll ? ['They are', 'them'] : ['It is', 'it'];
    const backups = hasPvc(server) ? `, and backups of the PVC lack ${them}` : '';
    const message = `${server.database.name} keeps its ${content} in ${path}, ${PLACES[storage]}. ${they} lost with the pod${backups}.`;
    const how = isAll
      ? `Switch persistence on, or mount a PVC at ${path}.`
      : `Keep the ${content} on the PVC of the data, or mount another PVC at ${path}. If the database already runs, dump its data before its pod is replaced.`;
    const { object } = server.workload;
    const problem = { object, message, steps: [{ how }], directory: isAll ? undefined : path };
    return [{ severity: 'warning', ...problem, scenarios: ['restart'] }];
  });
