// Finds the mount of a path that a container's log refuses, and the remedy that fits that mount.
import { claimNameOf } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Container, Pod, VolumeMount } from '../../../../core/api/generated/types.ts';
import { directoriesOf } from '../../../catalog/plan/data/data-directories.ts';
import { dataPathsOf, isBelow, isDataSetting } from '../../../catalog/plan/data/data-paths.ts';
import { serversIn } from '../../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../../catalog/plan/data/workload.ts';
import type { Refusal } from './refusal-in-log.ts';

export interface PathRemedy {
  readonly cause: 'mount' | 'owner';
  readonly advice: string;
  /** The catalog may know better what this database needs on its volume. */
  readonly isGeneral?: true;
}

export function remedyForRefusal(
  refusal: Refusal,
  pod: Pod,
  container: Container,
): PathRemedy | undefined {
  const { path = '' } = refusal;
  const mount = (container.volumeMounts ?? [])
    .filter(({ mountPath }) => isBelow(path, mountPath))
    .toSorted((left, right) => right.mountPath.length - left.mountPath.length)[0];
  if (mount) return remedyOnVolume(refusal, pod, mount);
  if (/^\/(proc|sys|dev)\b/.test(path)) return undefined;
  const advice = adviceInImage(refusal, pod, container);
  return advice === undefined ? undefined : { cause: 'mount', advice };
}

function remedyOnVolume(refusal: Refusal, pod: Pod, mount: VolumeMount): PathRemedy | undefined {
  const { kind, path } = refusal;
  const { name, mountPath } = mount;
  const volume = pod.spec?.volumes?.find((candidate) => candidate.name === name);
  if (volume?.secret ?? volume?.configMap ?? volume?.projected ?? volume?.downwardAPI) {
    const source = volume.secret ? 'a Secret' : volume.configMap ? 'a ConfigMap' : 'the API';
    const advice = `${path} comes from ${source}, through the volume ${name}. ${configAdvice(refusal, pod)}`;
    return { cause: 'mount', advice };
  }
  if (kind === 'read-only' && (mount.readOnly || volume?.persistentVolumeClaim?.readOnly)) {
    const advice = `The volume ${name} is mounted read-only at ${mountPath}. If this container may write to it, remove readOnly from the mount and from the volume.`;
    return { cause: 'mount', advice };
  }
  if (!volume || !claimNameOf(pod, volume)) return undefined;
  const general = {
    'read-only': `The volume at ${mountPath} is read-only, although the pod does not ask for that. A node does that after errors of the storage, so check the storage and the node's kernel log. A new pod then mounts the volume again.`,
    mode: `The program rejects the mode or the owner of ${path}. Correct that with chmod or chown in an init container, and keep that step, because fsGroup makes the files group-writable at each start.`,
    denied: `The files under ${mountPath} belong to another user. For a new volume, set fsGroup in the pod's securityContext. For existing files, change their owner with chown in an init container.`,
  };
  return { cause: kind === 'denied' ? 'owner' : 'mount', advice: general[kind], isGeneral: true };
}

function configAdvice({ kind, allowsGroup }: Refusal, { spec }: Pod): string {
  const copy = 'Let an init container copy the file to an emptyDir';
  const use = 'and point the program at the copy';
  if (kind === 'read-only') return `Such a volume is always read-only. ${copy}, ${use}.`;
  if (kind === 'denied')
    return "Its mode does not let the container's user use it. Set fsGroup, and defaultMode: 0440, or 0550 for a script.";
  if (allowsGroup)
    return 'The program accepts a key of root that only its group can read, so set fsGroup, and defaultMode: 0640.';
  const why =
    spec?.securityContext?.fsGroup === undefined
      ? 'The program rejects its mode or its owner, which is always root.'
      : 'The program rejects its mode, because fsGroup makes it group-readable whatever defaultMode says.';
  return `${why} ${copy} as the program's user and run chmod 600 on it, ${use}.`;
}

function adviceInImage(refusal: Refusal, pod: Pod, container: Container): string | undefined {
  const { kind, path, isCreation } = refusal;
  if (kind === 'read-only' && container.securityContext?.readOnlyRootFilesystem) {
    const why = `With readOnlyRootFilesystem, the container cannot write to ${path ?? 'its own file system'}.`;
    return `${why} ${placeAdvice(refusal, dataDirectoriesOf(pod, container))}`;
  }
  if (kind !== 'denied' || path === undefined || !isCreation) return undefined;
  const why = `${path} is on no volume, and the container's user may not write to that part of the image.`;
  return `${why} ${placeAdvice(refusal, dataDirectoriesOf(pod, container))}`;
}

/** An emptyDir at one of these would hide programs or settings. */
const OF_SYSTEM =
  /^(\/(etc|opt|var|var\/lib|home|app|(usr\/(local\/)?)?(s?bin|lib|etc|share)|usr|usr\/local))?$/;
const TEMPORARY = /^(\/var)?\/tmp(?=\/|$)/;
const SHORT_LIVED = /^(\/var)?\/(tmp|run|cache|log|lock)(\/|$)|\/\.?(te?mp|cache|run)(\/|$)/;
/** The settings of an unknown program, or those in a ConfigMap, are not known here. */
const LIKE_DATA = /^\/(var\/lib|srv|mnt|bitnami)\/|data|storage|\/db(\/|$)|\.(db|sqlite3?|wal)$/i;

/** An emptyDir at or above a data directory would lose the data with the pod. */
function placeAdvice({ path, isDirectory }: Refusal, data: readonly string[]): string {
  if (path === undefined)
    return 'The log names no directory. Data needs a PVC, and only sockets and temporary files may be on a volume that ends with the pod.';
  const own = data.find((directory) => isBelow(path, directory));
  if (own !== undefined) return `That is in its data directory, so mount a PVC at ${own}.`;
  const directory =
    TEMPORARY.exec(path)?.[0] ?? (isDirectory ? path : path.slice(0, path.lastIndexOf('/')));
  const elsewhere = 'let the program write that file to another directory, such as one on its PVC';
  const below = data.find((candidate) => isBelow(candidate, directory));
  if (OF_SYSTEM.test(directory))
    return `A volume at ${directory || '/'} would hide the files of the image, so ${elsewhere}.`;
  if (below !== undefined) return `Its data is in ${below}, below ${directory}, so ${elsewhere}.`;
  if (SHORT_LIVED.test(directory)) return `Mount an emptyDir at ${directory}.`;
  if (LIKE_DATA.test(path))
    return `That looks like data, which must outlast the pod, so mount a PVC at ${directory}.`;
  return `If the files in ${directory} need not outlast the pod, mount an emptyDir at ${directory}, which hides what the image has there. Otherwise mount a PVC.`;
}

/** What the catalog or the settings call a data directory, and where the PVCs are mounted. */
function dataDirectoriesOf(pod: Pod, container: Container): string[] {
  const workload = podWorkloadOf(pod);
  const known = { objects: new Map() };
  const ofServers = serversIn(workload, known)
    .filter((server) => server.container.image === container.image)
    .flatMap(directoriesOf)
    .map(({ path }) => path);
  const ofSettings = [...dataPathsOf(container, workload, known)].flatMap(([name, path]) =>
    isDataSetting(name) ? path : [],
  );
  const ofClaims = (container.volumeMounts ?? [])
    .filter(({ name }) => workload.disks.some(({ volume }) => volume === name))
    .map(({ mountPath }) => mountPath);
  return [...ofServers, ...ofSettings, ...ofClaims];
}
