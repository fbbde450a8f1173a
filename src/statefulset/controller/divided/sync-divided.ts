// One sync of a multi-cluster set in any of its clusters. The home cluster decides. A copy reports
// status, and takes over if the home cluster is fenced.
import { findCondition, setCondition } from '../../../core/api/meta/conditions.ts';
import { pendingCondition } from '../../../core/api/meta/kstatus.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import { isStallReason, type Stall } from '../../../core/api/ordinal/accepted-spec.ts';
import {
  type AnySetCondition,
  type AnySetStatus,
  AWAITS_RESTORE,
  type ClusterAssignment,
  ordinalSets,
} from '../../../core/api/ordinal/any-set.ts';
import { isFenced, isGated } from '../../../core/api/ordinal/cluster-assignment.ts';
import {
  CHANGED_OUTSIDE_HOME,
  HOME_LACKS_SET,
  MEMBER_NAMES_MISSING_CONDITION,
} from '../../../core/api/ordinal/condition-names.ts';
import { isMarkedFenced } from '../../../core/api/ordinal/fence-marks.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  formatOrdinals,
  ordinalsIn,
  parseOrdinals,
} from '../../../core/api/ordinal/ordinal-ranges.ts';
import { pods } from '../../../core/api/resources.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { acceptSpec, type Members } from '../acceptance/accept-spec.ts';
import { stallOf } from '../plan/acceptance/stalled-set.ts';
import { awaitedOrdinals, awaitsRestore } from '../plan/divided/awaited-members.ts';
import { movedOrdinals, nextClusterAssignment } from '../plan/divided/division.ts';
import { membersIn } from '../plan/divided/observation.ts';
import { demotedCopy, specOfCopies, withOutsideChange } from '../plan/divided/outside-changes.ts';
import { CLUSTERS_READY, linkFaults, readyMembers } from '../plan/divided/report.ts';
import { type DividedRole, roleOf } from '../plan/divided/role.ts';
import { withStatusOnly } from '../status/write-status.ts';
import { deleteCopies, syncSetCopies, deleteStrayPods, setFinalizer } from './copies.ts';
import { syncMemberNames } from './keep-names.ts';
import { storedSet, reportStatus, type DividedSync } from './multi-cluster-sync.ts';
import { reconcileMembers, withoutPlacementGate } from './run-members.ts';

export async function syncDivided(sync: DividedSync): Promise<void> {
  const { observation, engine } = sync;
  const { set } = observation;
  const role = roleOf(observation);
  if (isTerminating(set)) {
    if (role.type === 'home') return await deleteCopies(sync, role.division);
    await setFinalizer(sync, false);
    return;
  }
  if (role.type === 'learn') return await learn(sync, role);
  if (role.type === 'home' || role.type === 'copy') await syncMemberNames(sync, role.division);
  if (role.type === 'copy') return await follow(sync, role.division);
  const { set: accepted, stall } = await acceptSpec(set, membersOf(sync), engine);
  if (stall && (!accepted || !set.status?.division)) return await refuse(sync, stall);
  const judged = { ...sync, observation: { ...observation, set: accepted ?? set } };
  if (role.type === 'wait')
    return await reportStatus(judged, { replicas: 0, ...withoutRefusal(judged) });
  if (role.type === 'begin')
    return await divide(judged, nextClusterAssignment(judged.observation, role.division));
  return await decide(judged, role.division);
}

function membersOf({ observation, memory }: DividedSync): Members {
  const { self, seen, set } = observation;
  const places = [...seen.keys()].map((name) => ({ name, pods: membersIn(observation, name) }));
  const claims = [...seen.values()].flatMap((cluster) => cluster.claims);
  return {
    // Until the set is divided, the sync of a single cluster could not repeat a dry run.
    pods: () => (set.status?.division ? places.flatMap(({ pods: some }) => some) : []),
    claim: (name) => claims.find((claim) => nameOf(claim) === name),
    placeOf(pod) {
      const { name = self } = places.find((place) => place.pods.includes(pod)) ?? {};
      return { name: name === self ? '' : name, client: memory.clientOf(name) };
    },
    fault: linkFaults(observation).join('; ') || undefined,
  };
}

