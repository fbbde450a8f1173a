// Finds out what the members of a set depend on: each other, or other workloads.
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { isUp } from '../../core/workload/plan/working-pods.ts';
import { stepsFor } from '../databases/databases.ts';
import { replicaSetsOf, voterRoleOf } from '../members/plan/companions.ts';
import { membershipOf } from '../members/plan/membership.ts';
import { titleOfWatcher, type Watcher } from '../members/plan/sentinels.ts';
import { servicesOf } from '../members/plan/service-hosts.ts';
import { readRecords } from './bring-records.ts';
import type { Bond, PreMoveState } from './plan/pre-move-state.ts';
import { hasMembers, workloadsBeside } from './plan/release-parts.ts';
import type { SideView } from './plan/view.ts';
import type { MoveCluster } from './site.ts';

interface Surroundings {
  /** The objects that belong to the set. */
  readonly objects: readonly KubernetesObject[];
  /** The objects and the sets of its namespace. */
  readonly all: readonly KubernetesObject[];
  readonly sets: readonly AnySet[];
}

export async function readMembers(
  site: MoveCluster,
  { set, pods }: SideView,
  near: Surroundings,
): Promise<PreMoveState['members']> {
  const { objects, all, sets } = near;
  const { dependence, namesMember, electionRole, addresses } = membershipOf(set, objects);
  let watcher: Watcher | undefined;
  for (const find of stepsFor('findWatcher'))
    watcher ??= await find(site.client, set, { pods, sets, objects: all });
  const voterRole = voterRoleOf(set, objects);
  const guess =
    watcher && namesMember ? `${titleOfWatcher(watcher)} may fail over between them` : undefined;
  const records = await readRecords(site, set);
  return {
    records,
    stateElsewhere: records.length === 0 && pods.some(isUp) ? stateOf(set, near) : undefined,
    dependence: dependence ?? guess,
    namesMember,
    electionRole,
    lossyFailover: addresses?.hasLossyFailover ? addresses.database : undefined,
    usesPodIps: addresses?.form === 'pod-ip',
    voterRole,
    bond: bondOf(set, { watcher, role: voterRole }, sets),
    replicaSets: replicaSetsOf(set, sets.filter(hasMembers), all),
  };
}

function stateOf(set: AnySet, { objects, all, sets }: Surroundings) {
  const state = stepsFor('records')
    .map(({ elsewhere }) => elsewhere(set, objects))
    .find(Boolean);
  const services = workloadsBeside(set, sets).flatMap((other) => servicesOf(other, all));
  const labels = state?.host?.split('.') ?? [];
  return state && { ...state, isInRelease: services.some(({ name }) => labels.includes(name)) };
}

function bondOf(
  set: AnySet,
  { watcher, role }: { watcher: Watcher | undefined; role: string | undefined },
  sets: readonly AnySet[],
): Bond | undefined {
  const siblings = workloadsBeside(set, sets).filter(isSet);
  if (role) {
    const cause = `the members of ${nameOf(set)} are the ${role} of another workload`;
    return { cause, isInRelease: siblings.length > 0 };
  }
  if (!watcher?.namesSet) return undefined;
  const { object } = watcher;
  const owner = controllerOf(object) ?? { kind: object.kind, name: nameOf(object) };
  const isIt = (other: AnySet) =>
    other.kind === owner.kind &&
    nameOf(other) === owner.name &&
    namespaceOf(other) === namespaceOf(object);
  const cause = `${titleOfWatcher(watcher)} watches over ${nameOf(set)}`;
  return { cause, isInRelease: siblings.some(isIt) };
}
