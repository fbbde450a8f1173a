// Finds a database that has a PVC, but keeps its files where they are lost with its pod.
import { isNonRoot, lowerSubPath } from '../../../../core/api/core/volume/lower-sub-path.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { imageFamilyOf } from '../families.ts';
import { withSecrets } from './container-settings.ts';
import {
  coveredVolumeOf,
  directoriesOffPvc,
  hasOwnPvc,
  hasPvc,
  mayBeRedirected,
  outlivesPod,
  type Directory,
} from './data-directories.ts';
import { directoryTextsOf, isBelow, settingsText, valueOfOption } from './data-paths.ts';
import { hasHiddenSettings } from './hidden-settings.ts';
import { commandLineOf, startsServerDirectly } from './server-commands.ts';
import type { DatabaseContainer } from './servers.ts';
import { allContainers, mountsOf } from './workload.ts';

/**
 * The prefix of the annotation that accepts a finding of `lint`. The name of a rule follows it, and
 * the annotation's value is the reason.
 */
export const ACCEPT_ANNOTATION = 'lint.ordinal.dev/accept-';

export const ACCEPT_DATA_OUTSIDE = `${ACCEPT_ANNOTATION}data-not-on-pvc`;

export const acceptsDataOutside = ({ metadata }: KubernetesObject) =>
  !!metadata.annotations?.[ACCEPT_DATA_OUTSIDE]?.trim();

export interface DataOutside {
  readonly server: DatabaseContainer;
  readonly directory: Directory;
  /** False if the path is a guess, or depends on a container runtime that is not known. */
  readonly isCertain: boolean;
}

/**
 * These runtimes mount a volume that the image declares on top of a volume of the pod. The sandbox
 * does so only with `--image-volumes anonymous`, which its version then shows.
 */
const COVERS_MOUNTS = /^(containerd|docker):|^sandbox:.*\.image-volumes$/;
/** A plain process has no file system of its own, and does not run the image. */
const PLAIN_PROCESS = /^process:/;

/** `runtime` is the `containerRuntimeVersion` of the pod's node, if that is known. */
export function dataOutsidePvc(server: DatabaseContainer, runtime = ''): DataOutside | undefined {
  return server.workload.disks.length === 0 ? undefined : dataLostWithPod(server, runtime);
}

/** The same, also for a pod that has no PVC at all. */
export function dataLostWithPod(server: DatabaseContainer, runtime = ''): DataOutside | undefined {
  const directory = directoriesOffPvc(server).find((candidate) => !outlivesPod(candidate));
  if (!directory) return undefined;
  const isMeant = hasOwnPvc(server) || server.workload.disks.length === 0;
  return { server, directory, isCertain: isMeant && !isGuess(directory, server, runtime) };
}

/** Whether the directory may be on a lasting volume after all, or may not be the server's. */
export function isGuess(directory: Directory, given: DatabaseContainer, runtime = ''): boolean {
  const server = withSecrets(given);
  if (directory.isGuess || !startsServerDirectly(server) || hasHiddenSettings(server)) return true;
  if (PLAIN_PROCESS.test(runtime) || mayBeLinked(directory, server)) return true;
  if (coveredVolumeOf(directory, server) !== undefined && !COVERS_MOUNTS.test(runtime)) return true;
  const { container, database } = server;
  // Only an official image with its own entrypoint is known to obey the setting that names a path.
  const isStock = !container.command && imageFamilyOf(container.image, database) === 'official';
  return !isStock && mayBeRedirected(server, settingsText(server), directory.path);
}

