// Reads the objects from which the pods of a workload get their settings.
import { podReferences } from '../../core/api/core/pod/pod-references.ts';
import { podSpecsOf } from '../../core/api/core/pod/pod-specs.ts';
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, secrets } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';

/** The ConfigMaps and Secrets with which its pods would start, as far as the user may read them. */
export async function readSettingObjects(client: Client, workload: KubernetesObject) {
  const used = podSpecsOf(workload).map((spec) => podReferences({ ...workload, spec }));
  const objects: KubernetesObject[] = [];
  const read = async (resource: ResourceDefinition, names: readonly string[]) => {
    for (const name of new Set(names)) {
      const reading = client.resource(resource).get({ namespace: namespaceOf(workload), name });
      const object = await reading.catch(ignoring(isNotFoundOrForbidden));
      if (object) objects.push(object);
    }
  };
  await read(
    configMaps,
    used.flatMap((one) => [...one.configMaps]),
  );
  await read(
    secrets,
    used.flatMap((one) => [...one.secrets]),
  );
  return objects;
}
