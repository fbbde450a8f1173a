// Forecasts a manifest's effect on a set: the changed fields, the affected pods in order, and the
// cost in time and availability.
import { resolveIntOrPercent } from '../../../../core/api/meta/share.ts';
import { nameLengthFault, SET_NAME_LENGTH_MAX } from '../../../../core/api/apps/set-name-length.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { unknownOverrideFields } from '../../../../core/api/ordinal/overrides.ts';
import { limitFaults } from '../../../../core/api/ordinal/set-limits.ts';
import { mountedClaim } from '../../../../statefulset/controller/plan/claims.ts';
import { parsePodName, revisionOf } from '../../../../statefulset/controller/plan/identity.ts';
import {
  isLeaderless,
  noLeaderMessage,
} from '../../../../statefulset/controller/plan/leader/no-leader.ts';
import { retentionPolicy } from '../../../../statefulset/controller/plan/retention.ts';
import { explainWait } from '../sets/explain-gate.ts';
import {
  nameCollisionsOf,
  type NameCollision,
} from '../../../../statefulset/controller/plan/volumes/same-claims.ts';
import type { Snapshot, Wait } from '../../../../statefulset/controller/plan/snapshot.ts';
import { changedFields, type FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { effectOnSet, type EffectOnSet } from '../../../owners/plan/recreation.ts';
import { terminatingClaimLosses, terminatingClaimWarnings } from '../volumes/deleted-claims.ts';
import { membersOf, snapshotOf } from '../sets/engine-view.ts';
import { notesOnBudgets } from '../sets/explain-budgets.ts';
import { isLeavingWait, notesOnLeaving, stepsForFailingLeave } from '../sets/explain-leaving.ts';
import { createSchedulingSimulator } from '../pods/explain-placement.ts';
import { explainPod } from '../pods/explain-pod.ts';
import type { ClusterFacts } from '../facts.ts';
import { simulateRollout, type ForecastStep } from './simulate-rollout.ts';
import { type Command, kubectl } from '../command.ts';
import { explainTemplateReverts, podsLackingVolumes } from '../sets/outdated-pods.ts';
import { timingsOf } from './pod-timings.ts';
import { truncatedListText, type Reason, type Step } from '../reason.ts';
import {
  canGrow,
  advanceRevisionStep,
  growthObstacle,
  immutableChanges,
  replacementSteps,
  workaroundFor,
} from './workarounds.ts';
import { ordinalOf } from '../../../../statefulset/controller/plan/identity.ts';
import { desiredOrdinals, podNameOf } from '../../../../core/api/ordinal/members.ts';

/** What would become of the pods. */
export interface Rollout<C = Command> {
  readonly steps: readonly ForecastStep[];
  /** The lowest number of desired members that are available at any moment. */
  readonly leastAvailable: number;
  readonly replicas: number;
  readonly takesMs: number;
  /**
   * `start` is false if no pod was ever ready. `stop` is false if no stop was observed, so the full
   * grace period is assumed.
   */
  readonly isMeasured: { readonly start: boolean; readonly stop: boolean };
  readonly newClaims: readonly string[];
  /** The PVCs that an OrdinalSet expands. */
  readonly grownClaims: readonly string[];
  /** Pods that the set restarts in addition, if their file systems cannot grow while mounted. */
  readonly mayRestart: readonly string[];
  /** Claims that get another class, with their data. */
  readonly migratedClaims: readonly string[];
  /** Whether hooks run before pods are deleted. Their duration is not counted. */
  readonly runsHooks: boolean;
  /** False if the rollout stops at a pod that does not become ready. */
  readonly reachesEnd: boolean;
  /** The steps for pods that the rollout cannot reach without intervention. */
  readonly stuck: readonly Step<C>[];
}

export interface SetForecast<C = Command> {
  readonly fields: readonly FieldChange[];
  /** Those of `fields` that the API server refuses to change. */
  readonly immutable: readonly string[];
  /** The steps that the change needs in addition to an apply, or instead of it. */
  // Programs read this key in the output of `ordinal plan`.
  readonly wayAround: readonly Step<C>[];
  readonly rollout: Rollout<C>;
  readonly notes: readonly string[];
  /** Those of `notes` that report a loss of data. */
  readonly losses: readonly string[];
}

interface SetChange {
  /** The existing set, if any. */
  readonly live: AnySet | undefined;
  /** The set after the apply, with all defaults. */
  readonly wanted: AnySet;
  /** The steps that the user is given for a Helm upgrade, in place of those for an apply. */
  readonly given?: readonly Step[] | undefined;
}

/** The forecast assumes that the user runs the commands of the steps. */
export function forecastSet({ live, wanted, given }: SetChange, facts: ClusterFacts): SetForecast {
  const fields = live ? changedFields(live, wanted) : [];
  const immutable = wanted.kind === 'OrdinalSet' ? [] : immutableChanges(fields);
  const steps =
    live && immutable.length > 0 && !given ? workaroundFor({ live, wanted }, facts) : [];
  const commands = (given ?? steps).flatMap((step) => step.commands);
  const effect = effectOnSet(commands, live ?? wanted);
  const isCreated = live === undefined || effect.deletesSet || immutable.length > 0;
  const members = membersOf(live ?? bornAgain(wanted), facts.pods);
  const catchUp = isCreated ? undefined : advanceRevisionStep(live, wanted, members);
  const next = isCreated
    ? bornAgain(wanted)
    : withGeneration(wanted, catchUp ? caughtUp(live) : live);
  const known = live && isCreated ? afterDeletion(live, facts, effect) : facts;
  // Timings come from all current `members`, including pods that would be deleted with their set.
  const snapshot = snapshotOf(next, known);
  const rollout = unforeseen(next) ?? rolloutOf(snapshot, members, known);
  const lacking = podsLackingVolumes({ set: next, pods: membersOf(next, known.pods) });
  const ofMembers = [
    ...(rollout.reachesEnd ? notesOnLeaving(snapshot, []) : []),
    ...notesOnBudgets(snapshot),
    ...(isLeaderless(snapshot) ? [`warning: ${noLeaderMessage(next)}`] : []),
  ];
  const stopped = effect.stopsPods ? members : stoppedBy(rollout, facts);
  const released = (describe: typeof terminatingClaimWarnings) =>
    stopped.flatMap((pod) => describe(deletedClaimsOf(pod, facts), nameOf(pod), facts.volumes));
  const removal = noteOnRemovedClaims({ live, wanted }, members);
  const isLoss = removal && retentionPolicy(wanted).whenScaled === 'Delete';
  return {
    fields,
    immutable: immutable.map(({ field }) => field),
    wayAround: [...(catchUp ? [catchUp] : []), ...steps, ...replacementSteps(next, lacking)],
    rollout,
    notes: [
      ...released(terminatingClaimWarnings),
      ...notesOn({ live, wanted, fields, facts, keepsPods: !effect.stopsPods }),
      ...(removal ? [removal] : []),
      ...ofMembers,
    ],
    losses: [...released(terminatingClaimLosses), ...(isLoss ? [removal] : [])],
  };
}

function stoppedBy({ steps }: Rollout, { pods }: ClusterFacts): Pod[] {
  const stopped = new Set(steps.filter(({ does }) => does !== 'resize').map(({ pod }) => pod));
  return pods.filter((pod) => stopped.has(nameOf(pod)));
}

const deletedClaimsOf = (pod: Pod, { claims = [] }: ClusterFacts) =>
  claims.filter((claim) => isTerminating(claim) && claimNames(pod).includes(nameOf(claim)));

/**
 * The largest set that gets a forecast. The planner runs once for every change of every pod, which
 * takes minutes for a larger set.
 */
const FORESEEN_MEMBERS_MAX = 5000;

function obstacleOf(set: AnySet): string | undefined {
  const faults = limitFaults(set);
  if (faults.length > 0)
    return `Ordinal's controller will not reconcile this set: ${faults.join('; ')}`;
  const tooLong = nameLengthFault(set);
  if (tooLong !== undefined) {
    return `the API server will reject its pods, because ${tooLong}. Use at most ${SET_NAME_LENGTH_MAX} characters`;
  }
  if (desiredOrdinals(set).count <= FORESEEN_MEMBERS_MAX) return undefined;
  return `there is no forecast for a set of more than ${FORESEEN_MEMBERS_MAX} members`;
}

/**
 * Returns an empty rollout for a set that cannot be simulated: its size (OS-107) or its name is
 * refused, or it is too large to forecast.
 */
function unforeseen(set: AnySet): Rollout | undefined {
  const how = obstacleOf(set);
  if (how === undefined) return undefined;
  return {
    steps: [],
    leastAvailable: 0,
    replicas: desiredOrdinals(set).count,
    takesMs: 0,
    isMeasured: { start: false, stop: false },
    newClaims: [],
    grownClaims: [],
    mayRestart: [],
    migratedClaims: [],
    runsHooks: false,
    reachesEnd: false,
    stuck: [{ how, commands: [] }],
  };
}

/** Increments the generation, so that the planner treats the spec as changed. */
function withGeneration(wanted: AnySet, live: AnySet): AnySet {
  const generation = (live.metadata.generation ?? 0) + 1;
  const { uid } = live.metadata;
  const metadata = { ...wanted.metadata, generation, ...(uid === undefined ? {} : { uid }) };
  return { ...wanted, metadata, ...(live.status ? { status: live.status } : {}) };
}

function caughtUp(set: AnySet): AnySet {
  const { status } = set;
  return status ? { ...set, status: { ...status, currentRevision: status.updateRevision } } : set;
}

function bornAgain({ status: _status, ...set }: AnySet): AnySet {
  return { ...set, metadata: { ...set.metadata, uid: 'new', generation: 1 } };
}

/** The facts after the set was deleted, either with `--cascade=orphan` or with its pods. */
function afterDeletion(
  live: AnySet,
  facts: ClusterFacts,
  { stopsPods, labels }: EffectOnSet,
): ClusterFacts {
  const isOwned = (object: { metadata: AnySet['metadata'] }) =>
    object.metadata.ownerReferences?.some(({ uid }) => uid === live.metadata.uid) === true;
  const orphaned = <T extends { metadata: AnySet['metadata'] }>(object: T): T =>
    isOwned(object) ? { ...object, metadata: { ...object.metadata, ownerReferences: [] } } : object;
  const relabelled = (pod: Pod): Pod => {
    const metadata = { ...pod.metadata, labels: { ...pod.metadata.labels, ...labels } };
    return isOwned(pod) ? orphaned({ ...pod, metadata }) : pod;
  };
  return {
    ...facts,
    pods: stopsPods ? facts.pods.filter((pod) => !isOwned(pod)) : facts.pods.map(relabelled),
    allPods: stopsPods ? facts.allPods?.filter((pod) => !isOwned(pod)) : facts.allPods,
    revisions: facts.revisions?.map(orphaned),
  };
}

function rolloutOf(snapshot: Snapshot, known: readonly Pod[], facts: ClusterFacts): Rollout {
  const { set, pods, revisions } = snapshot;
  const grace = set.spec?.template.spec?.terminationGracePeriodSeconds ?? 30;
  const timings = timingsOf(known, grace, facts);
  const broken = new Map(
    pods
      .filter((pod) =>
        explainPod(pod, facts).some(({ ofTemplate, byItself }) => ofTemplate && !byItself),
      )
      .map((pod) => [nameOf(pod), pod]),
  );
  const seen = simulateRollout(snapshot, {
    timings,
    broken: new Set(broken.keys()),
    placement: createSchedulingSimulator(facts),
    canGrow: (claim) => canGrow(claim, facts),
  });
  const touched = new Set(seen.steps.map(({ pod }) => pod));
  const update = nameOf(revisions.update);
  const left = [...broken.values()].filter(
    (pod) => !touched.has(nameOf(pod)) && revisionOf(pod) !== update,
  );
  const grown = new Set(seen.grownClaims);
  const mayRestart = pods
    .filter((pod) => !touched.has(nameOf(pod)) && claimNames(pod).some((name) => grown.has(name)))
    .map(nameOf);
  const reverts = new Map(explainTemplateReverts(snapshot));
  return {
    steps: seen.steps,
    leastAvailable: Math.min(seen.leastAvailable, leastDuringRestarts(set, mayRestart.length)),
    replicas: desiredOrdinals(set).count,
    takesMs: seen.takesMs,
    isMeasured: { start: timings.startMs !== undefined, stop: timings.hasStopped },
    newClaims: seen.newClaims,
    grownClaims: seen.grownClaims,
    mayRestart,
    migratedClaims: seen.migratedClaims,
    runsHooks: seen.runsHooks,
    reachesEnd: left.length === 0 && seen.unplaced.size === 0 && !seen.waits.some(isLeavingWait),
    stuck: [
      ...left.map(deletionOf),
      ...stepsForFailingLeave(snapshot, seen.waits),
      ...[...seen.unplaced].map(homeless),
      ...revertStep(set, reverts),
      // If pods revert to an older revision, the step saying that the partition keeps their
      // template would be wrong, so it is omitted.
      ...seen.waits
        .filter(({ gate }) => gate !== 'Partition' || reverts.size === 0)
        .flatMap((wait) => heldBack(snapshot, wait)),
    ],
  };
}

/**
 * OS-410: the lowest number of available members while pods restart for a volume expansion. These
 * restarts follow `maxUnavailable`, as an update does.
 */
function leastDuringRestarts(set: AnySet, restarts: number): number {
  const { count } = desiredOrdinals(set);
  const most = set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  const atOnce = Math.max(resolveIntOrPercent(most, count, 'up'), 1);
  return restarts === 0 ? Infinity : count - Math.min(atOnce, restarts);
}

function revertStep(set: AnySet, reverts: ReadonlyMap<number, Reason>): Step[] {
  const [reason] = reverts.values();
  if (!reason) return [];
  const who = truncatedListText([...reverts.keys()].map((ordinal) => podNameOf(set, ordinal)));
  return reason.opens.map(({ how, commands }) => ({
    how: `${who}: ${reason.message}; ${how}`,
    commands,
  }));
}

function deletionOf(pod: Pod): Step {
  const how = `${nameOf(pod)} is not ready, and the set waits for it instead of replacing it. Delete it:`;
  return { how, commands: [kubectl('delete', pod)] };
}

function homeless([podName, { message, opens }]: [string, Reason]): Step {
  const remedies = opens.map(({ how }) => how).join('; ');
  const commands = opens.flatMap((step) => step.commands);
  return { how: `${podName} cannot be scheduled: ${message}. To fix this: ${remedies}`, commands };
}

const HOLDS: readonly Wait['gate'][] = ['OnDelete', 'Partition', 'QuorumOfAll', 'HookRefused'];

/**
 * Explains the members that keep the old template because the set's spec holds back their update.
 */
function heldBack(snapshot: Snapshot, wait: Wait): Step[] {
  if (!wait.ordinals || !HOLDS.includes(wait.gate)) return [];
  const { first, last } = wait.ordinals;
  const reason = explainWait(snapshot, wait);
  const who = `${podNameOf(snapshot.set, first)}${last > first ? `…${last}` : ''}`;
  const commands = (reason?.opens ?? []).flatMap((step) => step.commands);
  return [{ how: `${who}: ${reason?.message}`, commands }];
}

interface Change {
  readonly live: AnySet | undefined;
  readonly wanted: AnySet;
  readonly fields: readonly FieldChange[];
  readonly facts: ClusterFacts;
  readonly keepsPods: boolean;
}

const mountsOurs = ({ set, template }: NameCollision, pod: Pod) =>
  parsePodName(nameOf(pod)).parent === set &&
  mountedClaim(pod, template) === `${template}-${nameOf(pod)}`;

const STORAGE_CLASS = /^spec\.volumeClaimTemplates\[([^\]]+)\]\.spec\.storageClassName$/;

