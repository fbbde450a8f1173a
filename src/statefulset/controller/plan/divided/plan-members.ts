// Plans the members of all clusters together (OS-708 … OS-710). The ordinary planner sees them as
// if they were in one cluster, and unsafe actions are then removed from its plan.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { ClusterAssignment } from '../../../../core/api/ordinal/any-set.ts';
import {
  clusterByOrdinal,
  isFenced,
  isGated,
  PLACEMENT_GATE,
} from '../../../../core/api/ordinal/cluster-assignment.ts';
import { destinationOf } from '../../../../core/api/ordinal/fence-marks.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf, parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { isReady } from '../../../../core/workload/plan/pod-state.ts';
import { withAcceptance } from '../acceptance/stalled-set.ts';
import { OVERRIDE_ANNOTATION } from '../identity.ts';
import { allowsEviction } from '../membership/other-budgets.ts';
import { buildMemberPod } from '../new-pod.ts';
import { plan } from '../plan.ts';
import type { Action, Plan, Snapshot, MemberTask } from '../snapshot.ts';
import { dueClaimEdits, withClaimEdits } from '../volumes/claim-edits.ts';
import { claimWritesOf, type ClaimWrite } from '../volumes/claim-writes.ts';
import { awaitedOrdinals } from './awaited-members.ts';
import { compareHomes, unfencedUnreachableClusters } from './division.ts';
import { minAvailableByCluster } from './floors.ts';
import {
  membersIn,
  otherBudgetsIn,
  podsWithOrdinal,
  type ClusterObservation,
} from './observation.ts';

export interface MemberPlacementInput {
  readonly observation: ClusterObservation;
  readonly division: ClusterAssignment;
  /**
   * The last division that all clusters were seen to have. Undefined if they have not agreed since
   * the controller started.
   */
  readonly agreed: ClusterAssignment | undefined;
}

export interface MembersPlan {
  readonly snapshot: Snapshot;
  readonly plan: Plan;
  readonly claimWrites: readonly ClaimWrite[];
  /** New pods that may start now. */
  readonly admitted: readonly Pod[];
  /** The `minAvailable` to write to each cluster's PDB. Undefined means no PDB. */
  readonly floors: ReadonlyMap<string, number | undefined>;
}

/** A fake override annotation, which makes the planner replace the pod as in an update. */
const MOVES = 'moves to another cluster';

export function planMembers(
  placement: MemberPlacementInput,
  given: Omit<Snapshot, 'pods' | 'claim'>,
): MembersPlan {
  const namedClaims = [...placement.observation.seen.values()].flatMap(({ claims }) => claims);
  const snapshot = { ...unionOf(placement, given), namedClaims };
  const decided = planWithQuorum(snapshot);
  const { floors, isSafe } = budgetsOf(placement, snapshot, decided);
  const awaited = awaitedOrdinals(placement.observation, placement.division);
  const isAllowed = ({ ordinal, actions }: MemberTask) =>
    !awaited.includes(ordinal) &&
    answeringHolder(placement, ordinal) !== undefined &&
    (isSafe || !actions.some(takesDown)) &&
    (!actions.some(({ type }) => type === 'create-pod') || mayStart(placement, ordinal));
  const stages = decided.stages.flatMap((stage) => {
    const tasks = stage.tasks.filter(isAllowed).map(({ ordinal, actions }) => ({
      ordinal,
      actions: actions.map((action) => asSent(placement, action)),
    }));
    return tasks.length > 0 ? [{ ...stage, tasks }] : [];
  });
  const admitted = heldPods(placement).filter(
    (pod) => isGated(pod) && !isTerminating(pod) && mayStart(placement, ordinalOf(pod)),
  );
  const accepted = withAcceptance(snapshot, { ...decided, stages });
  const edits = dueClaimEdits(snapshot, accepted);
  const claimWrites = claimWritesOf(snapshot.set, edits);
  return { snapshot, plan: withClaimEdits(accepted, edits), claimWrites, admitted, floors };
}

function answeringHolder(
  { observation, division }: MemberPlacementInput,
  ordinal: number,
): string | undefined {
  const holder = clusterByOrdinal(division).get(ordinal);
  return holder !== undefined && observation.seen.get(holder)?.set && !isFenced(division, holder)
    ? holder
    : undefined;
}

