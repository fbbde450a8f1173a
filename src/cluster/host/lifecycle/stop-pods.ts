// Stops the containers that stopped nodes still run, and reports the pods that it waits for.
import type { Pod } from '../../../core/api/generated/types.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import { systemClock, type Timer } from '../../../core/base/clock.ts';
import type { Logger } from '../../../core/base/logger.ts';
import type { EmbeddedNode } from '../../embedded/machines.ts';
import { ContainerStop } from '../../node/container-stop.ts';
import { createPodEvents } from '../../node/pod-events.ts';
import type { ContainerRuntime, ContainerStatus, PodSandbox } from '../../node/runtime/runtime.ts';

/** The grace period for a pod that specifies none. */
const GRACE_SECONDS = 30;

/**
 * The most pods for which every exit is reported at once. With more pods, reports are throttled,
 * because each report lists them all.
 */
const TOLD_ONE_BY_ONE_MAX = 20;
const TELLING_MS = 200;

/** A pod that has not ended yet. */
export interface WaitingPod {
  /** With its namespace: `default/web-0`. */
  readonly name: string;
  /** The time at which the pod will be killed. */
  readonly untilMs: number;
}

export interface StopPodsOptions {
  readonly nodes: readonly EmbeddedNode[];
  /** The known Pod objects, for their grace periods and preStop hooks. */
  readonly pods: readonly Pod[];
  readonly logger: Logger;
  /** Called with the remaining pods, initially and as pods exit. */
  readonly onWaiting?: (pods: readonly WaitingPod[]) => void;
  /** Aborting this signal kills the remaining pods. */
  readonly hurry?: AbortSignal | undefined;
}

/**
 * Stops all containers gracefully, and then their sandboxes. The Pod objects are kept, so the pods
 * start again later.
 */
export async function stopPods({ nodes, ...options }: StopPodsOptions): Promise<void> {
  const byUid = new Map(options.pods.map((pod) => [uidOf(pod), pod]));
  await Promise.all(nodes.map(({ runtime }) => startAndThaw(runtime)));
  const stops = nodes.flatMap(({ runtime }) => stopsOf(runtime, byUid, options));
  const waiting = new Set(stops);
  let telling: Timer | undefined;
  const tell = () => {
    telling?.cancel();
    telling = undefined;
    options.onWaiting?.(podsOf([...waiting]));
  };
  if (waiting.size > 0) tell();
  const hurry = () => {
    for (const { stop } of waiting) stop.shorten(0);
  };
  options.hurry?.addEventListener('abort', hurry, { once: true });
  if (options.hurry?.aborted) hurry();
  await Promise.all(
    stops.map(async (entry) => {
      await entry.stop.run();
      waiting.delete(entry);
      if (waiting.size < TOLD_ONE_BY_ONE_MAX) tell();
      else telling ??= systemClock.schedule(TELLING_MS, tell);
    }),
  );
  await Promise.all(nodes.map(({ runtime }) => removeSandboxes(runtime)));
}

/** Thaws frozen containers, which could not shut down gracefully otherwise. */
async function startAndThaw(runtime: ContainerRuntime): Promise<void> {
  await runtime.start();
  const frozen = runtime.listContainers().filter((container) => container.frozen);
  await Promise.all(frozen.map(({ id }) => runtime.freezeContainer(id, false)));
}

async function removeSandboxes(runtime: ContainerRuntime): Promise<void> {
  await Promise.all(runtime.listPodSandboxes().map(({ id }) => runtime.stopPodSandbox(id)));
  await runtime.stop();
}

interface RunningStop extends WaitingPod {
  readonly stop: ContainerStop;
}

function stopsOf(
  runtime: ContainerRuntime,
  byUid: ReadonlyMap<string, Pod>,
  { logger }: Pick<StopPodsOptions, 'logger'>,
): RunningStop[] {
  const sandboxes = new Map(runtime.listPodSandboxes().map((sandbox) => [sandbox.id, sandbox]));
  const running = runtime.listContainers().filter(({ state }) => state === 'running');
  return running.map((status) => {
    const sandbox = sandboxes.get(status.sandboxId);
    const pod = sandbox && byUid.get(sandbox.uid);
    const graceSeconds = pod?.spec?.terminationGracePeriodSeconds ?? GRACE_SECONDS;
    // Events are discarded, because the kubelet that records them has already stopped.
    const events = createPodEvents({ event() {} });
    const tools = { runtime, clock: systemClock, logger, events, userAgent: 'kube-probe/ordinal' };
    const request = { ...requestFor(status, sandbox, pod), graceSeconds };
    return {
      name: sandbox ? `${sandbox.namespace}/${sandbox.name}` : status.name,
      untilMs: systemClock.now() + graceSeconds * 1000,
      stop: new ContainerStop(tools, request),
    };
  });
}

function requestFor(
  { id, name }: ContainerStatus,
  sandbox: PodSandbox | undefined,
  pod: Pod | undefined,
) {
  const { containers = [], initContainers = [] } = pod?.spec ?? {};
  return {
    pod: pod ?? { apiVersion: 'v1', kind: 'Pod', metadata: { name } },
    container: [...containers, ...initContainers].find((known) => known.name === name),
    containerId: id,
    name,
    podIP: sandbox?.ip ?? '',
    message: '',
  };
}

/** One entry per pod, with the latest deadline of its containers. */
function podsOf(stops: readonly WaitingPod[]): WaitingPod[] {
  const until = new Map<string, number>();
  for (const { name, untilMs } of stops) {
    until.set(name, Math.max(until.get(name) ?? 0, untilMs));
  }
  return Array.from(until, ([name, untilMs]) => ({ name, untilMs }));
}
