// The one answer to which workloads together are one database: a primary, its replicas, its
// Sentinels and its arbiters. Pure.
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalsOf } from '../../../core/api/ordinal/members.ts';
import { CLUSTERING_PROGRAMS, PEER_FACTS } from '../../catalog/plan/clustering-programs.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import type { Database } from '../../catalog/plan/database.ts';
import { databasesOfSet } from './databases-of-set.ts';
import { namesSet } from './member-addresses.ts';
import { memberSettingsOf } from './member-settings.ts';
import { membershipOf } from './membership.ts';
import { asSet, sentinelSettingsOf, watcherOf, type Watcher } from './sentinels.ts';

export interface DatabasePart<T> {
  readonly workload: T;
  /**
   * By its settings, which a failover does not change. A `primary` stores data, and follows none of
   * the other parts. Its own members may still be replicas of each other.
   */
  readonly role: 'primary' | 'replicas' | 'Sentinels' | 'arbiters';
  /** The parts from which it replicates directly. */
  readonly follows: readonly T[];
}

interface Candidates<T> {
  /** They may be in any namespace. */
  readonly workloads: readonly T[];
  /** Their ConfigMaps, Secrets and Services. */
  readonly objects: readonly KubernetesObject[];
  /** For a caller that knows more, or may guess. If it returns undefined, the settings decide. */
  readonly isRelated?: (part: T, other: T) => boolean | undefined;
}

/** Begins with `start`, and continues with the parts that are nearest to it. */
export function partsOfDatabase<T extends KubernetesObject>(
  start: T,
  { workloads, objects, isRelated }: Candidates<T>,
): DatabasePart<T>[] {
  const identityOf = (workload: T) => `${workload.kind} ${keyOf(workload)}`;
  const others = new Map(workloads.map((workload) => [identityOf(workload), workload]));
  others.delete(identityOf(start));
  const profiles = [...others.values()].map((workload) => profileOf(workload, objects));
  // A set also visits the parts that are added while it is iterated.
  const parts = new Set([profileOf(start, objects)]);
  for (const part of parts) {
    // The same Sentinels may watch over several databases.
    if (part.voterRole === 'Sentinels' && part.workload !== start) continue;
    for (const other of profiles.filter((profile) => !parts.has(profile))) {
      const given = isRelated?.(part.workload, other.workload);
      if (given ?? (joins(part, other, objects) || joins(other, part, objects))) parts.add(other);
    }
  }
  const withData = [...parts].filter(({ voterRole }) => !voterRole);
  return [...parts].map((part) => {
    const follows = withData
      .filter((other) => part.isReplica && other !== part && joins(part, other, objects))
      .map(({ workload }) => workload);
    const role = part.voterRole ?? (follows.length > 0 ? 'replicas' : 'primary');
    return { workload: part.workload, role, follows };
  });
}

type Profile = ReturnType<typeof profileOf>;

/** Databases with the same protocol can often replicate from each other. */
const kindOf = ({ protocol, name }: Database) => protocol?.name ?? name;
const WATCHERS = CLUSTERING_PROGRAMS.filter(({ watcher }) => watcher);
const PRIMARY_VARIABLE = /(MASTER|PRIMARY|SOURCE)_HOST\b/i;

function profileOf<T extends KubernetesObject>(workload: T, objects: readonly KubernetesObject[]) {
  const set = isSet(workload) ? workload : asSet(workload);
  const { used: settings, programs } = memberSettingsOf(set, objects);
  // The catalog may take a script that also calls a client for that client.
  const started = WATCHERS.filter(({ watcher }) => watcher?.startsServer.test(settings));
  const databases = [...databasesOfSet(set), ...started.map(({ database }) => database)];
  const watches = programs.some(({ watcher }) => watcher);
  const onlyWatches = watches && started.length === 0 && !hasOtherServer(set, objects);
  const words = [nameOf(set), podWorkloadOf(workload).labels['app.kubernetes.io/component']].join();
  const isArbiter =
    databases.some(({ peers }) => peers.arbiterName?.test(words)) ||
    PEER_FACTS.some(({ arbiterSetting }) => arbiterSetting?.test(settings));
  const voterRole = onlyWatches
    ? ('Sentinels' as const)
    : isArbiter
      ? ('arbiters' as const)
      : undefined;
  const hasPrimary =
    PRIMARY_VARIABLE.test(settings) ||
    PEER_FACTS.some(({ replicaSetting }) => replicaSetting?.test(settings));
  const kinds = [...databases, ...programs.map(({ database }) => database)].map(kindOf);
  const isReplica = databases.length > 0 && hasPrimary && !voterRole;
  return { workload, settings, kinds, watches, voterRole, isReplica };
}

