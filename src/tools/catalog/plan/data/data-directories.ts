// Answers where a workload keeps its data.
import type { Container, VolumeMount } from '../../../../core/api/generated/types.ts';
import { unmountedClaimTemplates } from '../../../../core/api/ordinal/unmounted-templates.ts';
import { databaseOf } from '../catalog.ts';
import type { FurtherFiles } from '../database.ts';
import { imageFamilyOf, imageVolumesOf, latestLayoutOf } from '../families.ts';
import { sourcesOfVolume, withSecrets, type ContainerInVersion } from './container-settings.ts';
import {
  dataPathsOf,
  isDataSetting,
  isBelow,
  volumePathOf,
  settingsText,
  directoryTextsOf,
  valueOfOption,
  variablesOf,
  usualDirectoryOf,
  withSubPaths,
} from './data-paths.ts';
import { hasKnownFiles } from './hidden-settings.ts';
import { namedConfigOf } from './named-config.ts';
import { commandLineOf, startsServerDirectly } from './server-commands.ts';
import { hasKnownImage, type DatabaseContainer } from './servers.ts';
import {
  allContainers,
  mountsOf,
  containersOn,
  type PvcVolume,
  type Workload,
} from './workload.ts';

/** `image` is a volume that the image declares, and `other` any further source, such as iSCSI. */
export type StorageType =
  | 'pvc'
  | 'hostPath'
  | 'nfs'
  | 'other'
  | 'ephemeral'
  | 'emptyDir'
  | 'image'
  | 'container';

export interface PathLocation {
  readonly storage: StorageType;
  /** The volume's name in the pod. */
  readonly volume?: string;
  /** The directory of the node, `SERVER:PATH` for NFS, or the path of the image's volume. */
  readonly source?: string;
  /** The path relative to the root of the volume, such as `/pgdata`. */
  readonly inner?: string;
}

export interface Directory extends PathLocation {
  /**
   * What the directory holds, for messages: `files`, or a part of them such as `write-ahead log`.
   */
  readonly content: string;
  /** In the container. If a Secret names it, this is `SECRET_PATH`. */
  readonly path: string;
  /** Only the names of settings or volumes suggest that the server has its data there. */
  readonly isGuess?: true;
  /** The path is that of the newest version, whose volume belongs at `mountPath`. */
  readonly ofLatest?: { readonly mountPath: string | undefined };
}

/** Takes the place of a path in messages and reports. */
export const SECRET_PATH = 'the directory that a Secret names';

/** A server that has run with its PVC at the path of an older version probably is that version. */
export const isGuessOfLatest = ({ ofLatest, isGuess }: Directory) => !!ofLatest && !!isGuess;

export const outlivesPod = ({ storage }: PathLocation) =>
  ['pvc', 'hostPath', 'nfs', 'other'].includes(storage);

/** Where a volume of the pods is. */
export function locateVolume(volume: string, { disks, pod }: Workload): PathLocation {
  if (disks.some((disk) => disk.volume === volume)) return { storage: 'pvc', volume };
  const { hostPath, nfs, emptyDir, ephemeral } =
    pod.volumes?.find(({ name }) => name === volume) ?? {};
  if (hostPath) return { storage: 'hostPath', volume, source: hostPath.path };
  if (nfs) return { storage: 'nfs', volume, source: `${nfs.server}:${nfs.path}` };
  return { storage: emptyDir ? 'emptyDir' : ephemeral ? 'ephemeral' : 'other', volume };
}

/** Where a path of a container is. */
export function locateContainerPath(
  path: string,
  { container, workload, application }: ContainerInVersion,
): PathLocation {
  const database = databaseOf(container);
  // The runtime mounts the image's VOLUME on top of a mount of a parent directory. A mount at the
  // VOLUME's own path replaces it.
  const declared = (database ? imageVolumesOf(container.image, database) : []).find(
    (volume) =>
      isBelow(path, volume) &&
      !container.volumeMounts?.some(
        ({ mountPath }) => isBelow(path, mountPath) && isBelow(mountPath, volume),
      ),
  );
  if (declared) return { storage: 'image', source: declared };
  const place = volumePathOf(withSubPaths(container, workload, application), path);
  if (!place) return { storage: 'container' };
  return { ...locateVolume(place.volume, workload), inner: place.path };
}

