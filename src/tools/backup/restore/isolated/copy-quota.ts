// The ResourceQuota of a rehearsal or a verification. It keeps a third-party operator from exposing
// the copy or scheduling work for it.
import type { ObjectMeta } from '../../../../core/api/generated/types.ts';
import { namespacedName } from '../../../../core/api/meta/object.ts';
import { ignoring, isAlreadyExists, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { resourceQuotas } from '../../../../core/api/other-resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { poll } from '../../../../core/client/poll.ts';

/** Kubernetes refuses Services until it has counted the usage, which it does at once. */
const COUNTED_MS_MAX = 5000;

/** `cronJobs` counts the copy's own, suspended ones. False if the user may not set a quota. */
export async function applyCopyQuota(
  client: Client,
  metadata: ObjectMeta,
  cronJobs = 0,
): Promise<boolean> {
  const hard = {
    'services.loadbalancers': '0',
    'services.nodeports': '0',
    'count/ingresses.networking.k8s.io': '0',
    'count/cronjobs.batch': `${cronJobs}`,
  };
  const api = client.resource(resourceQuotas);
  const name = namespacedName({ metadata });
  const apply = async () =>
    (await api
      .create({ apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard } })
      .catch(ignoring(isAlreadyExists))) ??
    (await api.patch(name, { type: 'merge', body: { spec: { hard } } }));
  if (!(await apply().catch(ignoring(isForbidden)))) return false;
  await poll(
    () => api.get(name),
    ({ status }) => status?.hard?.['count/cronjobs.batch'] === `${cronJobs}`,
    { timeoutMs: COUNTED_MS_MAX, isEager: true },
  ).catch(ignoring(isForbidden));
  return true;
}
