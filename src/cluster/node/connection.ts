// Logs, exec, attach and port-forward of this node's pods: NodeConnection on top of the runtime.
import { Readable, Writable } from 'node:stream';
import type {
  ContainerStatus as ApiContainerStatus,
  Pod,
  PodStatus,
} from '../../core/api/generated/types.ts';
import { uidOf } from '../../core/api/meta/object.ts';
import {
  badRequest,
  internalError,
  notFound,
  statusError,
} from '../../core/api/meta/status-error.ts';
import { pods } from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import { errorMessage, systemErrorCode } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import type {
  ContainerAddress,
  NodeConnection,
  RemoteProcess,
  StorageUsage,
} from '../../core/base/node-connection.ts';
import { readLog } from './logs/read-log.ts';
import { connectTo } from './runtime/connect-to.ts';
import type { ContainerRuntime, ContainerStatus } from './runtime/runtime.ts';
import { UsageMeter, type UsageMeterOptions } from './usage-meter.ts';

export interface ConnectionOptions {
  readonly runtime: ContainerRuntime;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly claimsOf?: UsageMeterOptions['claimsOf'];
  storage(this: void): Promise<StorageUsage>;
  readonly probes: NodeConnection['probes'];
  /** Settles once the kubelet knows its pods and their containers. Requests wait until then. */
  readonly known: Promise<void>;
  /** A pod of this node with its newest status. */
  findPod(name: { namespace: string; name: string }): { pod: Pod; status: PodStatus } | undefined;
}

/** Go's messages for these errors. */
const CONNECT_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'no route to host',
  ETIMEDOUT: 'connection timed out',
};

function statusOf(status: PodStatus, container: string): ApiContainerStatus | undefined {
  const { containerStatuses, initContainerStatuses, ephemeralContainerStatuses } = status;
  return [
    ...(containerStatuses ?? []),
    ...(initContainerStatuses ?? []),
    ...(ephemeralContainerStatuses ?? []),
  ].find(({ name }) => name === container);
}

/** The id of the container whose log is asked for; API-720: throws 400 if there is none (yet). */
export function logContainerId(
  status: PodStatus,
  { pod, container }: ContainerAddress,
  previous: boolean,
): string {
  const what = `container "${container}" in pod "${pod}"`;
  const found = statusOf(status, container);
  if (found === undefined) throw badRequest(`${what} is not available`);
  const last = found.lastState?.terminated?.containerID;
  const { running, terminated, waiting } = found.state ?? {};
  if (previous) {
    if (last === undefined) throw badRequest(`previous terminated ${what} not found`);
    return last;
  }
  const id = running === undefined ? terminated?.containerID : found.containerID;
  const shown = id ?? last;
  if (shown !== undefined) return shown;
  const why = waiting?.reason === undefined ? ' - no logs yet' : `: ${waiting.reason}`;
  throw badRequest(`${what} is waiting to start${why}`);
}

export function createNodeConnection(options: ConnectionOptions): NodeConnection {
  const { runtime, clock } = options;
  const meter = new UsageMeter(options);
  const podOf = async (namespace: string, name: string) => {
    await options.known;
    const found = options.findPod({ namespace, name });
    if (found === undefined) throw notFound(pods, name);
    return found;
  };
  const containerNamed = (id: string) => runtime.findContainer(id.replace(/^.*:\/\//, ''));
  return {
    usage: () => meter.usage(),
    storage: options.storage,
    probes: options.probes,
    async writtenFiles({ namespace, pod: name, isStored }) {
      const { writtenFiles } = await import('./written-files.ts');
      return await writtenFiles(runtime, (await podOf(namespace, name)).pod, isStored);
    },
    async containerLogs(address, logOptions) {
      const { status } = await podOf(address.namespace, address.pod);
      const id = logContainerId(status, address, logOptions.previous);
      const container = containerNamed(id);
      if (container === undefined)
        throw badRequest(
          `container "${address.container}" in pod "${address.pod}" is not available`,
        );
      const source = {
        path: container.logPath,
        isEnded: () => containerNamed(id)?.state !== 'running',
        onChange: (listener: () => void) => runtime.onContainerChange(() => listener()),
      };
      return readLog(source, logOptions, clock);
    },
    async exec(address, { command, stdin, tty }) {
      const { pod } = await podOf(address.namespace, address.pod);
      const { id } = runningContainer(options, pod, address);
      try {
        return await runtime.exec(id, { argv: command, stdin, tty });
      } catch (error) {
        return failedProcess(error, stdin);
      }
    },
    async attach(address, { stdin }) {
      const { pod } = await podOf(address.namespace, address.pod);
      const { id } = runningContainer(options, pod, address);
      const session = await runtime.attach(id, { stdin });
      // As in the kubelet, an attached client always gets exit code 0. The real one is in the
      // container's status.
      return { ...session, exitCode: session.exitCode.then(() => 0) };
    },
    async dial({ namespace, pod: name }, port, via) {
      const { pod, status } = await podOf(namespace, name);
      const { podIP } = status;
      const sandbox = runtime.listPodSandboxes(uidOf(pod)).find(({ ready }) => ready);
      if (podIP === undefined || !sandbox) {
        throw badRequest(`pod ${name} does not have an address yet`);
      }
      const inside = via === 'localhost';
      try {
        return await (inside ? runtime.dial(sandbox.id, port) : connectTo(podIP, port));
      } catch (error) {
        const { address: where = podIP } = error as { address?: string };
        const why = CONNECT_ERRORS[systemErrorCode(error) ?? ''] ?? errorMessage(error);
        throw statusError('ServiceUnavailable', `dial tcp ${where}:${port}: connect: ${why}`);
      }
    },
  };
}

/**
 * API-734: a stand-in process for a command that cannot be executed. As with a kubelet, the error
 * is reported when the connection ends.
 */
function failedProcess(cause: unknown, stdin: boolean): RemoteProcess {
  const what = 'error executing command in container: failed to exec in container';
  const exitCode = Promise.reject(internalError(`${what}: ${errorMessage(cause)}`));
  exitCode.catch(() => {}); // the caller may await it later
  const ignore = new Writable({ write: (_chunk, _encoding, done) => done() });
  return {
    stdin: stdin ? ignore : undefined,
    stdout: Readable.from([]),
    stderr: Readable.from([]),
    exitCode,
    resize: () => {},
    kill: () => {},
  };
}

/** API-739: throws 404 unless the container runs now. */
function runningContainer(
  { runtime }: ConnectionOptions,
  pod: Pod,
  { container }: ContainerAddress,
): ContainerStatus {
  const found = runtime
    .listContainers(uidOf(pod))
    .find(({ name, state }) => name === container && state === 'running');
  if (found !== undefined) return found;
  throw statusError('NotFound', `container not found ("${container}")`);
}
