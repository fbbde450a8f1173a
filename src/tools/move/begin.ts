// Prepares a move by creating the set's dependencies and an empty set in the target cluster. Each
// step is idempotent, and the record that marks the move as begun is written last.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { isSet, ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { firstUidOf } from '../../core/api/ordinal/first-uid.ts';
import {
  annotationOf,
  isOutdatedPlaceholder,
  isPlaceholderFor,
  membersOf,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  moveRecordText,
  overriddenFieldsOf,
  PLACEHOLDER_FOR_ANNOTATION,
  type MoveRecord,
} from '../../core/api/ordinal/move-record.ts';
import { resourcePath } from '../../core/api/resource-definition.ts';
import { statefulSets } from '../../core/api/resources.ts';
import {
  obtainConsent,
  refuseUnconfirmable,
  type Confirm,
  type ConsentWording,
} from '../../core/base/consent.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Concern } from '../../core/base/pure/concern.ts';
import { type Warn } from '../../core/base/pure/warning.ts';
import { unknownFieldsOf } from '../../core/client/unknown-fields.ts';
import { createTargetObjects, portableObjectsOf } from './bring-objects.ts';
import { checkRecords } from './bring-records.ts';
import { copyRequestOf } from './copy-order.ts';
import { refuseLostDatabases } from './lost-databases.ts';
import { concernsOf, warningsAmong } from './plan/concerns.ts';
import { DIFFERED_ANNOTATION, differenceRecordOf } from './plan/configs.ts';
import { overriddenFieldManagersOf } from './plan/held-owners.ts';
import { emptyTargetSet } from './plan/new-objects.ts';
import { obstaclesOf, moveWarningsOf, sharedClaims } from './plan/obstacles.ts';
import { schedulingGatePatch } from './plan/placeholders.ts';
import type { PreMoveState, MoveSettings } from './plan/pre-move-state.ts';
import type { QuotaDemand } from './plan/quota.ts';
import { hasOverriddenFields, overriddenFieldsPatch, specForRunning } from './plan/shape.ts';
import { keepsTargetSet } from './plan/target-start.ts';
import { specHashesOf } from './plan/updates.ts';
import type { PodOperations } from './pod-operations.ts';
import {
  changeSet,
  patchSet,
  objectNameOf,
  readSet,
  setClientOf,
  isSameSet,
  type MoveCluster,
} from './site.ts';
import { surveyClusters, type MoveEndpoints } from './survey.ts';
import { tryTargetClaims } from './target-claims.ts';
import { podQuotaObstacle } from './target-pods.ts';

export interface BeginMoveOptions extends MoveSettings {
  readonly operations: PodOperations;
  /** A unique ID of this command. */
  readonly mover: string;
  readonly warn: Warn;
  /** Asks the user. Undefined in a script. */
  readonly confirm?: Confirm | undefined;
}

export interface CheckOptions extends MoveSettings {
  readonly operations: PodOperations;
  /** Shared by the sets of a release, which have to fit into the quotas together. */
  readonly demand?: QuotaDemand;
}

/** A move against which nothing stands, unless the user minds its concerns. */
export interface CheckedMove {
  readonly route: MoveEndpoints;
  readonly survey: PreMoveState;
  readonly concerns: readonly Concern[];
  readonly remarks: readonly string[];
}

/** Throws OrdinalError `ORD_MOVE_REFUSED` for the first obstacle. */
export function refuseObstacles(survey: PreMoveState, settings: MoveSettings): void {
  const [obstacle] = obstaclesOf(survey, settings);
  if (obstacle) throw new OrdinalError('ORD_MOVE_REFUSED', obstacle.message, obstacle);
}

export const MOVE_WORDING: ConsentWording = {
  question: (reasons) => `Move although ${reasons.join(', and ')}?`,
  refusal: ({ message, remedy }) =>
    new OrdinalError('ORD_MOVE_REFUSED', message, { action: remedy }),
  declined: () =>
    new OrdinalError('ORD_MOVE_REFUSED', 'the move was declined, and changed nothing'),
};

export async function confirmConcerns(
  concerns: readonly Concern[],
  { confirm, warn }: Pick<BeginMoveOptions, 'confirm' | 'warn'>,
) {
  // A refusal says all that its warning would.
  refuseUnconfirmable(concerns, { confirm }, MOVE_WORDING);
  for (const warning of warningsAmong(concerns)) warn(warning);
  await obtainConsent(concerns, { confirm }, MOVE_WORDING);
}

