// Finds the workloads that are not ready when a backup ends. Such a backup may hold a configuration
// that does not start, so an earlier one is kept beside it.
import type { Deployment, Pod } from '../../../core/api/generated/types.ts';
import { groupKindOf, isClaim } from '../../../core/api/meta/group-kind.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../core/api/meta/status-error.ts';
import { isSet } from '../../../core/api/ordinal/any-set.ts';
import { systemClock } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { listPods } from '../../../core/client/list-pods.ts';
import { readyLongEnoughAtMs } from '../../../core/workload/plan/working-pods.ts';
import { localMembersOf } from '../../stops/plan/other-members.ts';
import { scopeName } from '../format/backup-format.ts';
import { byNamespace } from '../objects/claim-users.ts';
import { claimWorkloads, isPodOf, type ClaimWorkload } from '../objects/claim-workloads.ts';
import { setKeyOf } from '../objects/set-name.ts';
import { isReadyWithoutCrashLoop } from './plan/stopping.ts';

/**
 * The scopes of the sets and Deployments among `objects` that have PVCs and lack a ready pod. The
 * pods of a scope in `unreadyBefore` must have stayed ready for a while: a stop resets the restart
 * count of a crashing pod, and without a probe its successor is ready until it crashes too.
 */
export async function readUnreadyScopes(
  client: Client,
  objects: readonly KubernetesObject[],
  unreadyBefore: readonly string[] = [],
): Promise<string[]> {
  const scopes: string[] = [];
  for (const claims of byNamespace(objects.filter(isClaim))) {
    const namespace = namespaceOf(claims[0]!);
    const live = objects.filter((object) => namespaceOf(object) === namespace && isServer(object));
    const workloads = claimWorkloads(claims.map(nameOf), { live, stored: [], pods: [] });
    if (workloads.length === 0) continue;
    const pods = (await listPods(client, namespace).catch(ignoring(isForbidden))) ?? [];
    const nowMs = systemClock.now();
    const ready = pods.filter((pod) => isReadyWithoutCrashLoop(pod, nowMs));
    const steady = ready.filter((pod) => readyLongEnoughAtMs(pod) <= nowMs);
    for (const workload of workloads) {
      const { object } = workload;
      const scope = scopeName(setKeyOf({ kind: object.kind, namespace, name: nameOf(object) }));
      if (lacksPod(workload, unreadyBefore.includes(scope) ? steady : ready)) scopes.push(scope);
    }
  }
  return scopes;
}

const isServer = (object: KubernetesObject) =>
  isSet(object) || groupKindOf(object) === 'apps/Deployment';

function lacksPod(workload: ClaimWorkload, ready: readonly Pod[]): boolean {
  const { object } = workload;
  if (isSet(object)) {
    const names = new Set(ready.map(nameOf));
    return localMembersOf(object).some((name) => !names.has(name));
  }
  const replicas = (object as Deployment).spec?.replicas ?? 1;
  return ready.filter((pod) => isPodOf(workload, pod)).length < replicas;
}
