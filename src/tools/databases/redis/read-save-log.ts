// Reads the log of a Redis that cannot be asked, which still shows whether its saves fail.
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { withTimeout } from '../../../core/base/with-timeout.ts';
import type { RedisContainer } from './redis-container.ts';

/** A server repeats a failed save every five seconds, so the end of its log is enough. */
const LIMITS = { tailLines: '100', limitBytes: `${2 ** 20}` };
const LOG_MS_MAX = 10_000;
/** The server itself sends signal 10 to a child that it no longer needs. */
const SAVE_END =
  /DB saved on disk|Background saving (error|terminated by signal (?!10\b))|Can't save in background/g;

/** False also if the log cannot be read. It throws only if the operation is aborted. */
export async function logShowsFailedSave(target: RedisContainer): Promise<boolean> {
  const { cluster, pod, server, signal } = target;
  try {
    const log = await cluster.client.transport.request({
      method: 'GET',
      path: `/api/v1/namespaces/${namespaceOf(pod)}/pods/${nameOf(pod)}/log`,
      query: { container: server.container.name, ...LIMITS },
      signal: withTimeout(signal, LOG_MS_MAX),
    });
    const last = typeof log === 'string' ? log.match(SAVE_END)?.at(-1) : undefined;
    return last !== undefined && last !== 'DB saved on disk';
  } catch {
    signal.throwIfAborted();
    return false;
  }
}
