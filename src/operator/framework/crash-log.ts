// Reads the logs of crashed containers. A termination message is not enough, because it has only
// the last 2 KiB of the log, which one stack trace can fill.
import type { ContainerStatus, Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import type { Client } from '../../core/client/client.ts';

const TAIL_LINES = '500';
/** The timeout for reading a log, because the pod's node may be unreachable. */
const TIMEOUT_MS = 5000;

/**
 * Returns a copy of the pod for `podProblem`, in which each crashed container's termination message
 * is a longer part of its log. It needs `may([pods, 'log'], 'get')`.
 */
export async function withCrashLogs(client: Client, pod: Pod): Promise<Pod> {
  const path = `/api/v1/namespaces/${namespaceOf(pod)}/pods/${nameOf(pod)}/log`;
  const withLog = async (status: ContainerStatus): Promise<ContainerStatus> => {
    const field = status.state?.waiting ? 'lastState' : 'state';
    const terminated = status[field]?.terminated;
    if (!terminated?.exitCode) return status;
    const lastLine = terminated.message?.trimEnd().split('\n').at(-1) ?? '';
    // The kubelet may have started the next container already, whose log has another end.
    for (const previous of field === 'state' ? ['false', 'true'] : ['true']) {
      const query = { container: status.name, tailLines: TAIL_LINES, previous };
      const message = await client.transport
        .request({ method: 'GET', path, query, signal: AbortSignal.timeout(TIMEOUT_MS) })
        .catch(() => undefined);
      if (typeof message !== 'string' || message === '') break;
      if (message.includes(lastLine))
        return { ...status, [field]: { terminated: { ...terminated, message } } };
    }
    return status;
  };
  const statuses = pod.status?.containerStatuses;
  if (!statuses) return pod;
  const containerStatuses = await Promise.all(statuses.map(withLog));
  return { ...pod, status: { ...pod.status, containerStatuses } };
}