/**
 * Throws with the server's reason if either cluster would refuse a pod or a PVC of the move.
 * Returns the PVCs as the target would have them.
 */
export async function checkAdmission(
  route: MoveEndpoints,
  survey: PreMoveState,
  options: CheckOptions,
): Promise<PersistentVolumeClaim[]> {
  const { operations, storageClass, demand } = options;
  const { source, target } = survey;
  const record = { own: overriddenFieldsOf(source.set), shared: sharedClaims(survey) };
  // The user may have prepared a set with another template there.
  const isPrepared = target.set && !isOutdatedPlaceholder(target.set, source.set);
  const to = { site: route.to, set: (isPrepared && target.set) || source.set };
  const from = { ...source, site: route.from };
  if (!isPrepared && isSet(source.set)) await refuseUnknownFields(route.to, source.set);
  for (const ordinal of membersOf(record)) {
    await operations.checkAdmission(copyRequestOf({ from, to, record }, ordinal));
  }
  await checkRecords(route.to, survey.members.records ?? []);
  const obstacle =
    !options.isReversal &&
    (await podQuotaObstacle({ from, to, record }, membersOf(record), demand));
  if (obstacle) throw new OrdinalError('ORD_MOVE_REFUSED', obstacle.message, obstacle);
  const classes = { known: target.classes, chosen: storageClass };
  const set = isPrepared ? to.set : emptyTargetSet(source.set, source.set, classes);
  const claims = { ordinals: membersOf(record), present: target.claims, storageClass };
  return await tryTargetClaims({ from, to: { ...to, set }, record, ...claims }, demand);
}

async function refuseUnknownFields(to: MoveEndpoints['to'], set: AnySet): Promise<void> {
  const resource = set.kind === 'OrdinalSet' ? ordinalSets : statefulSets;
  const path = resourcePath(resource, { namespace: set.metadata.namespace ?? '' });
  const fields = await unknownFieldsOf(to.client, set, path);
  if (fields.length === 0) return;
  const message = `${nameOf(set)} would lose ${fields.join(', ')}, which ${to.name} does not know`;
  const action = 'upgrade that cluster, or first remove those fields from the set';
  throw new OrdinalError('ORD_MOVE_REFUSED', message, { action });
}

/**
 * A move of which only the cleanup remained is reversed by a new one. That keeps its pace and only
 * warns, like the reversal of any unfinished move.
 */
export function reversing<T extends MoveSettings>(record: MoveRecord | undefined, options: T): T {
  if (!record) return options;
  // A group that needed no consent must not make its set stop at once.
  const { group, shared, release } = record;
  const hasFollowedSet =
    group && shared.length + group.sharedStorage.length === 0 && release?.sets.length === 1;
  return {
    ...options,
    isAtOnce: options.isAtOnce ?? (hasFollowedSet ? undefined : record.isAtOnce),
    allowsDifferentConfig: true,
    isReversal: true,
  };
}

/** Returns false if an old set in the target cluster must disappear first. */
export async function beginMove(
  route: MoveEndpoints,
  set: AnySet,
  options: BeginMoveOptions,
): Promise<boolean> {
  const checked = await checkMove(route, set, options);
  await confirmConcerns(checked.concerns, options);
  if (await removeOldSet(checked)) return false;
  await writeRecord({ from: route.from, set }, await prepareTarget(checked, options), options);
  return true;
}

/** Changes nothing. Throws OrdinalError `ORD_MOVE_REFUSED`. */
export async function checkMove(
  route: MoveEndpoints,
  set: AnySet,
  options: CheckOptions,
): Promise<CheckedMove> {
  const survey = await surveyClusters(route, set);
  refuseObstacles(survey, options);
  const doubts = await refuseLostDatabases(route.from, survey.source, options.operations);
  await checkAdmission(route, survey, options);
  const remarks = [...doubts, ...moveWarningsOf(survey, options)];
  return { route, survey, concerns: concernsOf(survey, options), remarks };
}