/** Only its script may show that a container, which the catalog takes for a server, is none. */
function hasOtherServer(set: AnySet, objects: readonly KubernetesObject[]): boolean {
  const { pod } = podWorkloadOf(set);
  return serversOfPod(pod).some(({ container }) => {
    const alone = { ...set, spec: { template: { spec: { ...pod, containers: [container] } } } };
    return sentinelSettingsOf(alone as AnySet, objects) === undefined;
  });
}

/** Whether the settings of `one` make it a part of the same database as `other`. */
function joins(one: Profile, other: Profile, objects: readonly KubernetesObject[]): boolean {
  const hasArbiter = [one, other].some(({ voterRole }) => voterRole === 'arbiters');
  if (!one.isReplica && !one.watches && !hasArbiter) return false;
  // An unknown program may be a server that a Sentinel watches.
  const kinds =
    other.kinds.length > 0 ? other.kinds : WATCHERS.map(({ database }) => kindOf(database));
  const namespaces = [namespaceOf(one.workload), ...(one.settings.match(/[\w-]+/g) ?? [])];
  return (
    one.kinds.some((kind) => kinds.includes(kind)) &&
    namespaces.includes(namespaceOf(other.workload)) &&
    namesSet(one, other.workload as AnySet, objects)
  );
}

/** Undefined unless the members only vote on, or watch over, the members of another workload. */
export const voterRoleOf = (set: AnySet, objects: readonly KubernetesObject[]) =>
  profileOf(set, objects).voterRole;

/** The sets among `others` whose members replicate from this set. */
export const replicaSetsOf = (
  set: AnySet,
  others: readonly AnySet[],
  objects: readonly KubernetesObject[],
): AnySet[] =>
  partsOfDatabase(set, { workloads: others, objects })
    .filter(({ workload, follows }) => follows.includes(set) && ordinalsOf(workload).length > 0)
    .map(({ workload }) => workload);

/** Whether its settings name a primary, which may be one of its own members. */
export const hasReplicaSettings = (set: AnySet, objects: readonly KubernetesObject[]) =>
  profileOf(set, objects).isReplica;

/** Whether its members only vote, or replicate a primary that cannot be one of them. */
export function hasNoOwnData(set: AnySet): boolean {
  const { voterRole, isReplica } = profileOf(set, []);
  return voterRole !== undefined || (isReplica && !membershipOf(set, []).namesMember);
}

/** Each of the sets that has replicas among them, with those and with the replicas of those. */
export function replicationAmong(
  sets: readonly AnySet[],
  objects: readonly KubernetesObject[],
): Map<AnySet, AnySet[]> {
  const profiles = sets.length > 1 ? sets.map((set) => profileOf(set, objects)) : [];
  const replicas = profiles.filter(({ isReplica }) => isReplica);
  const replication = new Map<AnySet, AnySet[]>();
  for (const primary of profiles.filter(({ voterRole }) => !voterRole)) {
    const parts = new Set([primary]);
    for (const part of parts)
      for (const other of replicas)
        if (!parts.has(other) && joins(other, part, objects)) parts.add(other);
    const [, ...followers] = [...parts].map(({ workload }) => workload);
    if (followers.length > 0) replication.set(primary.workload, followers);
  }
  return replication;
}

/** A Sentinel discovers the replicas of its primary, so it also watches sets that it omits. */
export function watcherOfPrimary(
  set: AnySet,
  near: { workloads: readonly KubernetesObject[]; sentinels: readonly KubernetesObject[] },
  objects: readonly KubernetesObject[],
): Watcher | undefined {
  const [, ...parts] = partsOfDatabase<KubernetesObject>(set, {
    workloads: near.workloads,
    objects,
  });
  for (const { workload } of parts) {
    const watcher = watcherOf(workload as AnySet, near.sentinels, objects);
    if (watcher?.namesSet) return watcher;
    const runsSentinel = sentinelSettingsOf(workload, objects) !== undefined;
    if (runsSentinel && podWorkloadOf(workload).replicas > 0)
      return { object: workload, namesSet: true };
  }
  return undefined;
}
