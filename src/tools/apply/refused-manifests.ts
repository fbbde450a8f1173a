// Finds the manifests that the cluster would reject, or that must not be applied to it.
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { groupVersion, type ResourceDefinition } from '../../core/api/resource-definition.ts';
import { statefulSets } from '../../core/api/resources.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { Forecast } from '../explain/forecast.ts';
import { NO_NAMESPACE, NO_PERMISSION } from '../explain/try-apply.ts';
import { definedKindOf, groupKindOf, kindAndNameOf } from '../lint/plan/object-names.ts';
import { isSet } from './plan/workload-kinds.ts';

export interface ForecastManifest {
  readonly manifest: KubernetesObject;
  /** That of the manifest's object, or of a set that its operator would change. */
  readonly forecast: Forecast;
}

export interface RefusedManifest extends ForecastManifest {
  readonly reason: string;
}

export async function findRefused(
  client: Client,
  all: readonly ForecastManifest[],
): Promise<RefusedManifest[]> {
  const kinds = new KindFinder(client);
  const manifests = all.map(({ manifest }) => manifest);
  const namespaces = new Set(manifests.filter(({ kind }) => kind === 'Namespace').map(nameOf));
  const defined = new Set(manifests.map(definedKindOf));
  const refused: RefusedManifest[] = [];
  for (const forecastManifest of all) {
    const { manifest, forecast } = forecastManifest;
    const { refusal, untried, change, namespace = '' } = forecast;
    const isServed = defined.has(groupKindOf(manifest)) || (await kinds.find(manifest));
    const reason = [
      refusal,
      untried === NO_PERMISSION && change !== 'none' && NO_PERMISSION,
      untried === NO_NAMESPACE &&
        !namespaces.has(namespace) &&
        `the namespace ${namespace} does not exist; add a Namespace object to the manifests`,
      !isServed &&
        `the API server has no kind ${manifest.kind} in ${manifest.apiVersion}; install its CustomResourceDefinition first`,
      change === 'create' && isSet(manifest) && (await takenName(client, forecastManifest, all)),
    ].find((text) => typeof text === 'string');
    if (reason !== undefined) refused.push({ ...forecastManifest, reason });
  }
  return refused;
}

/** As kubectl does, so that `-n test` never changes an object in another namespace. */
export async function findInOtherNamespaces(
  { client, namespace }: OpenCluster,
  manifests: readonly KubernetesObject[],
): Promise<Pick<RefusedManifest, 'manifest' | 'reason'>[]> {
  const kinds = new KindFinder(client);
  const found = [];
  for (const manifest of manifests) {
    const own = namespaceOf(manifest) || namespace;
    if (own === namespace || (await kinds.find(manifest))?.namespaced === false) continue;
    const reason = `${kindAndNameOf(manifest)} is in the namespace ${own}, not in ${namespace}`;
    found.push({ manifest, reason });
  }
  return found;
}

/** A StatefulSet and an OrdinalSet with one name would need the same pods. */
async function takenName(
  client: Client,
  { manifest, forecast: { namespace = '' } }: ForecastManifest,
  all: readonly ForecastManifest[],
): Promise<string | undefined> {
  const other: ResourceDefinition = manifest.kind === 'OrdinalSet' ? statefulSets : ordinalSets;
  const name = nameOf(manifest);
  const isOther = ({ forecast }: ForecastManifest) =>
    forecast.object === `${other.kind}/${name}` && forecast.namespace === namespace;
  if (all.some(isOther)) {
    return `the manifests also have the ${other.kind} ${name}, which needs the same pods; remove or rename one of the two`;
  }
  const api = client.resource(other);
  const live = await api.get({ namespace, name }).catch(ignoring(isNotFoundOrForbidden));
  if (!live || live.metadata.deletionTimestamp) return undefined;
  const adopt = quotedCommand(
    'ordinal',
    'adopt',
    `${other.kind.toLowerCase()}/${name}`,
    '-n',
    namespace,
  );
  return (
    `the ${other.kind} ${name} exists, and needs the same pods; to update that set, write ` +
    `"apiVersion: ${groupVersion(other)}" and "kind: ${other.kind}" in the file; ` +
    `to change its kind instead, first run ${adopt}`
  );
}