/** The pod's volume that would have the directory, if the image did not declare a volume there. */
export function coveredVolumeOf(
  { storage, path }: Directory,
  { container, workload }: DatabaseContainer,
) {
  const volume = storage === 'image' ? volumePathOf(container, path)?.volume : undefined;
  return workload.disks.some((disk) => disk.volume === volume) ? volume : undefined;
}

/**
 * Returns the server's data directories, with the main one first if it is known. Empty for a member
 * that stores no data.
 */
export function directoriesOf(server: DatabaseContainer): Directory[] {
  const shown = new Set(directoriesIn(server).map(({ path, inner }) => `${path} ${inner}`));
  return directoriesIn(withSecrets(server)).map(({ inner, ...directory }) => {
    if (shown.has(`${directory.path} ${inner}`)) return { ...directory, ...(inner && { inner }) };
    return isWrittenOut(directory.path, server) ? directory : { ...directory, path: SECRET_PATH };
  });
}

/** Whether a path is known without any Secret. */
function isWrittenOut(path: string, server: DatabaseContainer): boolean {
  const { directories = {}, inOtherRole } = server.database.files ?? {};
  const known = [...Object.values(directories), inOtherRole?.directory, usualDirectoryOf(server)];
  return known.includes(path) || namesPath(settingsText(server), path);
}

function directoriesIn(server: DatabaseContainer): Directory[] {
  const { files } = server.database;
  const settings = settingsText(server);
  if (files?.noneIf?.test(settings)) return [];
  if (!hasKnownImage(server)) return directoriesOfUnknownImage(server);
  const main = dataDirectoryOf(server, settings);
  if (!main && !hasPvc(server)) return [];
  const further = (files?.further ?? []).flatMap((part) => {
    const path = valueOfOption(part.setting, [settings]) ?? generatedPathOf(part, server);
    return path ? { content: part.content, path, ...locateContainerPath(path, server) } : [];
  });
  if (!main) return further;
  const parts = mountedParts(main, server);
  return parts ? [...parts, ...further] : [main, ...further, ...mountedInside(main, server)];
}

/** Undefined if the entrypoint does not run, or finds a setting or a file of the user. */
function generatedPathOf({ generated, setting }: FurtherFiles, server: DatabaseContainer) {
  const { container, database, workload } = server;
  if (!generated || imageFamilyOf(container.image, database) !== 'official') return undefined;
  if (container.command && !commandLineOf(server).includes('entrypoint')) return undefined;
  const isMounted = ({ name, mountPath }: VolumeMount) =>
    isBelow(generated.file, mountPath) &&
    // Only in an emptyDir that no other container fills is the file sure to be missing.
    (locateVolume(name, workload).storage !== 'emptyDir' ||
      allContainers(workload).some(
        (other) => other !== container && other.volumeMounts?.some((mount) => mount.name === name),
      ));
  const settings = settingsText(server);
  const isOverridden = setting.test(settings) || /\.cfg\b|CONF_DIR=|ZOOCFG/.test(settings);
  return isOverridden || container.volumeMounts?.some(isMounted) ? undefined : generated.directory;
}

/** Only the command tells where such a server has its files, and its image may differ from ours. */
function directoriesOfUnknownImage(server: DatabaseContainer): Directory[] {
  const option = server.database.files?.option;
  if (!option || server.recognizedBy === 'mount' || !hasOwnPvc(server)) return [];
  const path = valueOfOption(option, directoryTextsOf(server));
  return path === undefined ? [] : [{ ...filesAt(path, server), isGuess: true }];
}

/** The subdirectories with the data, if lasting volumes are mounted at them and not above them. */
function mountedParts(main: Directory, server: DatabaseContainer): Directory[] | undefined {
  const parts = Object.entries(server.database.files?.subdirectories ?? {}).map(
    ([name, content]) => ({ ...filesAt(`${main.path}/${name}`, server), content }),
  );
  return !outlivesPod(main) && parts.some(outlivesPod) ? parts : undefined;
}

/**
 * Finds temporary volumes that are mounted inside the data directory, and so hold a part of its
 * files.
 */
function mountedInside(main: Directory, server: DatabaseContainer): Directory[] {
  return (server.container.volumeMounts ?? []).flatMap(({ name, mountPath, readOnly }) => {
    if (readOnly || !isBelow(mountPath, main.path) || name === main.volume) return [];
    const inner = mountPath.slice(main.path.length).replaceAll(/^\/|\/$/g, '');
    const location = locateContainerPath(mountPath, server);
    const isData = !OTHER_FILES.test(inner) && !/cache|sock|plugin|dump|backup/.test(inner);
    return isData && ['emptyDir', 'ephemeral'].includes(location.storage) && outlivesPod(main)
      ? { content: `directory ${inner}`, path: mountPath, ...location, isGuess: true as const }
      : [];
  });
}