/**
 * True if all clusters agree on the cluster that the ordinal belongs to, and no other cluster is
 * seen to run a pod for it.
 */
function mayStart(
  { observation, division, agreed }: MemberPlacementInput,
  ordinal: number,
): boolean {
  const holder = clusterByOrdinal(division).get(ordinal);
  if (!agreed || compareHomes(agreed, division) !== 0) return false;
  if (clusterByOrdinal(agreed).get(ordinal) !== holder) return false;
  return [...observation.seen].every(
    ([context, { pods }]) => context === holder || podsWithOrdinal(pods, ordinal).every(isGated),
  );
}

/** The pods that are in the cluster to which their ordinal is assigned. */
function heldPods(placement: MemberPlacementInput): Pod[] {
  const { observation } = placement;
  return [...observation.seen.keys()].flatMap((context) =>
    membersIn(observation, context).filter(
      (pod) => answeringHolder(placement, ordinalOf(pod)) === context,
    ),
  );
}

/**
 * Returns the pods that must not run in a cluster: all members if the cluster is fenced, and
 * otherwise the pods that were created after their ordinal moved elsewhere.
 */
export function strayPodsIn(
  observation: ClusterObservation,
  division: ClusterAssignment,
  context: string,
): Pod[] {
  const isStray = (pod: Pod) => {
    const holder = clusterByOrdinal(division).get(ordinalOf(pod));
    return isFenced(division, context) || (holder !== context && isGated(pod));
  };
  return membersIn(observation, context).filter(isStray);
}

function unionOf(
  placement: MemberPlacementInput,
  given: Omit<Snapshot, 'pods' | 'claim'>,
): Snapshot {
  const { observation, division } = placement;
  const { set, revisions } = given;
  const { indexOf, isMember } = desiredOrdinals(set);
  const isWhole = unfencedUnreachableClusters(observation, division).length === 0;
  const moves = (ordinal: number) =>
    isWhole &&
    isMember(ordinal) &&
    destinationOf(set, division, ordinal) !== clusterByOrdinal(division).get(ordinal);
  const held = heldPods(placement).map((pod) =>
    moves(ordinalOf(pod)) ? withOverrideMark(pod, MOVES) : pod,
  );
  // Members in unreachable clusters count as neither missing nor available.
  const unseen = [...clusterByOrdinal(division).keys()]
    .filter((ordinal) => answeringHolder(placement, ordinal) === undefined)
    .filter((ordinal) => indexOf(ordinal) >= 0 || !isMember(ordinal))
    .map((ordinal): Pod => {
      const pod = buildMemberPod(set, ordinal, revisions.current);
      const metadata = { ...pod.metadata, uid: `unseen-${ordinal}` };
      return { ...pod, metadata, status: { phase: 'Unknown' } };
    });
  const claims = new Map(claimsAsOwnedBySet(placement).map((claim) => [nameOf(claim), claim]));
  return { ...given, pods: [...held, ...unseen], claim: (name) => claims.get(name) };
}

/** Remote PVCs name the set's copy as their owner, while the planner expects the set itself. */
export function claimsAsOwnedBySet(placement: MemberPlacementInput): PersistentVolumeClaim[] {
  const { set, seen } = placement.observation;
  return [...seen].flatMap(([context, { set: copy, claims }]) =>
    claims
      .filter(
        (claim) => answeringHolder(placement, parsePodName(nameOf(claim)).ordinal) === context,
      )
      .map((claim) => withOwner(claim, uidOf(copy ?? set), uidOf(set))),
  );
}

export function withOwner<T extends Pick<Pod, 'metadata'>>(object: T, from: string, to: string): T {
  const references = object.metadata.ownerReferences;
  if (!references?.some(({ uid }) => uid === from)) return object;
  const ownerReferences = references.map((reference) =>
    reference.uid === from ? { ...reference, uid: to } : reference,
  );
  return { ...object, metadata: { ...object.metadata, ownerReferences } };
}