async function decide(sync: DividedSync, division: ClusterAssignment): Promise<void> {
  const { observation, memory } = sync;
  const { self, set, seen } = observation;
  const isFencedByPeer = [...seen.values()].some(
    ({ set: copy }) => copy?.status?.division?.home === self && isMarkedFenced(copy, self),
  );
  if (isFencedByPeer) {
    // Another cluster's copy marks this cluster as fenced. If the mark was set here, propagate it
    // to the copies. If it was set directly on a copy, leave the copies alone. Either way, a copy
    // then takes over.
    const isFencedLocally = isMarkedFenced(set, self);
    const troubles = isFencedLocally
      ? await syncSetCopies(sync, division)
      : new Map<string, string>();
    troubles.set(
      self,
      'this cluster is marked as fenced, and is waiting for another cluster to take over',
    );
    return await reportStatus(sync, set.status, troubles);
  }
  const next = nextClusterAssignment(observation, division);
  if (next !== division) return await divide(sync, next);
  const isAlone = !set.spec?.clusters && division.clusters.length === 1;
  if (await setFinalizer(sync, !isAlone)) return;
  if (isAlone) return await unite(sync);
  if (awaitsRestore(observation) && awaitedOrdinals(observation, division).length === 0) {
    return await endRestore(sync);
  }
  memory.fenceLost(observation, division);
  const troubles = await syncSetCopies(sync, division);
  await reconcileMembers(sync, division, troubles);
}

/**
 * Removes the AWAITS_RESTORE annotation. From then on, a member whose PVC is missing gets a new
 * PVC, as in any other set.
 */
async function endRestore({ observation, engine }: DividedSync): Promise<void> {
  const set = storedSet(observation);
  const { [AWAITS_RESTORE]: _done, ...annotations } = set.metadata.annotations ?? {};
  const metadata = { ...set.metadata, annotations };
  await engine.client.resource(ordinalSets).update({ ...set, metadata });
}

/**
 * Stores a new division in the status. A member that moves to another cluster gets new volumes
 * there, so it is dropped from `status.members` and joins as a new member.
 */
async function divide(sync: DividedSync, division: ClusterAssignment): Promise<void> {
  const { observation, engine } = sync;
  const { set } = observation;
  const before = set.status?.division;
  const moved = before ? movedOrdinals(before, division) : [];
  const stays = (ordinal: number) => !moved.some((move) => move.ordinal === ordinal);
  const members = formatOrdinals(ordinalsIn(parseOrdinals(set.status?.members)).filter(stays));
  const status = { replicas: 0, ...withoutRefusal(sync), members: members || undefined, division };
  await reportStatus(sync, status);
  const warn = (reason: string, message: string) =>
    engine.recorder.event(set, 'Warning', { reason, message });
  if (before && before.home !== division.home) {
    warn(
      'HomeTakenOver',
      `${division.home} has taken over from ${before.home} as the home cluster`,
    );
  }
  for (const { ordinal, from, to } of moved) {
    const what = `Pod ${podNameOf(set, ordinal)} moves from ${from} to ${to}`;
    const reason = isFenced(division, from) ? 'MemberTakenOver' : 'MemberMoves';
    warn(reason, `${what}, without its data: its PVCs stay in ${from}`);
  }
}