function storageClassNote({ field }: FieldChange, { kind }: AnySet): string | undefined {
  const template = STORAGE_CLASS.exec(field)?.[1];
  if (template === undefined) return undefined;
  const remedy =
    kind === 'OrdinalSet'
      ? 'Set spec.volumeMigration to migrate them.'
      : 'An OrdinalSet with spec.volumeMigration can migrate them.';
  return (
    `The existing PVCs of ${template} keep their storage class and their data stays where it is; ` +
    `only new PVCs get the new class. ${remedy}`
  );
}

/** Notes on consequences that often surprise users. */
function notesOn({ live, wanted, fields, facts, keepsPods }: Change): string[] {
  const ofTemplate = fields.filter(({ field }) => field.startsWith('spec.template'));
  const isMetadata = ({ field }: FieldChange) => field.startsWith('spec.template.metadata');
  const notes: string[] = [];
  if (ofTemplate.length > 0 && ofTemplate.every(isMetadata) && keepsPods) {
    notes.push(
      'The pods restart only because their labels or annotations ' +
        'change; their containers stay the same.',
    );
  }
  if (live && wanted.spec?.hooks?.verify && ofTemplate.length > 0) {
    notes.push(
      'The update continues only after hooks.verify has succeeded in each updated member.',
    );
  }
  notes.push(...unknownOverrideFields(wanted));
  const group = wanted.spec?.updateStrategy?.rollingUpdate?.group?.name;
  if (live && group !== undefined && ofTemplate.length > 0) {
    notes.push(`The update waits for its turn in the rollout group ${group}.`);
  }
  if (keepsPods && fields.some(({ field }) => field === 'spec.serviceName')) {
    notes.push('Running pods keep their old DNS names until they restart.');
  }
  if (live?.kind === 'OrdinalSet') {
    notes.push(...fields.flatMap((change) => growthObstacle(live, change, facts) ?? []));
  }
  if (live && !wanted.spec?.volumeMigration) {
    notes.push(...fields.flatMap((change) => storageClassNote(change, live) ?? []));
  }
  const collision = nameCollisionsOf(wanted).find((one) =>
    facts.pods.some((pod) => mountsOurs(one, pod)),
  );
  if (collision) {
    const { set, ofOurs } = collision;
    notes.push(
      `The pods of ${set} use PVCs with the same names, so both sets would write ` +
        `to one volume. Rename the volume claim template ${ofOurs}.`,
    );
  }
  return notes;
}

/** A new set removes members too, if it adopts more orphaned pods than it wants. */
function noteOnRemovedClaims({ live, wanted }: SetChange, members: readonly Pod[]) {
  const hasClaims = (wanted.spec?.volumeClaimTemplates ?? []).length > 0;
  // An offline member keeps its PVCs (OS-203).
  const { isMember } = desiredOrdinals(wanted);
  const wasMember = live ? desiredOrdinals(live).isMember : () => true;
  const removes =
    (live && (wanted.spec?.replicas ?? 1) < (live.spec?.replicas ?? 1)) ||
    members.map(ordinalOf).some((ordinal) => wasMember(ordinal) && !isMember(ordinal));
  if (!hasClaims || !removes) return undefined;
  return retentionPolicy(wanted).whenScaled === 'Retain'
    ? 'The PVCs of the removed pods are retained, with their data.'
    : `The PVCs of the removed pods are deleted, with their data (whenScaled: Delete)${wanted.spec?.hooks?.leave ? ', once hooks.leave has succeeded' : ''}.`;
}
