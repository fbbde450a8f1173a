// Runs one probe once: exec, httpGet, tcpSocket or grpc.
import { connect } from 'node:net';
import type { Container, Probe } from '../../../core/api/generated/types.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import type { ContainerRuntime } from '../runtime/runtime.ts';
import { grpcHealth } from './grpc-health.ts';
import { httpGet, httpTarget, sourceAddressOption, type HttpTarget } from './http-request.ts';
import { failedProbe, OUTPUT_BYTES_MAX, SUCCEEDED, type ProbeOutcome } from './probe-outcome.ts';

export interface ProbeTarget {
  readonly container: Container;
  readonly containerId: string;
  readonly podIP: string;
}

export interface ProbeDependencies {
  readonly runtime: Pick<ContainerRuntime, 'execSync'>;
  readonly clock: Clock;
  /** `kube-probe/1.36`. */
  readonly userAgent: string;
  /** Returns the current source address; any if undefined. */
  readonly agentAddress?: (() => string | undefined) | undefined;
}

/** The number of a port given by number or by name. Throws Error if there is no such port. */
export function portNumber(container: Container, port: number | string): number {
  if (typeof port === 'number') return port;
  const named = (container.ports ?? []).find(({ name }) => name === port);
  const number = named?.containerPort ?? Number(port);
  if (!Number.isInteger(number)) throw new Error(`couldn't find port: "${port}"`);
  return number;
}

/** Formats a socket error as Go's net package does. */
function dialError(error: unknown, address: string): string {
  const texts: Record<string, string> = {
    ECONNREFUSED: 'connect: connection refused',
    EHOSTUNREACH: 'connect: no route to host',
    ENETUNREACH: 'connect: network is unreachable',
    ECONNRESET: 'read: connection reset by peer',
  };
  return `dial tcp ${address}: ${texts[systemErrorCode(error) ?? ''] ?? errorMessage(error)}`;
}

async function execProbe(
  { runtime }: ProbeDependencies,
  { containerId }: ProbeTarget,
  { command, timeoutMs }: { command: readonly string[]; timeoutMs: number },
): Promise<ProbeOutcome> {
  const result = await runtime.execSync(containerId, command, timeoutMs);
  if (result.timedOut) {
    const seconds = timeoutMs / 1000;
    return failedProbe(`command timed out: "${command.join(' ')}" timed out after ${seconds}s`);
  }
  if (result.exitCode === 0) return SUCCEEDED;
  const output = Buffer.concat([result.stdout, result.stderr]);
  return failedProbe(output.subarray(0, OUTPUT_BYTES_MAX).toString());
}

async function httpProbe(
  { clock, agentAddress }: ProbeDependencies,
  target: HttpTarget,
  timeoutMs: number,
): Promise<ProbeOutcome> {
  try {
    const { statusCode, leavesHost, body } = await httpGet(target, {
      clock,
      timeoutMs,
      localAddress: agentAddress?.(),
    });
    if (leavesHost) {
      return { success: true, output: `Probe terminated redirects, Response body: ${body}` };
    }
    if (statusCode >= 200 && statusCode < 400) return SUCCEEDED;
    return failedProbe(`HTTP probe failed with statuscode: ${statusCode}`);
  } catch (error) {
    const why =
      errorMessage(error) === 'timeout'
        ? 'context deadline exceeded (Client.Timeout exceeded while awaiting headers)'
        : dialError(error, new URL(target.url).host);
    return failedProbe(`Get "${target.url}": ${why}`);
  }
}

function tcpProbe(
  { clock, agentAddress }: ProbeDependencies,
  { host, port, timeoutMs }: { host: string; port: number; timeoutMs: number },
): Promise<ProbeOutcome> {
  const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
  return new Promise((resolve) => {
    const socket = connect({ host, port, ...sourceAddressOption(agentAddress?.()) });
    const finish = (outcome: ProbeOutcome) => {
      timer.cancel();
      socket.destroy();
      resolve(outcome);
    };
    const timer = clock.schedule(timeoutMs, () =>
      finish(failedProbe(`dial tcp ${address}: i/o timeout`)),
    );
    socket.on('connect', () => finish(SUCCEEDED));
    socket.on('error', (error) => finish(failedProbe(dialError(error, address))));
  });
}

/** Runs the probe once. Throws if it can't be run at all (the container is gone, no such port). */
export async function runProbe(
  tools: ProbeDependencies,
  target: ProbeTarget,
  probe: Probe,
): Promise<ProbeOutcome> {
  const { container, podIP } = target;
  const timeoutMs = (probe.timeoutSeconds ?? 1) * 1000;
  if (probe.exec !== undefined) {
    return execProbe(tools, target, { command: probe.exec.command ?? [], timeoutMs });
  }
  if (probe.httpGet !== undefined) {
    const port = portNumber(container, probe.httpGet.port);
    const http = httpTarget(probe.httpGet, { podIP, port, agent: tools.userAgent });
    return httpProbe(tools, http, timeoutMs);
  }
  if (probe.tcpSocket !== undefined) {
    const port = portNumber(container, probe.tcpSocket.port);
    return tcpProbe(tools, { host: probe.tcpSocket.host ?? podIP, port, timeoutMs });
  }
  if (probe.grpc !== undefined) {
    const { port, service = '', mode } = probe.grpc;
    const { clock, agentAddress } = tools;
    const localAddress = agentAddress?.();
    const server = { host: podIP, port, service, isTls: mode === 'TLS' };
    return grpcHealth(server, { clock, timeoutMs, localAddress });
  }
  throw new Error('missing probe handler');
}
