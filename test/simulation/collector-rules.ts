// What the controllers other than the StatefulSet controller may delete: PVCs only as a policy
// specifies, and pods by force only if no kubelet is left to end them.
import { storedObjectOf } from '../../src/cluster/apiserver/registry/stored-view.ts';
import type { Pod, StatefulSet } from '../../src/core/api/generated/types.ts';
import { keyOf, uidOf } from '../../src/core/api/meta/object.ts';
import { type AnySet, ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { persistentVolumeClaims, pods, statefulSets } from '../../src/core/api/resources.ts';
import type { TransportRequest } from '../../src/core/client/transport.ts';
import type { History } from './history.ts';
import { ordinalOf } from './plan-rules.ts';
import { memberOrdinals } from './random-database.ts';
import type { Reality } from './reality.ts';
import type { World } from './world.ts';

interface Policies {
  deletesWhenDeleted: boolean;
  deletesWhenScaled: boolean;
}

/** Returns what looks at every request of the manager. */
export function watchCollector({
  history,
  reality,
  world,
  isDatabase = false,
}: {
  isDatabase?: boolean | undefined;
  history: History;
  reality: Reality;
  world: World;
}): (request: TransportRequest) => void {
  /** What any version of a set has said, by uid. */
  const policies = new Map<string, Policies>();
  /** The members of an OrdinalSet, at each of its versions. */
  const memberships: number[][] = [];
  /** The first of them that a claim has seen, by its uid. */
  const since = new Map<string, number>();
  /** Sets by uid that pods named as their controllers, by the uid of the pod. */
  const setOfPod = new Map<string, { set: string; name: string }>();
  history.onEvent(({ entry }, resource) => {
    if (resource === statefulSets || resource === ordinalSets)
      learnPolicies(storedObjectOf<StatefulSet>(entry).object, policies);
    if (resource === ordinalSets)
      memberships.push(memberOrdinals(storedObjectOf<AnySet>(entry).object));
    if (resource === persistentVolumeClaims) {
      const uid = uidOf(storedObjectOf(entry).object);
      if (!since.has(uid)) since.set(uid, Math.max(memberships.length - 1, 0));
    }
    if (resource !== pods) return;
    const pod = storedObjectOf(entry).object;
    const owner = pod.metadata.ownerReferences?.find(({ controller }) => controller);
    if (owner) setOfPod.set(uidOf(pod), { set: owner.uid, name: keyOf(pod) });
  });
  const isAllowed = (uid: string): boolean => {
    if (policies.get(uid)?.deletesWhenDeleted) return true;
    const pod = setOfPod.get(uid);
    return pod !== undefined && policies.get(pod.set)?.deletesWhenScaled === true;
  };
  return ({ method, path, body }) => {
    // Pods of nodes that are gone are declared failed first.
    const pod = body as Pod | undefined;
    if (path.endsWith('/status') && pod?.kind === 'Pod' && pod.status?.phase === 'Failed') {
      reality.declareDead(uidOf(pod));
    }
    if (method !== 'DELETE') return;
    const [, collection, key] =
      /\/namespaces\/([^/]+)\/(?:pods|persistentvolumeclaims)\/([^/]+)$/.exec(path) ?? [];
    if (collection === undefined || key === undefined) return;
    if (path.includes('/pods/')) {
      const options = body as { gracePeriodSeconds?: number; preconditions?: { uid?: string } };
      const uid = options?.preconditions?.uid;
      if (options?.gracePeriodSeconds === 0 && uid !== undefined) reality.declareDead(uid);
      return;
    }
    const claim = history.objects(persistentVolumeClaims).get(`${collection}/${key}`);
    if (!claim || claim.metadata.deletionTimestamp !== undefined) return;
    const owners = claim.metadata.ownerReferences ?? [];
    const seen = memberships.slice(since.get(uidOf(claim)));
    if (isDatabase && seen.every((members) => members.includes(ordinalOf(key)))) {
      world.fail('claimsOfMembersStay', `${key} is deleted, and its member never left for good`);
    }
    if (owners.some(({ uid }) => isAllowed(uid))) return;
    // A decision on an older state carries the version that it was made on.
    const asked = (body as { preconditions?: { resourceVersion?: string } })?.preconditions;
    if (asked?.resourceVersion !== undefined) {
      if (asked.resourceVersion !== claim.metadata.resourceVersion) return;
    }
    const text = `${key} (ordinal ${ordinalOf(key)}) is deleted, but no policy says so`;
    world.fail('claimsAreKept', text);
  };
}

function learnPolicies(set: StatefulSet, policies: Map<string, Policies>): void {
  const known = policies.get(uidOf(set));
  const policy = set.spec?.persistentVolumeClaimRetentionPolicy;
  policies.set(uidOf(set), {
    deletesWhenDeleted: known?.deletesWhenDeleted === true || policy?.whenDeleted === 'Delete',
    deletesWhenScaled: known?.deletesWhenScaled === true || policy?.whenScaled === 'Delete',
  });
}
