// Runs a search for files in a container of the user, whose image may lack the programs for it.
import type { Container, Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { withTimeout } from '../../core/base/with-timeout.ts';
import { execIn, type OpenCluster } from '../../core/client/open-cluster.ts';
import type { OperationContext } from '../../core/volume-copy/operation-context.ts';

/** An image takes a few seconds, but a container with host programs has the machine's files. */
const SEARCH_MS_MAX = 60_000;
/** Without these, a search would find nothing, which must not be taken for its answer. */
const HAS_TOOLS = 'find / -prune -exec stat -c %Y {} + >/dev/null && find / -quit';
const END = 'end-of-search';

/**
 * Returns the lines that the script prints, or undefined if it did not run to its end. It throws
 * only if the operation is aborted.
 */
export async function askContainer(
  cluster: OpenCluster,
  { pod, container, script }: { pod: Pod; container: Container; script: string },
  { signal }: Pick<OperationContext, 'signal'>,
): Promise<string[] | undefined> {
  const outcome = await execIn(cluster, {
    namespace: namespaceOf(pod),
    pod: nameOf(pod),
    container: container.name,
    command: ['sh', '-c', `${HAS_TOOLS} && { ${script}; echo ${END}; }`],
    signal: withTimeout(signal, SEARCH_MS_MAX),
  }).catch(() => signal.throwIfAborted());
  const lines = outcome?.stdout.toString().trim().split('\n');
  return lines?.pop() === END ? lines : undefined;
}
