// The kubelet's summary: metrics of the node, of its pods and containers, and of their disks.
import type { Node, ObjectMeta, Pod } from '../../../core/api/generated/types.ts';
import type {
  NodeConnection,
  PodStorage,
  PodUsage,
  StorageUsage,
  Usage,
  VolumeUsage,
} from '../../../core/base/node-connection.ts';
import { formatTime } from '../../../core/base/pure/time.ts';

interface Disk {
  readonly time: string;
  readonly availableBytes: number;
  readonly capacityBytes: number;
}

export async function nodeSummary({
  agent,
  node,
  pods,
}: {
  agent: NodeConnection;
  node: Node;
  pods: readonly Pod[];
}): Promise<object> {
  const [usage, storage] = await Promise.all([agent.usage(), agent.storage()]);
  const time = formatTime(usage.node.atMs);
  const { capacityBytes, availableBytes } = storage.disk;
  const disk = { time, availableBytes, capacityBytes };
  const { cpu, memory, ...rest } = figures(usage.node);
  const fs = fileSystem(time, storage.disk);
  return {
    node: {
      nodeName: node.metadata.name,
      ...rest,
      cpu,
      memory: { ...memory, availableBytes: storage.memoryAvailableBytes },
      fs,
      runtime: { imageFs: fs, containerFs: fs },
    },
    pods: usage.pods.map((podUsage) => {
      const isMeant = ({ namespace, name }: ObjectMeta | PodStorage) =>
        namespace === podUsage.namespace && name === podUsage.name;
      const metadata = pods.find((pod) => isMeant(pod.metadata))?.metadata;
      const own = storage.pods.find(isMeant);
      return {
        podRef: { name: podUsage.name, namespace: podUsage.namespace, uid: metadata?.uid ?? '' },
        startTime: metadata?.creationTimestamp ?? null,
        ...podFigures(podUsage, own, disk),
      };
    }),
  };
}

function fileSystem(time: string, disk: StorageUsage['disk']) {
  const { capacityBytes, availableBytes, inodes, inodesFree } = disk;
  const usedBytes = capacityBytes - availableBytes;
  return { time, ...disk, usedBytes, inodesUsed: inodes - inodesFree };
}

/**
 * The summary metrics of one pod. `own` is its disk usage, which is missing if the pod started or
 * ended between the usage and disk measurements.
 */
function podFigures(
  { containers, volumes = [], namespace }: PodUsage,
  own: PodStorage | undefined,
  disk: Disk,
) {
  const { containers: written = [], emptyDirs = [] } = own ?? {};
  const sum = [
    ...written.map(({ filesBytes, logBytes }) => filesBytes + logBytes),
    ...emptyDirs.map(({ usedBytes }) => usedBytes),
  ].reduce((total, bytes) => total + bytes, 0);
  return {
    containers: containers.map((container) => {
      const files = written.find(({ name }) => name === container.name);
      return {
        name: container.name,
        ...figures(container),
        rootfs: { ...disk, usedBytes: files?.filesBytes ?? 0 },
        logs: { ...disk, usedBytes: files?.logBytes ?? 0 },
      };
    }),
    ...sumOf(containers),
    volume: [
      ...volumes.map((volume) => claimFigures(volume, { namespace, time: disk.time })),
      ...emptyDirs.map((volume) => ({ ...disk, ...volume })),
    ],
    'ephemeral-storage': { ...disk, usedBytes: sum },
  };
}

function claimFigures(
  { claim, inodes, inodesFree, ...volume }: VolumeUsage,
  { namespace, time }: { namespace: string; time: string },
) {
  const pvcRef = { name: claim, namespace };
  return { time, ...volume, inodes, inodesFree, inodesUsed: inodes - inodesFree, pvcRef };
}

function figures({ atMs, startedAtMs, cpuNanoCores, cpuNanoseconds, memoryBytes }: Usage) {
  const time = formatTime(atMs);
  return {
    startTime: formatTime(startedAtMs),
    cpu: { time, usageNanoCores: cpuNanoCores, usageCoreNanoSeconds: Math.round(cpuNanoseconds) },
    memory: { time, workingSetBytes: memoryBytes, usageBytes: memoryBytes },
  };
}

function sumOf(containers: readonly Usage[]): object {
  const [first] = containers;
  if (!first) return {};
  const sum = (figure: 'cpuNanoCores' | 'cpuNanoseconds' | 'memoryBytes') =>
    containers.reduce((total, container) => total + container[figure], 0);
  const { cpu, memory } = figures({
    ...first,
    cpuNanoCores: sum('cpuNanoCores'),
    cpuNanoseconds: sum('cpuNanoseconds'),
    memoryBytes: sum('memoryBytes'),
  });
  return { cpu, memory };
}
