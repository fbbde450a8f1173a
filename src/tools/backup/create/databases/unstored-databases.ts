// Finds the known databases whose files are on a lasting volume that no backup stores, such as a
// hostPath or an NFS share that the pod names directly.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { matches } from '../../../../core/api/meta/labels.ts';
import {
  titleOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { shellWord } from '../../../../core/base/pure/shell-words.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import {
  directoriesOf,
  hasPvc,
  locateContainerPath,
  SECRET_PATH,
  type Directory,
} from '../../../catalog/plan/data/data-directories.ts';
import {
  ACCEPT_ANNOTATION,
  ACCEPT_DATA_OUTSIDE,
  acceptsDataOutside,
  fileNamesOf,
  isGuess,
  type DataOutside,
} from '../../../catalog/plan/data/data-outside.ts';
import { storesNothing } from '../../../catalog/plan/data/persistence.ts';
import { serversIn, type DatabaseContainer } from '../../../catalog/plan/data/servers.ts';
import {
  workloadOf,
  type KnownObjects,
  type Workload,
} from '../../../catalog/plan/data/workload.ts';
import { askContainer } from '../../../stops/ask-container.ts';
import type { LookResult } from '../../../stops/plan/finding-states.ts';
import type { LeftOutItem } from '../../format/backup-format.ts';
import { missingDatabaseOf } from '../../format/partial.ts';
import { sharedVolumesOf, volumeText } from '../../objects/shared-volumes.ts';
import { scopesOfUsers } from '../../objects/volume-records.ts';

/** Deep enough for `18/docker/global/pg_control`, and shallow enough for a large share. */
const DEPTH_MAX = 5;

/** Looks in the running container whether the server has files in the directory. */
export async function lookInDirectory(
  cluster: OpenCluster,
  { pod, outside }: { readonly pod: Pod; readonly outside: DataOutside },
  work: OperationContext,
): Promise<LookResult> {
  const { server, directory } = outside;
  const names = fileNamesOf(outside) ?? (directory.isGuess ? [] : ['*']);
  if (names.length === 0 || directory.path === SECRET_PATH) return 'not-examined';
  const tests = names.map((name) => `-name ${shellWord(name)}`).join(' -o ');
  // The directory may be a link to a PVC, so the first line has its real path.
  const script = `cd -P ${shellWord(directory.path)} && pwd -P && find . -maxdepth ${DEPTH_MAX} -type f \\( ${tests} \\) -print -quit`;
  const [real, file] =
    (await askContainer(cluster, { pod, container: server.container, script }, work)) ?? [];
  if (!real) return 'not-examined';
  return file && locateContainerPath(real, server).storage !== 'pvc' ? 'found' : 'absent';
}

/** `audit` reports such a volume as `no-backup`. */
const isAccepted = (object: KubernetesObject) =>
  acceptsDataOutside(object) ||
  !!object.metadata.annotations?.[`${ACCEPT_ANNOTATION}no-backup`]?.trim();

/** The kubelet runs a static pod from a file, so no restore brings it back. */
const isStaticPod = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined;

export async function unstoredDatabases(
  cluster: OpenCluster,
  { objects, known }: { objects: readonly KubernetesObject[]; known: KnownObjects },
  work: OperationContext,
): Promise<LeftOutItem[]> {
  const items: LeftOutItem[] = [];
  for (const object of objects) {
    const workload = workloadOf(object);
    const volumes = workload ? sharedVolumesOf({ containers: [], ...workload.pod }) : [];
    if (!workload || volumes.length === 0 || isAccepted(object) || isStaticPod(object)) continue;
    for (const server of serversIn(workload, known).filter((one) => !storesNothing(one))) {
      const directory = await unstoredDirectoryOf(cluster, server, work);
      const volume = volumes.find(({ name }) => name === directory?.volume);
      if (!directory || !volume) continue;
      const reason = `${server.database.name} keeps its ${directory.content} on the ${volumeText(volume)}, and only the data of PVCs is stored. Move the data to a PVC. If you back it up in another way, give ${titleOf(object)} the annotation ${ACCEPT_DATA_OUTSIDE}, whose value is your reason`;
      const scopes = scopesOfUsers(namespaceOf(object), [object]);
      items.push(missingDatabaseOf(object, { reason, scopes }));
      break;
    }
  }
  return items;
}

/** A guess counts if the server's files are seen there, or if it has no other lasting volume. */
async function unstoredDirectoryOf(
  cluster: OpenCluster,
  server: DatabaseContainer,
  work: OperationContext,
): Promise<Directory | undefined> {
  const { workload, container } = server;
  const shared = sharedVolumesOf({ ...workload.pod, containers: [container], initContainers: [] });
  const isShared = ({ volume }: Pick<Directory, 'volume'>) =>
    shared.some(({ name }) => name === volume);
  const named = directoriesOf(server).filter(isShared);
  const certain = named.find((directory) => !isGuess(directory, server));
  if (certain) return certain;
  // A script may name any directory. Beside a PVC, a share is more likely to hold dumps.
  const mounted = (hasPvc(server) ? [] : (container.volumeMounts ?? []))
    .map(({ mountPath: path }) => ({
      content: 'files',
      path,
      ...locateContainerPath(path, server),
    }))
    .filter(isShared)
    .map((directory) => ({ ...directory, isGuess: true as const }));
  if (named.length + mounted.length === 0) return undefined;
  const pods = await listPods(cluster.client, workload.namespace);
  const pod = pods.find((one) => one.status?.phase === 'Running' && isPodOfWorkload(one, workload));
  for (const directory of [...named, ...mounted]) {
    const outside = { server, directory, isCertain: false };
    const look = pod ? await lookInDirectory(cluster, { pod, outside }, work) : 'not-examined';
    const isOnlyVolume = named.includes(directory) && !hasPvc(server);
    if (look === 'found' || (look === 'not-examined' && isOnlyVolume)) return directory;
  }
  return undefined;
}

function isPodOfWorkload(pod: Pod, { object, selector }: Workload): boolean {
  const parsed = parsedSelector(selector);
  return parsed ? matches(parsed, pod.metadata.labels) : nameOf(pod) === nameOf(object);
}
