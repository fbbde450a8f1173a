// A node's metrics in the Prometheus text format. They have the names and labels that kubelets and
// cAdvisor use, because third-party rules and dashboards select by these.
import type { Pod } from '../../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../../core/api/meta/object.ts';
import { labelText, type MetricLabels } from '../../../core/base/metric-registry.ts';
import type {
  ContainerUsage,
  NodeUsage,
  PodUsage,
  ProbeCount,
  Usage,
  VolumeUsage,
} from '../../../core/base/node-connection.ts';

const NANOS_PER_SECOND = 1e9;
/**
 * A placeholder `device` label. Per-process I/O counters name no device, but dashboards filter for
 * devices below /dev.
 */
const DEVICE = '/dev/root';

interface Series<T> {
  readonly labels: MetricLabels;
  readonly of: T;
  /** When it was measured; absent: now. */
  readonly atMs?: number;
}

/** A getter for each metric family. It returns undefined if the value is not available. */
type Families<T> = Readonly<Record<string, (of: T) => number | undefined>>;

function render<T>(families: Families<T>, all: readonly Series<T>[]): string {
  const texts = all.map(({ labels }) => labelText(labels));
  const lines = Object.entries(families).flatMap(([name, figure]) => {
    const samples = all.flatMap(({ of, atMs }, index) => {
      const value = figure(of);
      const labels = texts[index] === '' ? '' : `{${texts[index]}}`;
      const time = atMs === undefined ? '' : ` ${Math.round(atMs)}`;
      return value === undefined ? [] : [`${name}${labels} ${value}${time}\n`];
    });
    const type = name.endsWith('_total') ? 'counter' : 'gauge';
    return samples.length === 0 ? [] : [`# TYPE ${name} ${type}\n`, ...samples];
  });
  return lines.join('');
}

const gauge = (name: string, value: number, labels: MetricLabels = {}) =>
  render({ [name]: () => value }, [{ labels, of: undefined }]);

const seconds = ({ cpuNanoseconds }: Usage) => cpuNanoseconds / NANOS_PER_SECOND;

const RESOURCES: Families<Usage> = {
  container_cpu_usage_seconds_total: seconds,
  container_memory_working_set_bytes: ({ memoryBytes }) => memoryBytes,
  container_start_time_seconds: ({ startedAtMs }) => startedAtMs / 1000,
};

const namesOf = ({ namespace, name }: PodUsage) => ({ namespace, pod: name });

/** Renders `/metrics/resource`, which metrics-server reads. */
export function resourceMetrics({ node, pods }: NodeUsage): string {
  const containers = pods.flatMap((pod) =>
    pod.containers.map((of) => ({
      labels: { container: of.name, ...namesOf(pod) },
      of,
      atMs: of.atMs,
    })),
  );
  const ofNode: Families<Usage> = {
    node_cpu_usage_seconds_total: seconds,
    node_memory_working_set_bytes: ({ memoryBytes }) => memoryBytes,
    resource_scrape_error: () => 0,
  };
  return (
    render(RESOURCES, containers) + render(ofNode, [{ labels: {}, of: node, atMs: node.atMs }])
  );
}

const CONTAINER: Families<ContainerUsage> = {
  ...RESOURCES,
  container_cpu_cfs_periods_total: ({ details }) => details?.throttling?.periods,
  container_cpu_cfs_throttled_periods_total: ({ details }) => details?.throttling?.throttledPeriods,
  container_cpu_cfs_throttled_seconds_total: ({ details }) => details?.throttling?.throttledSeconds,
  container_last_seen: ({ atMs }) => Math.floor(atMs / 1000),
  container_memory_cache: ({ details }) => details?.cacheBytes,
  container_memory_rss: ({ details }) => details?.anonymousBytes,
  container_memory_swap: ({ details }) => details?.swapBytes,
  container_memory_usage_bytes: ({ details, memoryBytes }) =>
    details && Math.max(details.anonymousBytes + details.cacheBytes, memoryBytes),
  container_processes: ({ details }) => details?.processes,
  container_spec_memory_limit_bytes: ({ details }) => details?.memoryLimitBytes,
};

const DISK: Families<ContainerUsage> = {
  container_fs_reads_bytes_total: ({ details }) => details?.readBytes,
  container_fs_writes_bytes_total: ({ details }) => details?.writtenBytes,
};

