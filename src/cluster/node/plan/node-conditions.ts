// The conditions of the Node object: the standard conditions, and one for each feature that the
// runtime lacks on this host.
import type { NodeCondition } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { isUnderPressure, type FreeSpace } from './node-pressure.ts';

/** The runtime's abilities that are reported as node conditions. */
export interface RuntimeAbilityFlags {
  readonly podAddress: boolean;
  readonly hostname: boolean;
  readonly mounts: boolean;
  readonly volumeSizes: boolean;
  readonly pidNamespace: boolean;
  readonly runAsUser: boolean;
  readonly memoryLimit: boolean;
  readonly cpuLimit: boolean;
  readonly terminal: boolean;
  readonly notes: readonly string[];
}

type Plain = Pick<NodeCondition, 'type' | 'status' | 'reason' | 'message'>;

const USUAL: readonly Plain[] = [
  {
    type: 'PIDPressure',
    status: 'False',
    reason: 'KubeletHasSufficientPID',
    message: 'kubelet has sufficient PID available',
  },
  {
    type: 'Ready',
    status: 'True',
    reason: 'KubeletReady',
    message: 'kubelet is posting ready status',
  },
];

function memoryPressure(memory: FreeSpace, previous?: NodeCondition): Plain {
  const type = 'MemoryPressure';
  if (!isUnderPressure(memory, previous?.status === 'True')) {
    const message = 'kubelet has sufficient memory available';
    return { type, status: 'False', reason: 'KubeletHasSufficientMemory', message };
  }
  const message = 'kubelet has insufficient memory available';
  return { type, status: 'True', reason: 'KubeletHasInsufficientMemory', message };
}

function diskPressure(disk: FreeSpace, previous?: NodeCondition): Plain {
  const type = 'DiskPressure';
  if (!isUnderPressure(disk, previous?.status === 'True')) {
    const message = 'kubelet has no disk pressure';
    return { type, status: 'False', reason: 'KubeletHasNoDiskPressure', message };
  }
  const message = 'kubelet has disk pressure: the disk is nearly full';
  return { type, status: 'True', reason: 'KubeletHasDiskPressure', message };
}

const ABILITY_TYPES = {
  podAddress: 'PodAddressAvailable',
  hostname: 'HostnameAvailable',
  mounts: 'MountsAvailable',
  volumeSizes: 'VolumeSizesAvailable',
  pidNamespace: 'PidNamespaceAvailable',
  runAsUser: 'RunAsUserAvailable',
  memoryLimit: 'MemoryLimitAvailable',
  cpuLimit: 'CpuLimitAvailable',
  terminal: 'TerminalAvailable',
} as const;

function abilityConditions(runtimeName: string, abilities: RuntimeAbilityFlags): Plain[] {
  const notes = abilities.notes.join(' ');
  const sandboxed = runtimeName === 'sandbox';
  const sandbox: Plain = {
    type: 'ordinal.dev/SandboxAvailable',
    status: sandboxed ? 'True' : 'False',
    reason: sandboxed ? 'NamespacesWork' : 'PlainProcesses',
    message: sandboxed ? 'pods run in their own Linux namespaces' : notes,
  };
  const names = Object.keys(ABILITY_TYPES) as (keyof typeof ABILITY_TYPES)[];
  const missing = names
    .filter((name) => !abilities[name])
    .map((name): Plain => ({
      type: `ordinal.dev/${ABILITY_TYPES[name]}`,
      status: 'False',
      reason: 'NotOnThisMachine',
      message: notes,
    }));
  return [sandbox, ...missing];
}

export interface NodeConditionsInput {
  readonly runtimeName: string;
  readonly abilities: RuntimeAbilityFlags;
  readonly memory: FreeSpace;
  readonly disk: FreeSpace;
  readonly previous: readonly NodeCondition[];
  readonly nowMs: number;
}

/** Our conditions, then third-party ones; lastTransitionTime changes only with the status. */
export function nodeConditions(input: NodeConditionsInput): NodeCondition[] {
  const { runtimeName, abilities, memory, disk, previous, nowMs } = input;
  const now = formatTime(nowMs);
  const pressures = [
    memoryPressure(memory, findCondition(previous, 'MemoryPressure')),
    diskPressure(disk, findCondition(previous, 'DiskPressure')),
  ];
  const all = [...abilityConditions(runtimeName, abilities), ...pressures, ...USUAL];
  const ours = all.map((plain) => {
    const old = previous.find(({ type }) => type === plain.type);
    const kept = old?.status === plain.status ? old.lastTransitionTime : undefined;
    return { ...plain, lastHeartbeatTime: now, lastTransitionTime: kept ?? now };
  });
  const types = new Set(ours.map(({ type }) => type));
  const others = previous.filter(
    ({ type }) => !types.has(type) && !type.startsWith('ordinal.dev/'),
  );
  return [...others, ...ours];
}
