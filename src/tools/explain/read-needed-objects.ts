// Asks whether Secrets and ConfigMaps exist. No command needs the permission for that.
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, secrets } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { neededObjectKey, type NeededObject } from './plan/facts.ts';
import { unlessForbidden } from './read-facts.ts';

/** By `neededObjectKey`. An object that may not be read has no entry. */
export async function readExistence(
  client: Client,
  objects: readonly NeededObject[],
): Promise<Map<string, boolean>> {
  const exists = new Map<string, boolean>();
  for (const [key, needed] of new Map(objects.map((object) => [neededObjectKey(object), object]))) {
    const resource: ResourceDefinition = needed.kind === 'Secret' ? secrets : configMaps;
    await unlessForbidden([], resource, async () => {
      const found = await client.resource(resource).get(needed).catch(ignoring(isNotFound));
      exists.set(key, found !== undefined);
    });
  }
  return exists;
}
