// Reads the PVCs that a change of some objects can affect, with their sets, pods and owners.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../core/api/generated/types.ts';
import { isBuiltIn } from '../../core/api/meta/built-in.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isNotFound,
  isNotFoundOrForbidden,
} from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { isClaimOfSet } from '../../core/api/ordinal/members.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { persistentVolumeClaims, pods, statefulSets } from '../../core/api/resources.ts';
import { append } from '../../core/base/pure/lists.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import { listAll } from '../../core/client/list-all.ts';
import { isDetached, operatorLinksOf } from '../catalog/plan/operated-volumes.ts';
import { definedKindOf, groupKindOf } from '../lint/plan/object-names.ts';
import type { FindObject, Reference } from '../owners/plan/deleters.ts';
import type { KnownClaims } from './plan/claim-fates.ts';
import { resourceOf } from './select-objects.ts';

/** Throws StatusError. */
export async function readClaims(
  client: Client,
  targets: readonly KubernetesObject[],
): Promise<KnownClaims> {
  // A cluster-scoped object can own PVCs in any namespace.
  const places = new Set(
    targets.map((object) =>
      groupKindOf(object) === '/Namespace' ? nameOf(object) : namespaceOf(object),
    ),
  );
  const list = async <T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    namespaces: ReadonlySet<string>,
  ) => {
    const lists = [...(namespaces.has('') ? [''] : namespaces)].map((namespace) =>
      listAll(client.resource(resource), { namespace }),
    );
    return (await Promise.all(lists)).flatMap(({ items }) => items);
  };
  // Only the owners below a custom resource cannot be told from the PVCs and the targets alone.
  const needsOwners = targets.some((object) => !isBuiltIn(object) || definedKindOf(object));
  const unseen = ignoring(needsOwners ? isNotFound : isNotFoundOrForbidden);
  const claims = await list(persistentVolumeClaims, places);
  const targetSets = targets.filter(({ kind }) => /^(Stateful|Ordinal)Set$/.test(kind));
  const endingWithPods = claims.filter(endsWithItsPod);
  const targetClaims = targets.filter(({ kind }) => kind === 'PersistentVolumeClaim');
  const needsPods = [...endingWithPods, ...targetSets];
  const [stateful = [], ordinal = [], podList = []] = await Promise.all([
    list(statefulSets, places).catch(unseen),
    list(ordinalSets, places).catch(ignoring(isNotFoundOrForbidden)),
    // Whoever may delete a PVC need not see the pods that use it.
    list(pods, new Set([...needsPods, ...targetClaims].map(namespaceOf))).catch(
      ignoring((error) => needsPods.length === 0 && isForbidden(error)),
    ),
  ]);
  const podsByClaim = new Map<string, Pod[]>();
  for (const pod of podList) {
    for (const name of claimNames(pod)) append(podsByClaim, `${namespaceOf(pod)}/${name}`, pod);
  }
  const podsOf = (claim: PersistentVolumeClaim) => podsByClaim.get(keyOf(claim)) ?? [];
  const sets = [...targetSets, ...stateful, ...ordinal];
  const known = [...targets, ...sets, ...claims, ...endingWithPods.flatMap(podsOf)];
  const find = await readOwners(client, known, unseen);
  const withSet = claims.map((claim) => {
    const namespace = namespaceOf(claim);
    const set = sets.find(
      (object) => namespaceOf(object) === namespace && isClaimOfSet(object, nameOf(claim)),
    );
    const links = isDetached(claim) ? [] : [claim, ...(set ? [set] : [])].flatMap(operatorLinksOf);
    const operators = links.map(({ of: { group, kind }, name }) => ({
      object: find({ apiVersion: `${group}/`, kind, name }, namespace),
    }));
    return { claim, set, operators, pods: podsOf(claim) };
  });
  return {
    claims: withSet,
    sets: [...new Map(sets.map((set) => [uidOf(set), set])).values()],
    find,
  };
}

const endsWithItsPod = (claim: PersistentVolumeClaim) =>
  isTerminating(claim) || claim.metadata.ownerReferences?.some(({ kind }) => kind === 'Pod');

const idOf = (reference: Reference, namespace: string) =>
  `${groupKindOf({ ...reference, metadata: {} })} ${namespace}/${reference.name}`;

async function readOwners(
  client: Client,
  objects: readonly KubernetesObject[],
  unseen: (error: unknown) => undefined,
): Promise<FindObject> {
  const kinds = new KindFinder(client);
  const known = new Map<string, KubernetesObject | undefined>(
    objects.map((object) => [
      idOf({ ...object, name: nameOf(object) }, namespaceOf(object)),
      object,
    ]),
  );
  // The loop also visits the owners that it adds.
  for (const object of known.values()) {
    for (const reference of object?.metadata.ownerReferences ?? []) {
      const resource = await resourceOf(kinds, reference);
      const namespace = resource?.namespaced ? namespaceOf(object ?? {}) : '';
      const id = idOf(reference, namespace);
      if (!resource || known.has(id)) continue;
      known.set(
        id,
        await client.resource(resource).get({ namespace, name: reference.name }).catch(unseen),
      );
    }
  }
  return (reference, namespace) =>
    known.get(idOf(reference, namespace)) ?? known.get(idOf(reference, ''));
}
