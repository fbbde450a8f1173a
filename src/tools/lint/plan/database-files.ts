// Finds the directories of a database that are not on a PVC of its workload.
import type { Container, VolumeMount } from '../../../core/api/generated/types.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import type { Database } from '../../catalog/plan/database.ts';
import { directoryOf } from '../../catalog/plan/families.ts';
import type { Application } from './application.ts';
import { dataPathsOf, isAboutData, placeOf, valueOfOption } from './data-paths.ts';
import { settingsText, type Running } from './kept-files.ts';
import { containersOn, type Workload } from './workload.ts';

export interface Server extends Running {
  readonly database: Database;
}

export interface Directory {
  /** `files`, or a part of them such as `write-ahead log`. */
  readonly content: string;
  readonly path: string;
  readonly storage: 'container' | 'emptyDir' | 'ephemeral' | 'hostPath';
  /** Its name in the pod. */
  readonly volume: string | undefined;
}

export function serverIn(workload: Workload, application: Application): Server | undefined {
  // Further containers with the image of a database are usually its clients.
  const container = workload.pod.containers?.find(databaseOf);
  const database = container && databaseOf(container);
  return database && { database, container, workload, application };
}

/** The data directory comes first. A cache has none, and neither has a member without data. */
export function directoriesOffPvc(server: Server): Directory[] {
  const { database, workload } = server;
  if (database.mayBeCache && workload.disks.length === 0) return [];
  const settings = settingsText(server);
  if (database.files?.noneIf?.test(settings)) return [];
  const main = dataDirectoryOffPvc(server);
  if (!main && !hasPvc(server)) return [];
  const further = (database.files?.further ?? []).flatMap(({ content, setting }) => {
    const path = valueOfOption(setting, [settings]);
    return (path && directoryAt(path, content, server)) || [];
  });
  return main ? [main, ...further] : further;
}

export const hasPvc = ({ container, workload }: Running) =>
  containersOn(workload, workload.disks).includes(container);

/** Undefined on a PVC, and on any other volume that outlives both the pod and its node. */
function directoryAt(path: string, content: string, server: Server): Directory | undefined {
  const { disks, pod } = server.workload;
  const volume = placeOf(server.container, path)?.volume;
  if (volume === undefined) return { content, path, storage: 'container', volume };
  if (disks.some((disk) => disk.volume === volume)) return undefined;
  const source = pod.volumes?.find(({ name }) => name === volume);
  const storage = (['emptyDir', 'ephemeral', 'hostPath'] as const).find((one) => source?.[one]);
  return storage && { content, path, storage, volume };
}

function dataDirectoryOffPvc(server: Server): Directory | undefined {
  const { database, container, workload, application } = server;
  const settings = [...dataPathsOf(container, workload, application)].flatMap(([name, path]) =>
    isAboutData(name) ? path : [],
  );
  // Without a setting, any volume on a PVC may be the one with the data.
  if (settings.length === 0 && hasPvc(server)) return undefined;
  const paths = [...settings, ...mountPathsOf(container, ({ name }) => /data/.test(name))];
  if (paths.length === 0) return likelyDirectory(server);
  const candidates = database.files?.variable ? paths.slice(0, 1) : paths;
  const directories = candidates.map((path) => directoryAt(path, 'files', server));
  if (directories.includes(undefined)) return undefined;
  const directory = directories.find((one) => one?.storage === 'hostPath') ?? directories[0];
  // With a command of its own and no volume, the image may only serve as a client.
  const mayBeClient = container.command && workload.disks.length === 0;
  return mayBeClient && directory?.storage === 'container' ? undefined : directory;
}

/** If no name tells, a volume that was set up at a usual place for data has it. */
function likelyDirectory(server: Server): Directory | undefined {
  const { database, container } = server;
  const isUsual = ({ name, mountPath, readOnly }: VolumeMount) =>
    !readOnly &&
    (/data|storage/.test(`${name}/${mountPath}`) ||
      database.protocol?.dataPath?.test(mountPath) === true);
  return [directoryOf(container.image, database) ?? [], mountPathsOf(container, isUsual)]
    .flat()
    .map((path) => directoryAt(path, 'files', server))
    .find((one) => one?.storage === 'hostPath' || one?.storage === 'ephemeral');
}

/** The name of a volume with scripts or settings may end in `-data` too. */
const OTHER_FILES = /(^|[/._-])(init\w*|scripts?|conf\w*|etc|certs?|tls|logs?|te?mp|run)([/._-]|$)/;

const mountPathsOf = ({ volumeMounts = [] }: Container, isWanted: (one: VolumeMount) => boolean) =>
  volumeMounts
    .filter((one) => isWanted(one) && !OTHER_FILES.test(`${one.name}/${one.mountPath}`))
    .map(({ mountPath }) => mountPath);