/** A command of the pod creates a symbolic link on the way to the directory. */
function mayBeLinked({ path }: Directory, { workload }: DatabaseContainer): boolean {
  return allContainers(workload).some((container) =>
    [...commandLineOf({ container }).matchAll(/\bln +-\w*s\w* +\S+ +["']?(\/[\w./-]+)/g)].some(
      ([, link = '']) => isBelow(path, link),
    ),
  );
}

function placeText(directory: Directory, server: DatabaseContainer): string {
  if (directory.storage === 'emptyDir') return 'on an emptyDir';
  if (directory.storage === 'ephemeral') return 'on an ephemeral volume';
  const covered = coveredVolumeOf(directory, server);
  return covered === undefined
    ? "in the container's own file system"
    : `on a volume that its image declares. With containerd, that volume at ${directory.source} covers the pod's volume ${covered}`;
}

/** Such as `PostgreSQL keeps its files in /var/lib/postgresql/data, on an emptyDir`. */
export function locationText({ directory, server, isCertain }: DataOutside): string {
  const verb = isCertain && !directory.ofLatest ? 'keeps' : 'probably keeps';
  return `${server.database.name} ${verb} its ${directory.content} in ${directory.path}, ${placeText(directory, server)}`;
}

export function lossText({ directory, server, isCertain }: DataOutside): string {
  const isAll = directory.content === 'files';
  const backups = hasPvc(server) ? `, and backups of the PVC lack ${isAll ? 'them' : 'it'}` : '';
  return `${isAll ? 'The files are' : 'It is'} ${isCertain ? '' : 'then '}lost with the pod${backups}.`;
}

/** The shell patterns for the names of the files in one of the server's directories. */
export function fileNamesOf({ directory: { content }, server }: DataOutside) {
  const { names, further } = server.database.files ?? {};
  return content === 'files' ? names : further?.find((part) => part.content === content)?.names;
}

/** How to see where the server writes, as a clause. Undefined if the path is not a guess. */
export function checkAdvice(outside: DataOutside): string | undefined {
  const { directory, server, isCertain } = outside;
  if (isCertain && !directory.ofLatest) return undefined;
  const query = directory.content === 'files' ? server.database.files?.query : undefined;
  const [name] = fileNamesOf(outside) ?? [];
  const search = `\`find / ${name ? `-name '${name}'` : '-xdev -type f -mmin -60'}\` in its container`;
  return `see where the server writes, with ${query ? `the query \`${query}\`` : search}`;
}

export function mountAdvice({ directory, server }: DataOutside): string {
  const { content, path, storage, source, ofLatest } = directory;
  if (content !== 'files')
    return `keep the ${content} on the PVC of the data, or mount another PVC at ${path}`;
  const mountPath = ofLatest?.mountPath ?? (storage === 'image' ? source : path);
  if (server.workload.disks.length === 0)
    return `switch persistence on, or mount a PVC at ${mountPath}`;
  return `mount the PVC at ${mountPath}${mountDetails(mountPath ?? path, directory, server)}`;
}

/** What the server needs besides the new path, in order to accept the directory that it gets. */
function mountDetails(mountPath: string, { path }: Directory, server: DatabaseContainer): string {
  const { container, workload, database } = server;
  const family = imageFamilyOf(container.image, database) ?? '';
  const { startsAsUser, mustOwn, variable, option } = database.files ?? {};
  const isUser =
    isNonRoot(container, workload.pod) || !!startsAsUser || ['Bitnami', 'Percona'].includes(family);
  const above = workload.disks
    .flatMap((disk) => mountsOf(container, disk))
    .filter((mount) => isBelow(mountPath, mount.mountPath) && !isBelow(mount.mountPath, mountPath))
    .toSorted((left, right) => right.mountPath.length - left.mountPath.length)[0];
  const subPath = above ? ` with ${lowerSubPath(above, mountPath, isUser)}` : '';
  // The root of a mount belongs to root, and that of a new file system has lost+found.
  const needsOwn = mustOwn && path === mountPath && path.startsWith('/') && (isUser || !above);
  if (!needsOwn) return subPath;
  const isOfOption = option && valueOfOption(option, directoryTextsOf(server));
  return `${subPath} and set ${(!isOfOption && variable) || 'its data directory'} to ${path}/pgdata`;
}
