// Finds the database files of any program that a stop would erase, because they are in its
// container while its PVCs are empty. An empty PVC alone is no loss, and neither are scratch files.
import { containerStatusOf } from '../../core/api/core/pod/container-status.ts';
import type { Container, Pod } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { parseTime } from '../../core/base/pure/time.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';
import { serversOfPod } from '../catalog/plan/data/servers.ts';
import { allContainers, mountsOf, podWorkloadOf } from '../catalog/plan/data/workload.ts';
import { askContainer, searchContainer } from './ask-container.ts';
import { runsHostPrograms } from './plan/floating-tag.ts';
import type { StopObjection } from './plan/stop-facts.ts';
import { anyFileScript, strayFilesScript } from './plan/stray-files.ts';

type Work = Pick<OperationContext, 'signal'>;

/** A runtime may record the start of a container after its program has written a file. */
const START_DELAY_MS_MAX = 5000;

/**
 * It only reads, and creates no helper pod. A search that runs out of time objects with a guess.
 * One that cannot run finds nothing, so it throws only if the operation is aborted.
 */
export async function findStrayDatabase(
  cluster: OpenCluster,
  { pod, timeoutMs }: { pod: Pod; timeoutMs?: number | undefined },
  work: Work,
): Promise<StopObjection | undefined> {
  if (!(await hasOnlyEmptyPvcs(cluster, pod, work))) return undefined;
  const servers = serversOfPod(pod.spec ?? {});
  let unfinished: StopObjection | undefined;
  for (const container of allContainers(podWorkloadOf(pod))) {
    const sinceMs = firstWriteMs(pod, container);
    if (sinceMs === undefined) continue;
    const database = servers.find((server) => server.container === container)?.database;
    const isHost = runsHostPrograms(pod, container);
    const hostPodCreatedMs = isHost ? parseTime(pod.metadata.creationTimestamp) : undefined;
    const script = strayFilesScript(container, { sinceMs, database, hostPodCreatedMs });
    const files = await searchContainer(cluster, { pod, container, script, timeoutMs }, work);
    if (files === 'timed-out') unfinished ??= unfinishedSearch(pod, container, timeoutMs);
    else if (files?.length)
      return {
        message: `pod ${nameOf(pod)} loses its data when it stops, because it has no data on a PVC, and its container ${container.name} has database files outside its volumes: ${[...new Set(files)].join(', ')}`,
        remedy:
          'take a dump or a copy of that database first, then make the program write to the PVC, and load the data there',
      };
  }
  return unfinished;
}

const unfinishedSearch = (pod: Pod, container: Container, timeoutMs: number | undefined) => ({
  message: `pod ${nameOf(pod)} may lose its data when it stops, because it has no data on a PVC, and the search for database files in its container ${container.name} ran out of time`,
  remedy: `${timeoutMs === undefined ? '' : 'raise --timeout, or '}check where the program keeps its data; once a PVC has a file with content, the container is not searched`,
  isGuess: true,
});

/**
 * Older files came with the image. Undefined if the container does not run, or is a plain process,
 * whose files are those of the machine and outlast it.
 */
function firstWriteMs(pod: Pod, container: Container): number | undefined {
  const { state, containerID } = containerStatusOf(pod, container) ?? {};
  const startedMs = parseTime(state?.running?.startedAt);
  if (startedMs === undefined || containerID?.startsWith('process://')) return undefined;
  return Math.max(startedMs - START_DELAY_MS_MAX, parseTime(pod.metadata.creationTimestamp) ?? 0);
}

/** Each part of a PVC that the pod mounts has to be seen by one of its containers. */
async function hasOnlyEmptyPvcs(cluster: OpenCluster, pod: Pod, work: Work): Promise<boolean> {
  const workload = podWorkloadOf(pod);
  const containers = allContainers(workload);
  const running = containers.filter((container) => firstWriteMs(pod, container) !== undefined);
  for (const disk of workload.disks) {
    const devices = containers.flatMap(({ volumeDevices = [] }) => volumeDevices);
    if (devices.some(({ name }) => name === disk.volume)) return false;
    const isEmptyByPart = new Map<string, boolean>();
    for (const container of running) {
      for (const { mountPath, subPath, subPathExpr } of mountsOf(container, disk)) {
        const part = subPath ?? subPathExpr ?? '';
        if (isEmptyByPart.get(part)) continue;
        const script = anyFileScript(container, mountPath);
        const files = await askContainer(cluster, { pod, container, script }, work);
        if (files?.length) return false;
        isEmptyByPart.set(part, files !== undefined);
      }
    }
    const isMounted = containers.some((container) => mountsOf(container, disk).length > 0);
    if (isMounted && isEmptyByPart.size === 0) return false;
    if (!isEmptyByPart.get('') && [...isEmptyByPart.values()].includes(false)) return false;
  }
  return workload.disks.length > 0;
}
