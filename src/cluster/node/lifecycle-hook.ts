// Runs a postStart or preStop handler: exec, httpGet or sleep.
import type { Container, LifecycleHandler } from '../../core/api/generated/types.ts';
import { secondsToMs } from '../../core/api/meta/duration.ts';
import { sleep } from '../../core/base/clock.ts';
import { httpGet, httpTarget } from './probe/http-request.ts';
import { portNumber, type ProbeDependencies } from './probe/run-probe.ts';

export interface HookTarget {
  readonly container: Container;
  readonly containerId: string;
  readonly podIP: string;
  readonly timeoutMs: number;
  /** Ends a sleep early. */
  readonly signal?: AbortSignal;
}

/**
 * Runs the hook. If it fails, throws Error with the message for the event. As upstream, the message
 * omits the command and its output, which may contain secrets.
 */
export async function runLifecycleHook(
  tools: ProbeDependencies,
  handler: LifecycleHandler,
  target: HookTarget,
): Promise<void> {
  const { container, containerId, podIP, timeoutMs } = target;
  if (handler.exec !== undefined) {
    const command = handler.exec.command ?? [];
    const result = await tools.runtime.execSync(containerId, command, timeoutMs);
    if (result.timedOut) throw new Error('the command timed out');
    if (result.exitCode !== 0) throw new Error(`the command exited with ${result.exitCode}`);
  } else if (handler.httpGet !== undefined) {
    const { clock, userAgent, agentAddress } = tools;
    const port = portNumber(container, handler.httpGet.port);
    const agent = userAgent.replace('kube-probe', 'kube-lifecycle');
    const http = httpTarget(handler.httpGet, { podIP, port, agent });
    const { statusCode } = await httpGet(http, {
      clock,
      timeoutMs,
      localAddress: agentAddress?.(),
    });
    if (statusCode >= 400) throw new Error(`HTTP hook failed with statuscode: ${statusCode}`);
  } else if (handler.sleep !== undefined) {
    const delayMs = Math.min(secondsToMs(handler.sleep.seconds), timeoutMs);
    await sleep(tools.clock, delayMs, target.signal);
  } else if (handler.tcpSocket !== undefined) {
    throw new Error('tcpSocket lifecycle handlers are not supported');
  }
}
