// The kernel's metrics of a container beyond CPU time and memory usage, read from its cgroups. A
// container without requests or limits has no cgroups, so the values of its processes are summed
// instead.
import { join } from 'node:path';
import type { ContainerDetails, TrafficCount } from '../../../core/base/node-connection.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';

export interface MeasuredContainer {
  readonly pids: readonly number[];
  readonly cgroups: readonly string[];
  readonly memoryLimitBytes: number | undefined;
  /** If false, the network counters are not the container's own. */
  readonly hasOwnNetwork: boolean;
}

const KIB = 1024;

/** The number after the first of `names` that begins a line. */
function numberOf(text: string, ...names: string[]): number | undefined {
  const found = names.map((name) => new RegExp(`^${name}:?\\s+(\\d+)`, 'm').exec(text)?.[1]);
  const first = found.find((digits) => digits !== undefined);
  return first === undefined ? undefined : Number(first);
}

export function readContainerMetrics(
  { pids, cgroups, memoryLimitBytes, hasOwnNetwork }: MeasuredContainer,
  read = readTextOrEmpty,
): ContainerDetails {
  const ofGroups = (file: string) => cgroups.map((dir) => read(join(dir, file))).join('');
  const processes = pids.map((pid) => read(`/proc/${pid}/status`) + read(`/proc/${pid}/io`));
  const sum = (name: string) => processes.reduce((all, one) => all + (numberOf(one, name) ?? 0), 0);
  const memory = ofGroups('memory.stat');
  const [first] = pids;
  return {
    processes: pids.length,
    anonymousBytes: numberOf(memory, 'anon', 'total_rss') ?? sum('RssAnon') * KIB,
    cacheBytes: numberOf(memory, 'file', 'total_cache') ?? sum('RssFile') * KIB,
    swapBytes: sum('VmSwap') * KIB,
    memoryLimitBytes: memoryLimitBytes ?? 0,
    readBytes: sum('read_bytes'),
    writtenBytes: sum('write_bytes'),
    throttling: throttlingOf(ofGroups('cpu.stat')),
    network: hasOwnNetwork && first ? networkOf(read(`/proc/${first}/net/dev`)) : undefined,
  };
}

/**
 * Parses the CPU throttling counters. Undefined without a CPU limit, because the kernel counts no
 * periods then.
 */
function throttlingOf(stat: string): ContainerDetails['throttling'] {
  const periods = numberOf(stat, 'nr_periods');
  if (!periods) return undefined;
  const micros = numberOf(stat, 'throttled_usec') ?? (numberOf(stat, 'throttled_time') ?? 0) / 1000;
  const throttledPeriods = numberOf(stat, 'nr_throttled') ?? 0;
  return { periods, throttledPeriods, throttledSeconds: micros / 1e6 };
}

function networkOf(devices: string): ContainerDetails['network'] {
  const columns = /^\s*eth0:\s*(.*)$/m.exec(devices)?.[1]?.split(/\s+/).map(Number);
  const from = ([bytes = 0, packets = 0, errors = 0, dropped = 0]: number[]): TrafficCount => {
    return { bytes, packets, errors, dropped };
  };
  return columns && { receive: from(columns), transmit: from(columns.slice(8)) };
}
