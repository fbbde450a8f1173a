// Reads both clusters before a move.
import { podReferences } from '../../core/api/core/pod/pod-references.ts';
import { defineBuiltinResource } from '../../core/api/define-resource.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { isReleaseRecordOf } from '../../core/api/meta/helm-release.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden, isNotFound } from '../../core/api/meta/status-error.ts';
import { LINK_SECRETS, readLink } from '../../core/api/multicluster/link-secret.ts';
import { serviceExports } from '../../core/api/multicluster/service-resources.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { secrets, storageClasses } from '../../core/api/resources.ts';
import { readObjects } from '../backup/objects/read-objects.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import { isSet, setObjects, overrideVariantsOf } from '../backup/objects/set-objects.ts';
import { isOrdinalCluster } from '../../core/client/is-ordinal-cluster.ts';
import { listAll } from '../../core/client/list-all.ts';
import { drainBudgetNameOf } from './plan/budgets.ts';
import type { PreMoveState } from './plan/obstacles.ts';
import { objectNameOf, readSideView, setClientOf, type MoveCluster } from './site.ts';

interface Autoscaler extends KubernetesObject {
  readonly spec?: { readonly scaleTargetRef?: { readonly kind: string; readonly name: string } };
}

const autoscalers = defineBuiltinResource<Autoscaler>('autoscaling/v2', [
  'horizontalpodautoscalers',
  'HorizontalPodAutoscaler',
]);

export interface MoveEndpoints {
  readonly from: MoveCluster;
  readonly to: MoveCluster;
  readonly name: SetName;
}

/** Returns undefined if the kind is not served or is forbidden. */
async function visible<T extends KubernetesObject>(
  { client }: MoveCluster,
  kind: ResourceDefinition<T>,
  namespace?: string,
): Promise<readonly T[] | undefined> {
  const selection = namespace === undefined ? {} : { namespace };
  return (await listAll(client.resource(kind), selection).catch(ignoring(isNotFoundOrForbidden)))
    ?.items;
}

export const readStorageClassNames = async (site: MoveCluster) =>
  (await visible(site, storageClasses))?.map(nameOf);

export async function surveyClusters(
  { from, to, name }: MoveEndpoints,
  set: AnySet,
): Promise<PreMoveState> {
  const { namespace } = name;
  const otherKind = { kind: name.kind === 'OrdinalSet' ? 'StatefulSet' : 'OrdinalSet' };
  const [source, all, scalers, exported] = await Promise.all([
    readSideView(from, set),
    readObjects(from.client, name),
    visible(from, autoscalers, namespace),
    Promise.all([from, to].map((site) => visible(site, serviceExports, namespace))),
  ]);
  const [sets, namesake, { pods, claims }, classes] = await Promise.all([
    setClientOf(to, name)
      .list({ namespace, fieldSelector: `metadata.name=${name.name}` })
      .catch(ignoring(isNotFound)),
    setClientOf(to, otherKind).get(objectNameOf(name)).catch(ignoring(isNotFoundOrForbidden)),
    readSideView(to, set),
    readStorageClassNames(to),
  ]);
  const comesAlong = (object: KubernetesObject) =>
    !isSet(object) &&
    !['PersistentVolumeClaim', 'ControllerRevision'].includes(object.kind) &&
    nameOf(object) !== drainBudgetNameOf(set);
  const named = overrideVariantsOf(set).flatMap(({ spec }) => [
    ...podReferences({ metadata: {}, spec: spec?.template.spec } as Pod).claims,
  ]);
  const templates = set.spec?.volumeClaimTemplates?.map(nameOf) ?? [];
  // A claim template replaces a volume of the same name.
  const replaced = (set.spec?.template.spec?.volumes ?? [])
    .filter((volume) => templates.includes(volume.name))
    .map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName);
  const isOfSet = ({ spec }: Autoscaler) =>
    spec?.scaleTargetRef?.kind === set.kind && spec.scaleTargetRef.name === name.name;
  const canExport = exported.every((list) => list !== undefined);
  return {
    source,
    objects: [...new Set([...setObjects(all, name), ...all.filter(isReleaseRecordOf(set))])].filter(
      comesAlong,
    ),
    named: [...new Set(named)].filter((claim) => !replaced.includes(claim)),
    autoscalers: (scalers ?? []).filter(isOfSet).map(nameOf),
    target: {
      commandOptions: to.commandOptions,
      name: to.name,
      servesKind: sets !== undefined,
      set: sets?.items[0],
      hasNamesake: namesake !== undefined,
      pods,
      claims,
      classes,
    },
    canExport,
    isLinked: canExport && (await areLinked(from, to)),
  };
}

/**
 * Whether exported Services reach the other cluster. Ordinal's clusters always serve the
 * Multi-Cluster Services API, but it works only over a link. Any other cluster that has the API
 * installed is assumed to be linked.
 */
async function areLinked(...sites: readonly [MoveCluster, MoveCluster]): Promise<boolean> {
  if (!(await Promise.all(sites.map(({ client }) => isOrdinalCluster(client)))).includes(true))
    return true;
  const [here, there] = await Promise.all(
    sites.map(async ({ client }) => {
      const list = await client
        .resource(secrets)
        .list(LINK_SECRETS)
        .catch(ignoring(isNotFoundOrForbidden));
      return list?.items.flatMap((secret) => readLink(secret) ?? []);
    }),
  );
  if (!here || !there) return true;
  return here.some(({ name, ownName, tunnel }) =>
    there.some((other) => tunnel && other.name === ownName && other.ownName === name),
  );
}