/** The data directories that a backup of the PVCs would miss. A cache has none. */
export function directoriesOffPvc(server: DatabaseContainer): Directory[] {
  if (server.database.mayBeCache && !hasOwnPvc(server)) return [];
  return directoriesOf(server).filter(({ storage }) => storage !== 'pvc');
}

export const hasPvc = ({ container, workload }: ContainerInVersion) =>
  containersOn(workload, workload.disks).includes(container);

/** The PVCs that are meant for the server, because it mounts them or no container does. */
export const ownDisksOf = ({ container, workload }: ContainerInVersion) =>
  workload.disks.filter(
    (disk) =>
      mountsOf(container, disk).length > 0 ||
      allContainers(workload).every((other) => mountsOf(other, disk).length === 0),
  );

export const hasOwnPvc = (server: ContainerInVersion) => ownDisksOf(server).length > 0;

/** The claim templates whose PVCs no container mounts. */
export function unmountedTemplatesOf({ object, disks }: Workload): PvcVolume[] {
  const unmounted = unmountedClaimTemplates(object);
  return disks.filter(({ template, volume }) => template && unmounted.includes(volume));
}

const filesAt = (path: string, server: DatabaseContainer): Directory => ({
  content: 'files',
  path,
  ...locateContainerPath(path, server),
});

function dataDirectoryOf(server: DatabaseContainer, settings: string): Directory | undefined {
  const { container, workload } = server;
  const path = backendOf(server, 'directory') ?? certainPathOf(server, settings);
  const likely = path === undefined ? likelyDirectoryOf(server) : undefined;
  const directory: Directory | undefined =
    path === undefined ? likely && { ...likely, isGuess: true } : filesOfVersion(path, server);
  // A container with a custom command and no volume may be using the database image only as a
  // client.
  const mayBeClient = container.command && workload.disks.length === 0;
  return mayBeClient && directory?.volume === undefined ? undefined : directory;
}

/** With a tag such as `latest`, a default directory is probably that of the newest version. */
function filesOfVersion(path: string, server: DatabaseContainer): Directory {
  const older = filesAt(path, server);
  const { directory = path, volume } =
    latestLayoutOf(server.container.image, server.database) ?? {};
  const isDefault = path === usualDirectoryOf(server) && !namesPath(settingsText(server), path);
  if (directory === path || !isDefault) return older;
  const newest = { ...filesAt(directory, server), ofLatest: { mountPath: volume } };
  return outlivesPod(older) ? { ...newest, isGuess: true } : newest;
}

/**
 * Reads the storage backend of a server that supports several. Undefined unless the manifests show
 * exactly one.
 */
export function backendOf(
  server: DatabaseContainer,
  part: 'setting' | 'directory',
): string | undefined {
  const pattern = server.database.backends?.[part];
  const found = pattern ? [...settingsText(server).matchAll(pattern)] : [];
  const [value, ...others] = new Set(found.map(([, name]) => name));
  return others.length === 0 ? value : undefined;
}

/** What the database's own option or variable says, or else the default of its image. */
function certainPathOf(server: DatabaseContainer, settings: string): string | undefined {
  const { database, container, workload, application } = server;
  const { option, variable } = database.files ?? {};
  const paths = dataPathsOf(container, workload, application);
  const usual = usualDirectoryOf(server);
  const given =
    (option && valueOfOption(option, directoryTextsOf(server))) ??
    (variable && paths.get(variable));
  if (given !== undefined && given !== usual) return given;
  // The default directory is trusted only for official images, or if the catalog knows the option
  // that moves it. Other image families use variables that the catalog does not know, but a PVC
  // that is mounted above their default directory was meant for that.
  const isKnown =
    option !== undefined ||
    imageFamilyOf(container.image, database) === 'official' ||
    (usual !== undefined && coveredVolumeOf(filesAt(usual, server), server) !== undefined);
  const isMoved = [...paths].some(([name, path]) => isDataSetting(name) && path !== usual);
  if (!isKnown || isMoved) return undefined;
  return mayBeRedirected(server, settings, usual) ? undefined : usual;
}