/** Turns the set back into a single-cluster set once all members are local. */
async function unite({ observation, engine }: DividedSync): Promise<void> {
  // Remove the scheduling gates of new pods now, because the single-cluster sync would never remove
  // them.
  for (const pod of membersIn(observation, observation.self).filter(isGated)) {
    await engine.client.resource(pods).update(withoutPlacementGate(pod));
  }
  const { cluster: _own, clusters: _all, division: _last, ...rest } = observation.set.status ?? {};
  const conditions = observation.set.status?.conditions?.filter(
    ({ type }) => type !== CLUSTERS_READY && type !== MEMBER_NAMES_MISSING_CONDITION,
  );
  const status = { replicas: 0, ...rest, conditions };
  await engine.client
    .resource(ordinalSets)
    .updateStatus(withStatusOnly(storedSet(observation), status));
}

async function learn(
  sync: DividedSync,
  role: Extract<DividedRole, { type: 'learn' }>,
): Promise<void> {
  const { observation, engine, memory } = sync;
  const { division, from, withSpec } = role;
  const api = engine.client.resource(ordinalSets);
  const source = observation.seen.get(from)?.set;
  memory.agreed = undefined;
  let own = storedSet(observation);
  if (withSpec && source)
    own = await api.update(demotedCopy(own, { ...source, spec: specOfCopies(source, division) }));
  const known = own.status?.division ? own.status : source?.status;
  const status = {
    replicas: 0,
    ...known,
    ...acceptedByOther(known),
    observedGeneration: undefined,
    cluster: observation.self,
  };
  await api.updateStatus(withStatusOnly(own, { ...status, division }));
}

/**
 * Syncs a copy of the set. Its status mirrors the home cluster's replica counts as long as those
 * can be read.
 */
async function follow(sync: DividedSync, division: ClusterAssignment): Promise<void> {
  const { observation, memory } = sync;
  const { self, set, seen } = observation;
  if (isFenced(division, self)) await deleteStrayPods(sync, division, self);
  if (await setFinalizer(sync, false)) return;
  memory.fenceLost(observation, division);
  const home = seen.get(division.home);
  const ready = readyMembers(observation);
  const counted = { ...set.status, readyReplicas: ready, availableReplicas: ready };
  const told = home?.set?.status?.division ? home.set.status : counted;
  const isCurrent = told.observedGeneration === home?.set?.metadata.generation;
  const { observedGeneration } = isCurrent
    ? { observedGeneration: set.metadata.generation }
    : (set.status ?? {});
  const lacks = home && !home.set ? [[division.home, HOME_LACKS_SET] as const] : [];
  const status = { replicas: 0, ...told, ...acceptedByOther(told), observedGeneration, division };
  const judged = withOutsideChange(status, observation, division);
  await reportStatus(sync, judged, new Map(lacks));
  const [before, now] = [set.status, judged].map((setStatus) =>
    findCondition(setStatus?.conditions, 'Progressing'),
  );
  const { reason, message = '' } = now ?? {};
  if (reason === CHANGED_OUTSIDE_HOME && before?.reason !== reason)
    sync.engine.recorder.event(set, 'Warning', { reason, message });
}

/** Each cluster counts its own generations, so the record of another one matches none of ours. */
const acceptedByOther = (status: Partial<AnySetStatus> | undefined) =>
  status?.accepted && { accepted: { ...status.accepted, generation: 0 } };

async function refuse(sync: DividedSync, stall: Stall): Promise<void> {
  const { set, nowMs } = sync.observation;
  const refused = { type: 'Progressing', status: 'False', ...stall };
  const now = formatTime(nowMs);
  const conditions = [...setCondition<AnySetCondition>(set.status?.conditions, refused, now)];
  const observedGeneration = set.metadata.generation;
  await reportStatus(sync, { replicas: 0, ...set.status, observedGeneration, conditions });
}

function withoutRefusal({ observation: { set } }: DividedSync): Partial<AnySetStatus> {
  if (stallOf(set)) return { ...set.status };
  const conditions = set.status?.conditions?.map((condition) =>
    condition.type === 'Progressing' && isStallReason(condition.reason)
      ? pendingCondition('Progressing', 'Unknown')
      : condition,
  );
  return { ...set.status, conditions };
}
