// Gives commands a stalled or stopped OrdinalSet with the spec that its members have (OS-109,
// OS-209). The spec that the user wrote may name other PVCs than those with the data.
import { nameOf, namespaceOf, type KubernetesObject } from '../api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../api/meta/status-error.ts';
import { isAccepted, recordedSpec, reportedStall } from '../api/ordinal/accepted-spec.ts';
import { isStoppedOrStarting, type AnySet } from '../api/ordinal/any-set.ts';
import { withRunningSpec } from '../api/ordinal/stopped-objects.ts';
import { controllerRevisions } from '../api/resources.ts';
import type { Client } from '../client/client.ts';

/** Any other set is returned unchanged, and without a warning. */
export async function withAcceptedSpec(
  set: AnySet,
  client: Client,
): Promise<{ readonly set: AnySet; readonly warning?: string }> {
  const record = set.status?.accepted;
  const stall = reportedStall(set);
  if (!record || !(stall || isStoppedOrStarting(set)) || isAccepted(set)) return { set };
  const revision = await client
    .resource(controllerRevisions)
    .get({ namespace: namespaceOf(set), name: record.revision })
    .catch(ignoring(isNotFoundOrForbidden));
  const { template } = set.spec ?? {};
  const spec = revision ? recordedSpec(record, revision) : { ...record.spec, template };
  if (!stall) {
    const { stopped, persistentVolumeClaimRetentionPolicy } = set.spec ?? {};
    return {
      set: { ...set, spec: { ...spec, stopped, persistentVolumeClaimRetentionPolicy } } as AnySet,
    };
  }
  return {
    set: { ...set, spec } as AnySet,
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
