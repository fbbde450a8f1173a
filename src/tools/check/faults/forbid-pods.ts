// Keeps a namespace from getting new pods, where the check may not cordon nodes.
import type { Pod } from '../../../core/api/generated/types.ts';
import { controllerOf, uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound, StatusError } from '../../../core/api/meta/status-error.ts';
import { resourceQuotas } from '../../../core/api/other-resources.ts';
import { pods } from '../../../core/api/resources.ts';
import { systemRandom } from '../../../core/base/random.ts';
import { pathOf } from '../cluster/apply-objects.ts';
import { CLIENT_LABELS } from '../plan/subject.ts';
import type { Run } from '../run/run.ts';

const WAKE_ANNOTATION = 'check.ordinal.dev/wake';
/** An API server needs a moment to notice that the quota is gone. */
const WAKE_MS_MAX = 10_000;

/** Returns the function that allows pods again. `stopped` are the pods that must return then. */
export async function forbidPods(run: Run, namespace: string, stopped: readonly Pod[]) {
  const api = run.client.resource(resourceQuotas);
  const name = { namespace, name: 'ordinal-check-no-pods' };
  await api.create({
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { ...name, labels: CLIENT_LABELS },
    spec: { hard: { pods: '0' } },
  });
  await run.confirm(
    'the ResourceQuota is not enforced',
    async () => (await api.get(name)).status?.hard !== undefined,
  );
  return async () => {
    const { items: others } = await run.client.resource(pods).list({ namespace });
    await api.delete(name).catch(ignoring(isNotFound));
    await wakeControllers(run, namespace, { stopped, others }).catch((error: unknown) => {
      if (!(error instanceof StatusError)) throw error;
      run.note(
        `The pods may return minutes late, because the check could not annotate their controller: ${error.message}`,
      );
    });
  };
}

/**
 * A controller doubles its delay after each refused pod, which soon makes it minutes, and it does
 * not watch quotas. It does act at once when its own object changes.
 */
async function wakeControllers(
  run: Run,
  namespace: string,
  { stopped, others }: Record<'stopped' | 'others', readonly Pod[]>,
) {
  const old = new Set(others.map(uidOf));
  const references = stopped.flatMap((pod) => controllerOf(pod) ?? []);
  const waiting = new Map(references.map((reference) => [reference.uid, reference]));
  const wake = async () => {
    const { items } = await run.client.resource(pods).list({ namespace });
    for (const pod of items) if (!old.has(uidOf(pod))) waiting.delete(controllerOf(pod)?.uid ?? '');
    for (const { apiVersion, kind, name } of waiting.values()) {
      const path = await pathOf(run.client, { apiVersion, kind, metadata: { name } }, namespace);
      if (path === undefined) continue;
      const body = { metadata: { annotations: { [WAKE_ANNOTATION]: systemRandom.uuid() } } };
      await run.client.transport
        .request({ method: 'PATCH', path, contentType: 'application/merge-patch+json', body })
        .catch(ignoring(isNotFound));
    }
    return waiting.size === 0;
  };
  // If a pod is still missing afterwards, the recovery step reports that.
  await run.until(wake, WAKE_MS_MAX);
}
