// Reads the objects beside a database that the rules need, and that a change may not come with.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import type { Pod } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { configMaps, secrets, services } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import { dataOutsidePvc } from '../../catalog/plan/data/data-outside.ts';
import { serversIn } from '../../catalog/plan/data/servers.ts';
import { applicationOf } from '../plan/application.ts';
import { identityOf } from '../plan/object-names.ts';

/**
 * The ConfigMaps with the settings of the databases among `objects`, and the Services that may
 * select them. Secrets are read only for a database that seems to be outside its PVC without them.
 * What the user may not read is left out.
 */
export async function readNeighbours(
  client: Client,
  objects: readonly KubernetesObject[],
): Promise<KubernetesObject[]> {
  const application = applicationOf(objects);
  const found = new Map<string, KubernetesObject>();
  const known = { objects: new Map(application.objects) };
  const listed = new Set<string>();
  const add = (object: KubernetesObject | undefined, kind: string) => {
    const typed = object && { ...object, apiVersion: 'v1', kind };
    if (!typed || application.manifests.has(identityOf(typed))) return;
    found.set(identityOf(typed), typed);
    known.objects.set(identityOf(typed), typed);
  };
  const unseen = ignoring(isNotFoundOrForbidden);
  for (const workload of application.workloads.values()) {
    const { pod, namespace, object } = workload;
    const database = pod.containers?.map(databaseOf).find(Boolean);
    if (!database) continue;
    const used = podReferences({
      metadata: {},
      spec: { ...pod, imagePullSecrets: [] },
    } as unknown as Pod);
    for (const name of used.configMaps) {
      if (application.manifests.has(`ConfigMap/${namespace}/${name}`)) continue;
      add(await client.resource(configMaps).get({ namespace, name }).catch(unseen), 'ConfigMap');
    }
    const seemsOutside = serversIn(workload, known).some((server) => dataOutsidePvc(server));
    for (const name of seemsOutside ? used.secrets : [])
      add(await client.resource(secrets).get({ namespace, name }).catch(unseen), 'Secret');
    if (!database.members?.standalone || (object as AnySet).spec?.replicas === 1) continue;
    if (listed.has(namespace)) continue;
    listed.add(namespace);
    const list = await listAll(client.resource(services), { namespace }).catch(unseen);
    for (const service of list?.items ?? []) add(service, 'Service');
  }
  return [...found.values()];
}
