// A server-side apply keeps a field that the chart drops if another manager owns it, as after
// `kubectl scale`. The rules of `lint` merge as a client does, and would see a scale-down.
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, StatusError } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import { dryRunOfHelm, locateManifest } from './try-apply.ts';

const replicasOf = (object: AnySet | undefined) => object?.spec?.replicas ?? undefined;
const nameWithKind = (object: KubernetesObject) =>
  `${object.kind}/${namespaceOf(object)}/${nameOf(object)}`;

/**
 * Writes the replicas that the server would keep into the manifests that have dropped them, and
 * into their previous versions, because a rollback does not overwrite that field either.
 */
export async function withKeptReplicas(
  client: Client,
  { previous, upgraded }: Record<'previous' | 'upgraded', readonly AnySet[]>,
): Promise<Record<'previous' | 'upgraded', KubernetesObject[]>> {
  const scaled = new Set(previous.filter((old) => replicasOf(old) !== undefined).map(nameWithKind));
  const kinds = new KindFinder(client);
  const kept = new Map<string, number | undefined>();
  for (const manifest of upgraded) {
    const isDropped = scaled.has(nameWithKind(manifest)) && replicasOf(manifest) === undefined;
    const kind = isDropped ? await kinds.find(manifest) : undefined;
    const located = kind?.namespaced && locateManifest(manifest, kind, namespaceOf(manifest));
    // An object that is rejected must be recreated, and then has no other manager.
    const stored = located
      ? await dryRunOfHelm(client, located, { force: true }).catch(
          ignoring((error) => error instanceof StatusError),
        )
      : undefined;
    // Without another owner, the field returns to its default.
    const isOwned = stored?.metadata.managedFields?.some(({ fieldsV1 }) =>
      Object.hasOwn(Object(Object(fieldsV1)['f:spec']), 'f:replicas'),
    );
    if (isOwned) kept.set(nameWithKind(manifest), replicasOf(stored));
  }
  const withKept = (object: AnySet) => {
    const replicas = kept.get(nameWithKind(object));
    return replicas === undefined ? object : { ...object, spec: { ...object.spec, replicas } };
  };
  return { previous: previous.map(withKept), upgraded: upgraded.map(withKept) };
}
