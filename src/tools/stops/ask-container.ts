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

interface Question {
  readonly pod: Pod;
  readonly container: Container;
  readonly script: string;
}

type Work = Pick<OperationContext, 'signal'>;

/**
 * Returns the lines that the script prints, or undefined if it did not run to its end. It throws
 * only if the operation is aborted.
 */
export async function askContainer(cluster: OpenCluster, question: Question, work: Work) {
  const answer = await searchContainer(cluster, question, work);
  return answer === 'timed-out' ? undefined : answer;
}

/** The same, but it tells a script that ran out of time from one that cannot run. */
export async function searchContainer(
  cluster: OpenCluster,
  {
    pod,
    container,
    script,
    timeoutMs = SEARCH_MS_MAX,
  }: Question & { timeoutMs?: number | undefined },
  { signal }: Work,
): Promise<string[] | 'timed-out' | undefined> {
  const limit = withTimeout(signal, timeoutMs);
  const outcome = await execIn(cluster, {
    namespace: namespaceOf(pod),
    pod: nameOf(pod),
    container: container.name,
    command: ['sh', '-c', `${HAS_TOOLS} && { ${script}; echo ${END}; }`],
    signal: limit,
  }).catch(() => signal.throwIfAborted());
  const lines = outcome?.stdout.toString().trim().split('\n');
  if (lines?.pop() === END) return lines;
  return limit.aborted ? 'timed-out' : undefined;
}
