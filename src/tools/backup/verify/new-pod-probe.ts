// Some network plugins apply a NetworkPolicy to a new pod only after it has started, which is when
// applications connect. This probe connects from the first moment of such a pod.
import { nameOf } from '../../../core/api/meta/object.ts';
import { pods } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { pollUntilDefined } from '../../../core/client/poll.ts';
import {
  withHelper,
  type Helper,
  type HelperRequest,
} from '../../../core/volume-copy/helper-job.ts';
import { HELPER_CONTAINER } from '../../../core/volume-copy/helper-shell.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { newPodProbeScript, PROBE_MS_MAX, type ProbeTarget } from './new-pod-script.ts';

export const NEW_POD_BLOCKED_TEXT =
  'a test pod that started after the NetworkPolicy was blocked at once; that is one sample, and some network plugins leave other new pods open for their first seconds';

/**
 * Starts a pod that the policy forbids to reach `target`. Returns a clause for the user, unless the
 * pod was seen to be blocked from its start.
 */
export async function probeFromNewPod(
  cluster: OpenCluster,
  { request, target }: { readonly request: HelperRequest; readonly target: ProbeTarget },
  work: OperationContext,
): Promise<string | undefined> {
  const { client } = cluster;
  const { namespace } = request;
  const readResult = async ({ owner }: Helper) => {
    const labelSelector = `batch.kubernetes.io/job-name=${owner.name}`;
    const [pod = {}] = (await client.resource(pods).list({ namespace, labelSelector })).items;
    const path = `/api/v1/namespaces/${namespace}/pods/${nameOf(pod)}/log`;
    const look = async () => {
      const log = await client.transport.request({
        method: 'GET',
        path,
        query: { container: HELPER_CONTAINER },
      });
      return typeof log === 'string' ? /open until (\d+) ms/.exec(log)?.[1] : undefined;
    };
    const what = 'the test pod has printed its result';
    return Number(
      await pollUntilDefined(look, { what, timeoutMs: 2 * PROBE_MS_MAX, signal: work.signal }),
    );
  };
  const probing = { ...request, firstCommand: `node -e '${newPodProbeScript(target)}'` };
  try {
    const openMs = await withHelper(cluster, { request: probing, work }, readResult);
    if (openMs === 0) return undefined;
    return `a test pod that started after the NetworkPolicy could still connect after ${(openMs / 1000).toFixed(1)} s, so the pods of the copy can reach the original while they start, and may keep those connections`;
  } catch (error) {
    work.signal.throwIfAborted();
    return newPodUntestedText(errorMessage(error));
  }
}

export const newPodUntestedText = (cause: string) =>
  `new pods may be open for their first seconds, which could not be tested: ${cause}`;
