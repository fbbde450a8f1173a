// Finds databases whose files are on an emptyDir or in the container's own file system.
import type { Container, VolumeMount } from '../../../api/generated/types.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import type { Application } from '../application.ts';
import type { Rule } from '../change.ts';
import { dataPathsOf, isAboutData, placeOf } from '../data-paths.ts';
import type { Problem } from '../finding.ts';
import { settingsText } from '../kept-files.ts';
import { containersOn, type Workload } from '../workload.ts';

/** The name of a volume with scripts or settings may end in `-data` too. */
const isDataMount = ({ name, mountPath }: VolumeMount) =>
  /data/.test(name) &&
  !/(^|[/._-])(init\w*|scripts?|conf\w*|etc|certs?|tls|logs?|te?mp|run)([/._-]|$)/.test(
    `${name}/${mountPath}`,
  );

export const dataNotOnPvc: Rule = ({ after }) =>
  [...after.workloads.values()].flatMap((workload) => {
    // Further containers with the image of a database are usually its clients.
    const container = workload.pod.containers?.find(databaseOf);
    return (container && problemOf(container, workload, after)) ?? [];
  });

function problemOf(container: Container, workload: Workload, after: Application) {
  const database = databaseOf(container);
  const { object, disks, pod } = workload;
  if (!database || (database.mayBeCache && disks.length === 0)) return undefined;
  if (database.files?.noneIf?.test(settingsText({ container, workload, application: after })))
    return undefined;
  const settings = [...dataPathsOf(container, workload, after)].filter(([name]) =>
    isAboutData(name),
  );
  const ofDataVolumes = (container.volumeMounts ?? []).filter(isDataMount);
  // Without a setting, any volume on a PVC may be the one with the data.
  if (settings.length === 0 && containersOn(workload, disks).includes(container)) return undefined;
  const paths = [...settings.map(([, path]) => path), ...ofDataVolumes.map((one) => one.mountPath)];
  const storageOf = (path: string) => {
    const name = placeOf(container, path)?.volume;
    if (name === undefined) return "in the container's own file system";
    const isDisk = disks.some(({ volume }) => volume === name);
    const volume = pod.volumes?.find((one) => one.name === name);
    return !isDisk && volume?.emptyDir ? 'on an emptyDir' : undefined;
  };
  const [path] = paths;
  if (path === undefined || !(database.files?.variable ? [path] : paths).every(storageOf))
    return undefined;
  // With a command of its own and no volume, the image may only serve as a client.
  if (container.command && !placeOf(container, path) && disks.length === 0) return undefined;
  const message = `${database.name} keeps its files in ${path}, ${storageOf(path)}. They are lost with the pod.`;
  const steps = [{ how: `Switch persistence on, or mount a PVC at ${path}.` }];
  return { severity: 'warning', object, message, steps, scenarios: ['restart'] } satisfies Problem;
}