function withOverrideMark(pod: Pod, mark: string | undefined): Pod {
  const { [OVERRIDE_ANNOTATION]: _before, ...others } = pod.metadata.annotations ?? {};
  const annotations = mark === undefined ? others : { ...others, [OVERRIDE_ANNOTATION]: mark };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

function asSent(placement: MemberPlacementInput, action: Action): Action {
  if (
    action.type === 'update-pod' &&
    action.pod.metadata.annotations?.[OVERRIDE_ANNOTATION] === MOVES
  ) {
    const stored = heldPods(placement).find((pod) => uidOf(pod) === uidOf(action.pod));
    const mark = stored?.metadata.annotations?.[OVERRIDE_ANNOTATION];
    return { ...action, pod: withOverrideMark(action.pod, mark) };
  }
  if (action.type === 'delete-pod' && action.evicts) {
    const pod = heldPods(placement).find((heldPod) => nameOf(heldPod) === action.name);
    const holder = pod && answeringHolder(placement, ordinalOf(pod));
    const others = holder === undefined ? [] : otherBudgetsIn(placement.observation, holder);
    return pod && others.length > 0 ? { ...action, evicts: allowsEviction(pod, others) } : action;
  }
  const spec = action.type === 'create-pod' ? action.pod.spec : undefined;
  // A pod with `nodeName` cannot have a scheduling gate.
  if (action.type !== 'create-pod' || !spec || spec.nodeName) return action;
  const schedulingGates = [...(spec.schedulingGates ?? []), { name: PLACEMENT_GATE }];
  return { ...action, pod: { ...action.pod, spec: { ...spec, schedulingGates } } };
}

const isHealthy = (pod: Pod) => isReady(pod) && !isTerminating(pod);

/** The planner reads the ready count from one PDB, which is synthesized here from all members. */
function planWithQuorum(snapshot: Snapshot): Plan {
  const first = plan(snapshot);
  const { minAvailable } = first;
  if (minAvailable === undefined) return first;
  const currentHealthy = snapshot.pods.filter(isHealthy).length;
  const status = { currentHealthy, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0 };
  const type = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget' };
  return plan({ ...snapshot, budget: { ...type, metadata: {}, spec: { minAvailable }, status } });
}

const evicts = (action: Action) => action.type === 'delete-pod' && action.evicts === true;
const takesDown = (action: Action) =>
  evicts(action) ||
  (action.type === 'run-hook' && !['join', 'verify', 'stay'].includes(action.call.mark));

/**
 * Computes the PDBs to write. If any PDB has to be raised, only the raises are written and `isSafe`
 * is false, so no PDB is lowered and no member is taken down until then.
 */
function budgetsOf(
  placement: MemberPlacementInput,
  snapshot: Snapshot,
  { minAvailable, stages }: Plan,
) {
  const { observation, division } = placement;
  const contexts = [...observation.seen].flatMap(([context, { set }]) => (set ? [context] : []));
  if (minAvailable === undefined) {
    return { floors: new Map(contexts.map((context) => [context, undefined])), isSafe: true };
  }
  const holderOf = (ordinal: number) => clusterByOrdinal(division).get(ordinal);
  const well = snapshot.pods.filter(isHealthy).map((pod) => holderOf(ordinalOf(pod)));
  const ready = new Map(
    contexts.map((context) => [context, well.filter((at) => at === context).length]),
  );
  const taken = stages.flatMap(({ tasks }) => tasks).find(({ actions }) => actions.some(evicts));
  const first = taken && holderOf(taken.ordinal);
  const floors = minAvailableByCluster({ minAvailable, ready, first, nowMs: observation.nowMs });
  const own = [...floors].filter(([context]) => otherBudgetsIn(observation, context).length === 0);
  const raised = own.filter(
    ([context, floor]) =>
      floor > Number(observation.seen.get(context)?.budget?.spec?.minAvailable ?? -1),
  );
  const isSafe = raised.length === 0;
  // OS-333: the set gets no PDB of its own in a cluster where another PDB selects its pods.
  const none = contexts.filter((context) => otherBudgetsIn(observation, context).length > 0);
  const written = new Map<string, number | undefined>(isSafe ? own : raised);
  for (const context of none) written.set(context, undefined);
  return { floors: written, isSafe };
}