const NETWORK: Families<ContainerUsage> = Object.fromEntries(
  (['receive', 'transmit'] as const).flatMap((way) =>
    (['bytes', 'packets', 'errors', 'dropped'] as const).map((what) => [
      `container_network_${way}_${what === 'dropped' ? 'packets_dropped' : what}_total`,
      ({ details }: ContainerUsage) => details?.network?.[way][what],
    ]),
  ),
);

/** `/metrics/cadvisor`. `known` are the node's pods, as the API has them. */
export function cadvisorMetrics(
  { node, pods }: NodeUsage,
  { known, cores, memoryBytes }: { known: readonly Pod[]; cores: number; memoryBytes: number },
): string {
  const byKey = new Map(known.map((pod) => [keyOf(pod), pod]));
  const containers: Series<ContainerUsage>[] = [];
  const networks: Series<ContainerUsage>[] = [];
  for (const measured of pods) {
    const pod = byKey.get(keyOf({ metadata: measured }));
    if (!pod) continue;
    const group = groupOf(pod);
    for (const of of measured.containers) {
      const { id = '', name, atMs } = of;
      const own = { container: name, id: `${group}/${id}`, image: imageOf(pod, name), name: id };
      containers.push({ labels: { ...own, ...namesOf(measured) }, of, atMs });
    }
    // Containers share the network, which cAdvisor reports for the pause container.
    const [of] = measured.containers;
    const own = { container: '', id: group, image: 'pause', interface: 'eth0', name: uidOf(pod) };
    if (of) networks.push({ labels: { ...own, ...namesOf(measured) }, of, atMs: of.atMs });
  }
  const nobody = { container: '', id: '/', image: '', name: '', namespace: '', pod: '' };
  const machine = { labels: nobody, of: { ...node, name: '' }, atMs: node.atMs };
  const onDevice = containers.map((series) => ({
    ...series,
    labels: { ...series.labels, device: DEVICE },
  }));
  return [
    render(CONTAINER, [machine, ...containers]),
    render(DISK, onDevice),
    render(NETWORK, networks),
    gauge('machine_cpu_cores', cores),
    gauge('machine_memory_bytes', memoryBytes),
  ].join('');
}

/** The cgroup path that upstream's kubelet would use for the pod. */
function groupOf(pod: Pod): string {
  const quality = pod.status?.qosClass ?? 'BestEffort';
  return `/kubepods${quality === 'Guaranteed' ? '' : `/${quality.toLowerCase()}`}/pod${uidOf(pod)}`;
}

function imageOf({ spec }: Pod, container: string): string {
  const { containers = [], initContainers = [], ephemeralContainers = [] } = spec ?? {};
  const all = [...containers, ...initContainers, ...ephemeralContainers];
  return all.find(({ name }) => name === container)?.image ?? '';
}

const VOLUME: Families<VolumeUsage> = {
  kubelet_volume_stats_available_bytes: ({ availableBytes }) => availableBytes,
  kubelet_volume_stats_capacity_bytes: ({ capacityBytes }) => capacityBytes,
  kubelet_volume_stats_inodes: ({ inodes }) => inodes,
  kubelet_volume_stats_inodes_free: ({ inodesFree }) => inodesFree,
  kubelet_volume_stats_inodes_used: ({ inodes, inodesFree }) => inodes - inodesFree,
  kubelet_volume_stats_used_bytes: ({ usedBytes }) => usedBytes,
};

/** Renders `/metrics`, which has a small subset of upstream's kubelet metrics. */
export function kubeletMetrics({ pods }: NodeUsage, node: string): string {
  const running = pods.reduce((total, { containers }) => total + containers.length, 0);
  // Pods that share a PVC report the same values, so keep one series.
  const claims = new Map(
    pods.flatMap(({ namespace, volumes = [] }) =>
      volumes.map((of) => {
        const labels = { namespace, persistentvolumeclaim: of.claim };
        return [labelText(labels), { labels, of }] as const;
      }),
    ),
  );
  return [
    gauge('kubelet_node_name', 1, { node }),
    gauge('kubelet_running_pods', pods.length),
    gauge('kubelet_running_containers', running, { container_state: 'running' }),
    render(VOLUME, [...claims.values()]),
  ].join('');
}

/** Renders `/metrics/probes`. */
export function probeMetrics(counts: readonly ProbeCount[]): string {
  const all = counts.map(({ container, namespace, pod, podUid, type, result, count }) => ({
    labels: { container, namespace, pod, pod_uid: podUid, probe_type: type, result },
    of: count,
  }));
  return render({ prober_probe_total: (count: number) => count }, all);
}
