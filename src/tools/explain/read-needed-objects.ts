// Asks whether Secrets and ConfigMaps exist, and which keys they have. No command needs the
// permission for that, and no value is kept.
import type { ConfigMap, Secret } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, secrets } from '../../core/api/resources.ts';
import { mapInLanes } from '../../core/base/all-or-first-error.ts';
import type { Client } from '../../core/client/client.ts';
import { withName, neededObjectKey, type NeededObject } from './plan/facts.ts';
import { unlessForbidden } from './read-facts.ts';

/** How many requests run at once, because a cluster may have thousands of these objects. */
const READERS = 8;

interface Applied {
  /** The objects that are about to be applied, and those that are deleted together with that. */
  readonly manifests?: readonly KubernetesObject[];
  readonly pruned?: readonly KubernetesObject[] | undefined;
}

/** By `neededObjectKey`. An object that may not be read has no entry. */
export async function readNeededObjects(
  client: Client,
  objects: readonly NeededObject[],
  { manifests = [], pruned = [] }: Applied = {},
) {
  const exists = new Map<string, boolean>();
  const keys = new Map<string, readonly string[]>();
  const queue = new Map(objects.map((object) => [neededObjectKey(object), object]));
  const named = new Set(objects.filter((object) => object.keys?.length).map(neededObjectKey));
  await mapInLanes([...queue], READERS, async ([key, needed]) => {
    const manifest = withName(manifests, needed.name).find((object) => isNeeded(object, needed));
    if (manifest || pruned.some((object) => isNeeded(object, needed))) exists.set(key, !!manifest);
    if (exists.has(key) && !(manifest && named.has(key))) return;
    const resource: ResourceDefinition = needed.kind === 'Secret' ? secrets : configMaps;
    const name = { namespace: needed.namespace, name: needed.name };
    await unlessForbidden([], resource, async () => {
      const found = await client.resource(resource).get(name).catch(ignoring(isNotFound));
      exists.set(key, (manifest ?? found) !== undefined);
      // An apply keeps the keys that another writer has added.
      if (manifest ?? found) keys.set(key, [...keysOf(manifest), ...keysOf(found)]);
    });
  });
  return { exists, keys };
}

const isNeeded = (object: KubernetesObject, { kind, namespace, name }: NeededObject) =>
  object.kind === kind && nameOf(object) === name && ['', namespace].includes(namespaceOf(object));

function keysOf(object: KubernetesObject | undefined): string[] {
  const { data, binaryData, stringData } = (object ?? {}) as ConfigMap & Pick<Secret, 'stringData'>;
  return Object.keys({ ...data, ...binaryData, ...stringData });
}