/**
 * All settings of a server that reads only the files which its command names, if the manifests have
 * each of them.
 */
function completeSettingsOf(server: DatabaseContainer): string | undefined {
  const { database, container, workload, application } = server;
  const isOfficial = imageFamilyOf(container.image, database) === 'official';
  if (!database.savesOnStop || !isOfficial || !startsServerDirectly(server)) return undefined;
  const { texts, isComplete } = namedConfigOf(server);
  const variables = variablesOf(container, workload, application);
  return isComplete ? [...texts, ...variables.values()].join('\n') : undefined;
}

const STARTS_WITH_FILE = /conf(?!igsvr)|\.cnf|(?<!entrypoint)\.sh\b/;
const SETTINGS_FOLDER = /conf|\.cnf|^\/etc\/my/;

/**
 * Whether the data directory may be chosen by a setting that cannot be read, because it has an
 * unknown form or is not in the manifests.
 */
export function mayBeRedirected(server: DatabaseContainer, settings: string, usual = ''): boolean {
  const { container, workload } = server;
  const { command = [], args = [], volumeMounts = [], workingDir } = container;
  if (workingDir) return true;
  const complete = completeSettingsOf(server);
  const line = [...command, ...args].join(' ');
  const mayReadMore = complete === undefined || /[$<]/.test(line);
  if (mayReadMore && STARTS_WITH_FILE.test(line)) return true;
  return volumeMounts.some((mount) => {
    const { name, mountPath } = mount;
    const volume = workload.pod.volumes?.find((candidate) => candidate.name === name);
    if (volume && (volume.projected ?? sourcesOfVolume(volume).length > 0))
      return !hasKnownFiles(mount, server) && SETTINGS_FOLDER.test(mountPath);
    const isElsewhere = !isBelow(usual, mountPath) && outlivesPod(locateVolume(name, workload));
    return isElsewhere && namesPath(complete ?? settings, mountPath);
  });
}

/** `/var/lib/postgresql` does not name `/var/lib/postgres`. */
function namesPath(text: string, path: string): boolean {
  const rests = text.split(path).slice(1);
  return rests.some((rest) => path.endsWith('/') || !/^\w/.test(rest));
}

/** Guesses from the names of settings and volumes, and picks the safest plausible directory. */
function likelyDirectoryOf(server: DatabaseContainer): Directory | undefined {
  const { database, container, workload, application } = server;
  const settings = [...dataPathsOf(container, workload, application)].flatMap(([name, path]) =>
    isDataSetting(name) ? path : [],
  );
  // Without a setting, any volume on a PVC may be the one with the data.
  if (settings.length === 0 && hasPvc(server)) return undefined;
  const paths = [...settings, ...mountPathsOf(container, ({ name }) => /data/.test(name))];
  if (paths.length === 0) return usualVolumeOf(server);
  const candidates = database.files?.variable ? paths.slice(0, 1) : paths;
  const directories = candidates.map((path) => filesAt(path, server));
  return (
    directories.find(({ storage }) => storage === 'pvc') ??
    directories.find(outlivesPod) ??
    directories[0]
  );
}

/** The fallback if no name matches: a volume that is mounted at a usual data path. */
function usualVolumeOf(server: DatabaseContainer): Directory | undefined {
  const { database, container } = server;
  const isUsual = ({ name, mountPath, readOnly }: VolumeMount) =>
    !readOnly &&
    (/data|storage/.test(`${name}/${mountPath}`) ||
      database.protocol?.dataPath?.test(mountPath) === true);
  return [usualDirectoryOf(server) ?? [], mountPathsOf(container, isUsual)]
    .flat()
    .map((path) => filesAt(path, server))
    .find(({ storage }) => ['hostPath', 'nfs', 'ephemeral'].includes(storage));
}

/**
 * Matches the names of volumes for scripts, settings and other files that are not data, even if the
 * name ends in `-data`.
 */
const OTHER_FILES = /(^|[/._-])(init\w*|scripts?|conf\w*|etc|certs?|tls|logs?|te?mp|run)([/._-]|$)/;

const mountPathsOf = ({ volumeMounts = [] }: Container, isWanted: (one: VolumeMount) => boolean) =>
  volumeMounts
    .filter((mount) => isWanted(mount) && !OTHER_FILES.test(`${mount.name}/${mount.mountPath}`))
    .map(({ mountPath }) => mountPath);
