// Assembles a workload from the cache, with its pods and the facts that explain it.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  memberPodsOf,
  withSetDefaults,
} from '../../../statefulset/controller/plan/observed-set.ts';
import type { ClusterFacts } from '../../explain/plan/facts.ts';
import type { Ref } from '../protocol.ts';
import type { ClusterCache } from './cluster-cache.ts';

export const OWNER_KINDS = [
  'StatefulSet',
  'OrdinalSet',
  'Deployment',
  'DaemonSet',
  'Job',
  'CronJob',
];

export interface Workload {
  readonly ref: Ref;
  readonly object: KubernetesObject;
  /** The object with its defaults, if it is a StatefulSet or an OrdinalSet. */
  readonly set: AnySet | undefined;
  readonly pods: readonly Pod[];
  /** The PVCs of its pods. For a set, also those of removed members. */
  readonly claims: readonly PersistentVolumeClaim[];
  readonly facts: ClusterFacts;
}

export const refOf = (object: KubernetesObject): Ref => ({
  kind: object.kind,
  namespace: namespaceOf(object),
  name: nameOf(object),
});

export const refKey = ({ kind, namespace, name }: Ref): string => `${kind}/${namespace}/${name}`;

/** The workload under which a pod is shown. That is the pod itself if no known kind owns it. */
export function workloadRefOf(cache: ClusterCache, object: KubernetesObject): Ref {
  const namespace = namespaceOf(object);
  const owner = controllerOf(object);
  if (owner?.kind === 'ReplicaSet') {
    const between = cache.kinds.replicaSets.lister.get({ namespace, name: owner.name });
    const above = between && controllerOf(between);
    if (above?.kind === 'Deployment') return { kind: above.kind, namespace, name: above.name };
  }
  if (!owner || !OWNER_KINDS.includes(owner.kind)) return refOf(object);
  const ref = { kind: owner.kind, namespace, name: owner.name };
  // Compares UIDs, because other API groups may have kinds of the same name.
  return cache.find(ref)?.metadata.uid === owner.uid ? ref : refOf(object);
}

export function asSet(object: KubernetesObject): AnySet | undefined {
  if (object.kind === 'OrdinalSet') return withSetDefaults(object as AnySet);
  return object.kind === 'StatefulSet' ? (object as AnySet) : undefined;
}

/** The facts that do not come from API objects. */
export type NonApiFacts = Pick<ClusterFacts, 'nowMs' | 'logs' | 'fills'>;

export function findWorkload(
  cache: ClusterCache,
  ref: Ref,
  circumstances: NonApiFacts,
): Workload | undefined {
  const object = [...OWNER_KINDS, 'Pod'].includes(ref.kind) ? cache.find(ref) : undefined;
  if (!object) return undefined;
  const set = asSet(object);
  const pods = podsOf(cache, object, set);
  const claims = claimsOf(cache, { set, pods, namespace: ref.namespace });
  const facts = narrowed(factsIn(cache, ref.namespace, circumstances), {
    pods: () => pods,
    claims: () => claims,
    revisions: () => cache.kinds.revisions.lister.byIndex('owner', uidOf(object)),
    events: () =>
      [object, ...pods, ...claims].flatMap((one) =>
        cache.kinds.events.lister.byIndex('about', `${ref.namespace}/${nameOf(one)}`),
      ),
  });
  return { ref: refOf(object), object, set, pods, claims, facts };
}

function podsOf(cache: ClusterCache, object: KubernetesObject, set: AnySet | undefined): Pod[] {
  const { pods, replicaSets, jobs } = cache.kinds;
  const owned = (owner: KubernetesObject) => pods.lister.byIndex('owner', uidOf(owner));
  if (object.kind === 'Pod') return [object as Pod];
  if (object.kind === 'Deployment') {
    return replicaSets.lister.byIndex('owner', uidOf(object)).flatMap(owned);
  }
  if (object.kind === 'CronJob') return jobs.lister.byIndex('owner', uidOf(object)).flatMap(owned);
  if (!set) return owned(object);
  const orphans = pods.lister.byIndex('owner', `none/${namespaceOf(set)}`);
  return [...owned(set), ...memberPodsOf(set, orphans)];
}

function claimsOf(
  cache: ClusterCache,
  { set, pods, namespace }: { set: AnySet | undefined; pods: readonly Pod[]; namespace: string },
): PersistentVolumeClaim[] {
  const { lister } = cache.kinds.claims;
  const made = (set?.spec?.volumeClaimTemplates ?? []).flatMap((template) =>
    lister.byIndex('stem', `${namespace}/${nameOf(template)}-${nameOf(set ?? {})}`),
  );
  const used = pods.flatMap(claimNames).flatMap((name) => lister.get({ namespace, name }) ?? []);
  return [...new Set([...made, ...used])];
}

const setLists = new WeakMap<object, WeakMap<object, readonly AnySet[]>>();

/** The sets of a namespace, computed once for all of them. */
export function setsIn(cache: ClusterCache, namespace: string): readonly AnySet[] {
  const plain = cache.kinds.statefulSets.list(namespace);
  const ordinal = cache.kinds.ordinalSets.list(namespace);
  const byOrdinal = setLists.get(plain) ?? new WeakMap<object, readonly AnySet[]>();
  const sets = byOrdinal.get(ordinal) ?? [...plain, ...ordinal.map(withSetDefaults)];
  setLists.set(plain, byOrdinal.set(ordinal, sets));
  return sets;
}

/** The facts that `ordinal why` would read, from the cache. */
export function factsIn(
  cache: ClusterCache,
  namespace: string,
  circumstances: NonApiFacts,
): ClusterFacts {
  const { kinds } = cache;
  return {
    ...circumstances,
    ...cache.server,
    pods: kinds.pods.list(namespace),
    claims: kinds.claims.known(namespace),
    sets: setsIn(cache, namespace),
    revisions: kinds.revisions.known(namespace),
    events: kinds.events.known(namespace),
    quotas: kinds.quotas.known(namespace),
    budgets: kinds.budgets.known(namespace),
    services: kinds.services.known(namespace),
    deployments: kinds.deployments.known(namespace),
    daemonSets: kinds.daemonSets.known(namespace),
    jobs: kinds.jobs.known(namespace),
    cronJobs: kinds.cronJobs.known(namespace),
    networkPolicies: kinds.networkPolicies.known(namespace),
    nodes: kinds.nodes.known(),
    allPods: kinds.pods.known(),
    volumes: kinds.volumes.known(),
    storageClasses: kinds.storageClasses.known(),
  };
}

/**
 * A list with more objects than this is narrowed to each workload's own objects, so that not every
 * workload scans the whole list.
 */
const WHOLE_LIST_MAX = 500;

type Narrowed = 'pods' | 'claims' | 'revisions' | 'events';

function narrowed(
  facts: ClusterFacts,
  own: { [Name in Narrowed]: () => NonNullable<ClusterFacts[Name]> },
): ClusterFacts {
  const isLong = (name: Narrowed) => (facts[name]?.length ?? 0) > WHOLE_LIST_MAX;
  return {
    ...facts,
    pods: isLong('pods') ? own.pods() : facts.pods,
    claims: isLong('claims') ? own.claims() : facts.claims,
    revisions: isLong('revisions') ? own.revisions() : facts.revisions,
    events: isLong('events') ? own.events() : facts.events,
  };
}
