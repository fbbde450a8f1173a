// Applies objects in order, and waits until a CustomResourceDefinition is served before it
// continues.
import { namesOfDefinition } from '../api/apiextensions/custom-kind.ts';
import type { CustomResourceDefinition } from '../api/generated/types.ts';
import { isConditionTrue } from '../api/meta/conditions.ts';
import { keyOf, nameOf, type KubernetesObject } from '../api/meta/object.ts';
import { customResourceDefinitions } from '../api/other-resources.ts';
import { groupVersion, type ResourceDefinition } from '../api/resource-definition.ts';
import { builtinResources } from '../api/resources.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Client } from './client.ts';
import { poll } from './poll.ts';

const APPLY = { fieldManager: 'ordinal', force: true };
const POLL_MS = 10;
/**
 * How long to wait for a CRD to be established. Checking a schema with many rules is slow, and a
 * CRD whose names are already taken is never established.
 */
const ESTABLISHED_MS_MAX = 30_000;

/**
 * Applies the objects in order. Throws OrdinalError `ORD_MANIFEST`, or a StatusError if the server
 * rejects an object.
 */
export async function applyManifests(
  client: Client,
  objects: readonly KubernetesObject[],
): Promise<void> {
  const served = [...builtinResources];
  for (const object of objects) {
    const resource = resourceOf(object, served);
    const namespace = resource.namespaced ? { namespace: 'default' } : {};
    const metadata = { ...namespace, ...object.metadata };
    await client.resource(resource).apply({ ...object, metadata }, APPLY);
    if (resource.kind !== customResourceDefinitions.kind) continue;
    served.push(...namesOfDefinition(await established(client, nameOf(object))));
  }
}

function resourceOf(
  object: KubernetesObject,
  served: readonly ResourceDefinition[],
): ResourceDefinition {
  const { apiVersion, kind } = object;
  const found = served.find(
    (definition) => definition.kind === kind && groupVersion(definition) === apiVersion,
  );
  if (found) return found;
  const message = `${kind} ${keyOf(object)}: the cluster does not serve this kind in ${apiVersion}`;
  throw new OrdinalError('ORD_MANIFEST', message, {
    action: 'list its CustomResourceDefinition before it',
  });
}

async function established(client: Client, name: string): Promise<CustomResourceDefinition> {
  const { last, timedOut } = await poll(
    () => client.resource(customResourceDefinitions).get({ name }),
    ({ status }) => isConditionTrue(status?.conditions, 'Established'),
    { timeoutMs: ESTABLISHED_MS_MAX, intervalMs: POLL_MS },
  );
  if (!timedOut) return last;
  const why = last.status?.conditions?.find(({ status }) => status === 'False')?.message;
  throw new OrdinalError('ORD_MANIFEST', `${name} is not served: ${why ?? 'no reason given'}`);
}