/** Returns true if the target cluster had a set that must disappear first. */
export async function removeOldSet({ route: { to, name }, survey }: CheckedMove): Promise<boolean> {
  const there = survey.target.set;
  if (!there || keepsTargetSet(there, survey.source.set)) return false;
  // The old set is recreated, because many StatefulSet fields are immutable.
  const preconditions = { uid: uidOf(there), resourceVersion: there.metadata.resourceVersion };
  await setClientOf(to, name)
    .delete(objectNameOf(name), { preconditions, propagationPolicy: 'Orphan' })
    // The garbage collector may have finished an earlier deletion since the survey.
    .catch(ignoring(isNotFound));
  return true;
}

/** Creates the objects and the empty set in the target cluster, and returns the first record. */
export async function prepareTarget(
  { route, survey, remarks }: CheckedMove,
  options: Omit<BeginMoveOptions, 'operations'> & Pick<MoveRecord, 'release'>,
): Promise<MoveRecord> {
  const { set } = survey.source;
  const { release, warn } = options;
  for (const remark of remarks) warn(remark);
  await createTargetObjects({ ...route, release }, survey, warn);
  const away = await ensureTargetSet(route, survey, options);
  return {
    to: route.to.name,
    awayUid: uidOf(away),
    own: overriddenFieldsOf(set),
    heldOwners: overriddenFieldManagersOf(set),
    specs: { home: specHashesOf(set), away: specHashesOf(away) },
    atHome: set.spec?.replicas ?? 1,
    shared: sharedClaims(survey),
    isAtOnce: options.isAtOnce === true,
    release,
  };
}

export async function writeRecord(
  { from, set }: { readonly from: MoveCluster; readonly set: AnySet },
  record: MoveRecord,
  { mover }: Pick<BeginMoveOptions, 'mover'>,
): Promise<void> {
  // A changed status is tolerated. Any other change causes a conflict and a new survey.
  const now = await readSet(from, {
    kind: set.kind,
    namespace: namespaceOf(set),
    name: nameOf(set),
  });
  const annotations = { [MOVE_ANNOTATION]: moveRecordText(record), [MOVE_OWNER_ANNOTATION]: mover };
  await changeSet(from, now && isSameSet(now, set) ? now : set, { annotations });
}

async function ensureTargetSet(
  { to, name }: MoveEndpoints,
  survey: PreMoveState,
  settings: MoveSettings,
): Promise<AnySet> {
  const { set } = survey.source;
  const shape = specForRunning(set.kind, overriddenFieldsOf(set), []);
  const differed = differenceRecordOf(survey.differences, survey.isReturn);
  let targetSet = survey.target.set;
  if (targetSet) {
    const mark = isPlaceholderFor(targetSet, set)
      ? annotationOf(targetSet, PLACEHOLDER_FOR_ANNOTATION)!
      : firstUidOf(set);
    const annotations = { [PLACEHOLDER_FOR_ANNOTATION]: mark, [DIFFERED_ANNOTATION]: differed };
    const spec = {
      ...overriddenFieldsPatch(targetSet, shape),
      ...schedulingGatePatch(targetSet, false),
    };
    targetSet = await changeSet(to, targetSet, { annotations, spec });
  } else {
    const classes = { known: survey.target.classes, chosen: settings.storageClass };
    const [plain] = portableObjectsOf([set]) as [AnySet];
    const { metadata: all, ...rest } = emptyTargetSet(set, plain, classes);
    const { uid: _uid, ownerReferences: _owners, managedFields, ...metadata } = all;
    const { [DIFFERED_ANNOTATION]: _earlier, ...others } = metadata.annotations ?? {};
    const annotations = { ...others, ...(differed && { [DIFFERED_ANNOTATION]: differed }) };
    const wanted = { ...rest, metadata: { ...metadata, annotations } };
    targetSet = await setClientOf(to, name).create(wanted);
    // `managedFields` needs a separate write, because it is not stored verbatim on creation.
    const body = { metadata: { managedFields } };
    if (managedFields) await patchSet(to, targetSet, { body });
  }
  if (isPlaceholderFor(targetSet, set) && hasOverriddenFields(targetSet, shape)) return targetSet;
  throw new OrdinalError(
    'ORD_MOVE_REFUSED',
    `${to.name} did not store ${nameOf(set)} as it was sent`,
    {
      action: 'the move needs spec.ordinals (Kubernetes 1.27 or later); delete the set there',
    },
  );
}
