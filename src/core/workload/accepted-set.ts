// Gives commands a stalled or stopped OrdinalSet with the spec that its members have (OS-109,
// OS-209). The spec that the user wrote may name other PVCs than those with the data.
import { nameOf, namespaceOf, type KubernetesObject } from '../api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../api/meta/status-error.ts';
import { reportedStall } from '../api/ordinal/accepted-spec.ts';
import type { AnySet } from '../api/ordinal/any-set.ts';
import { heldRevisionOf, setWithRunningSpec } from '../api/ordinal/running-spec.ts';
import { withRunningSpec } from '../api/ordinal/stopped-objects.ts';
import { controllerRevisions } from '../api/resources.ts';
import type { Client } from '../client/client.ts';

/** Any other set is returned unchanged, and without a warning. */
export async function withAcceptedSpec(
  set: AnySet,
  client: Client,
): Promise<{ readonly set: AnySet; readonly warning?: string }> {
  const name = heldRevisionOf(set);
  if (name === undefined) return { set };
  const revision = await client
    .resource(controllerRevisions)
    .get({ namespace: namespaceOf(set), name })
    .catch(ignoring(isNotFoundOrForbidden));
  const running = setWithRunningSpec(set, { revisions: revision && [revision] });
  const stall = reportedStall(set);
  if (!stall) return { set: running };
  return {
    set: running,
    warning: `The last edit of OrdinalSet ${nameOf(set)} is stalled, so the spec that its members have is used instead: ${stall.message}`,
  };
}

/** The objects, with the accepted spec in each stalled or stopped set or database among them. */
export async function withAcceptedSpecs<T extends KubernetesObject>(
  objects: readonly T[],
  client: Client,
): Promise<T[]> {
  const result = objects.map(withRunningSpec);
  for (const [at, object] of objects.entries()) {
    if (object.kind !== 'OrdinalSet') continue;
    result[at] = (await withAcceptedSpec(object, client)).set as T;
  }
  return result;
}
