// The conditions a kubelet keeps on a pod; conditions of other types are left as they are.
import { TERMINATION_BY_KUBELET } from '../../../core/api/core/node/node-shutdown.ts';
import type {
  ContainerStatus,
  PodCondition,
  PodSpec,
  PodStatus,
} from '../../../core/api/generated/types.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { hasRegularContainerStarted, type PodPhase } from './pod-phase.ts';
import { isSidecar, type PodFailure } from './pod-snapshot.ts';
import { containersThatRestartAll } from './restart-rules.ts';

export interface ConditionsInput {
  readonly spec: PodSpec;
  readonly phase: PodPhase;
  readonly initStatuses: readonly ContainerStatus[];
  readonly statuses: readonly ContainerStatus[];
  /** The sandbox is up and has an address. */
  readonly sandboxReady: boolean;
  readonly previous: PodStatus;
  readonly generation: number | undefined;
  /** Why a resize has to wait. */
  readonly resizePending: PodFailure | undefined;
  /** A running container does not have its new resources yet. */
  readonly resizing: boolean;
  /** Why the runtime could not give it those resources. */
  readonly resizeError?: string | undefined;
  /** Containers are being stopped because one has exited with a code that restarts them all. */
  readonly restartsAll?: boolean;
  /** Why the node has evicted the pod. */
  readonly eviction?: string | undefined;
  readonly nowMs: number;
}

/** Types that only the kubelet sets once the pod is on its node. */
export const OWN_CONDITIONS: readonly string[] = [
  'PodScheduled',
  'PodReadyToStartContainers',
  'Initialized',
  'Ready',
  'ContainersReady',
  'PodResizePending',
  'PodResizeInProgress',
  'AllContainersRestarting',
];

type Verdict = Pick<PodCondition, 'status' | 'reason' | 'message'>;

const TRUE: Verdict = { status: 'True' };

function unreadyVerdict(reason: string, what: string, names: readonly string[]): Verdict {
  return {
    status: 'False',
    reason,
    message: `containers with ${what} status: [${names.join(' ')}]`,
  };
}

function initialized({ spec, phase, initStatuses, statuses }: ConditionsInput): Verdict {
  const containers = spec.initContainers ?? [];
  if (phase === 'Succeeded') return { status: 'True', reason: 'PodCompleted' };
  if (hasRegularContainerStarted(statuses)) return TRUE;
  const incomplete = containers.filter((container) => {
    const status = initStatuses.find(({ name }) => name === container.name);
    return isSidecar(container) ? status?.started !== true : status?.ready !== true;
  });
  if (incomplete.length === 0) return TRUE;
  const names = incomplete.map(({ name }) => name);
  return unreadyVerdict('ContainersNotInitialized', 'incomplete', names);
}

function containersReady({ spec, phase, initStatuses, statuses }: ConditionsInput): Verdict {
  const containers = [...(spec.initContainers ?? []).filter(isSidecar), ...spec.containers];
  const all = [...initStatuses, ...statuses];
  const unready = containers
    .map(({ name }) => name)
    .filter((name) => all.find((status) => status.name === name)?.ready !== true);
  if (phase === 'Succeeded') return { status: 'False', reason: 'PodCompleted' };
  if (phase === 'Failed') return { status: 'False', reason: 'PodFailed' };
  if (unready.length === 0) return TRUE;
  return unreadyVerdict('ContainersNotReady', 'unready', unready);
}

function ready({ spec, previous }: ConditionsInput, containers: Verdict): Verdict {
  if (containers.status !== 'True') return containers;
  const messages = (spec.readinessGates ?? []).flatMap(({ conditionType }) => {
    const found = previous.conditions?.find(({ type }) => type === conditionType);
    if (found === undefined) {
      return [`corresponding condition of pod readiness gate "${conditionType}" does not exist.`];
    }
    if (found.status === 'True') return [];
    return [
      `the status of pod readiness gate "${conditionType}" is not "True", but ${found.status}`,
    ];
  });
  if (messages.length === 0) return TRUE;
  return { status: 'False', reason: 'ReadinessGatesNotReady', message: messages.join(', ') };
}

/** The pod's conditions, the kubelet's first; lastTransitionTime changes only with the status. */
export function podConditions(input: ConditionsInput): PodCondition[] {
  const { previous, generation, nowMs, resizePending, resizing, resizeError } = input;
  const containers = containersReady(input);
  const verdicts: [string, Verdict][] = [
    ['PodReadyToStartContainers', { status: input.sandboxReady ? 'True' : 'False' }],
    ['Initialized', initialized(input)],
    ['Ready', ready(input, containers)],
    ['ContainersReady', containers],
    ['PodScheduled', TRUE],
  ];
  if (resizePending) verdicts.push(['PodResizePending', { ...TRUE, ...resizePending }]);
  const failure = resizeError !== undefined && { reason: 'Error', message: resizeError };
  if (resizing) verdicts.push(['PodResizeInProgress', { ...TRUE, ...failure }]);
  if (containersThatRestartAll(input.spec).length > 0) {
    const restarting = { ...TRUE, reason: 'RestartAllContainersStarted' };
    verdicts.push([
      'AllContainersRestarting',
      input.restartsAll ? restarting : { status: 'False' },
    ]);
  }
  if (input.eviction !== undefined) {
    const message = input.eviction;
    verdicts.push(['DisruptionTarget', { ...TRUE, reason: TERMINATION_BY_KUBELET, message }]);
  }
  const types = new Set([...OWN_CONDITIONS, ...verdicts.map(([type]) => type)]);
  const ours = verdicts.map(([type, verdict]): PodCondition => {
    const old = previous.conditions?.find((condition) => condition.type === type);
    const kept = old?.status === verdict.status ? old.lastTransitionTime : undefined;
    return {
      type,
      ...verdict,
      ...(generation === undefined ? {} : { observedGeneration: generation }),
      lastTransitionTime: kept ?? formatTime(nowMs),
    };
  });
  const others = (previous.conditions ?? []).filter(({ type }) => !types.has(type));
  return [...ours, ...others];
}
