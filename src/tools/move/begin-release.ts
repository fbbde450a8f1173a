// Checks all parts of a Helm release or a Deployment before anything changes, and then begins their
// moves.
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../core/api/meta/object.ts';
import { isSet } from '../../core/api/ordinal/any-set.ts';
import { isGroup } from '../../core/api/ordinal/move-group.ts';
import { hasGroup, type ReleaseMove } from '../../core/api/ordinal/move-record.ts';
import type { Clock } from '../../core/base/clock.ts';
import {
  checkMove,
  confirmConcerns,
  prepareTarget,
  removeOldSet,
  writeRecord,
  type BeginMoveOptions,
  type CheckedMove,
  type CheckOptions,
} from './begin.ts';
import {
  checkGroup,
  isPreparedByUser,
  prepareGroup,
  type CheckedGroup,
} from './group/begin-group.ts';
import { bringEarlyObjects } from './group/bring-content.ts';
import { checkRelease } from './group/check-release.ts';
import {
  carrierNameOf,
  isRelease,
  readContent,
  readHelmRecords,
  type SubjectContent,
} from './group/read-group.ts';
import { isInstalledAtTarget } from './helm-history.ts';
import { refusal, type MoveRequest } from './move-state.ts';
import { claimsInUse } from './plan/group/survey.ts';
import { isPodOfAny } from './plan/group/workloads.ts';
import type { MoveSettings } from './plan/pre-move-state.ts';
import { newQuotaDemand } from './plan/quota.ts';
import { hasMembers } from './plan/release-parts.ts';
import type { PodOperations } from './pod-operations.ts';
import type { NotBegun } from './release-state.ts';

export interface ReleaseCheckOptions extends MoveSettings {
  readonly operationsOf: (set: MoveRequest['name']) => PodOperations;
  /** What the records have that were written before the last command ended. */
  readonly begun?: ReleaseMove | undefined;
  readonly isDryRun?: boolean;
}

export interface BeginReleaseOptions
  extends ReleaseCheckOptions, Omit<BeginMoveOptions, 'operations'> {
  readonly clock: Clock;
}

/** All that is checked besides the sets. */
export interface CheckedSubject {
  /** Undefined if the move has begun. */
  readonly content?: SubjectContent;
  readonly group?: CheckedGroup | undefined;
  readonly remarks: readonly string[];
  /** Otherwise the only set moves first, at its own pace, and the group follows. */
  readonly isTogether: boolean;
  /** For the checks of the sets. */
  readonly settings: Omit<CheckOptions, 'operations'>;
}

function refuseWithoutConsent(
  { name }: MoveRequest,
  sets: readonly NotBegun[],
  claims: readonly string[],
) {
  if (sets.length < 2 && claims.length === 0) return;
  const cause =
    sets.length > 1
      ? `several sets (${sets.map(({ set }) => nameOf(set)).join(', ')}), which stop and move together`
      : `${claims.length > 1 ? 'PVCs' : 'a PVC'} (${claims.join(', ')}) whose last changes are copied while all pods are stopped`;
  throw refusal(
    `the ${name.kind} ${name.name} has ${cause}, so the application is down for a moment`,
    'add --at-once to accept that downtime; with --dry-run it is estimated',
  );
}

export const setsAmong = <T extends { request: MoveRequest }>(parts: readonly T[]) =>
  parts.filter(({ request }) => !isGroup(request.name));

/** Changes nothing. Throws OrdinalError `ORD_MOVE_REFUSED`. */
export async function checkSubject(
  request: MoveRequest,
  parts: readonly NotBegun[],
  options: ReleaseCheckOptions,
): Promise<CheckedSubject> {
  const common = { ...options, isOfRelease: true, demand: newQuotaDemand() };
  if (options.begun) {
    // The steps of the move look for other users again when the group has stopped.
    const isOfGroup = hasGroup(options.begun) ? () => true : undefined;
    const settings = { ...common, isAtOnce: true, isResumed: true, isOfGroup };
    return { remarks: [], isTogether: true, settings };
  }
  const sets = setsAmong(parts);
  const hasOthers = sets.length < parts.length;
  const content = await readContent(request.from, request.name);
  if (options.isAtOnce !== true)
    refuseWithoutConsent(request, sets, hasOthers ? claimsInUse(content) : []);
  const remarks = options.isReversal ? [] : await checkRelease(request, content);
  const operations = options.operationsOf(carrierNameOf(request.name));
  const group = hasOthers
    ? await checkGroup(request, content, { ...common, operations })
    : undefined;
  const isTogether = sets.length !== 1 || (hasOthers && options.isAtOnce === true);
  const own = new Set(group?.survey.source.group!.pods.map(uidOf));
  const isOwn = (pod: Pod) => own.has(uidOf(pod)) || isPodOfAny(pod, content.workloads);
  const isOfGroup = group && isTogether ? isOwn : undefined;
  const all = [...remarks, ...(group?.remarks ?? [])];
  return { content, group, remarks: all, isTogether, settings: { ...common, isOfGroup } };
}

/** Returns false if old sets in the target cluster must disappear first. */
export async function beginRelease(
  request: MoveRequest,
  parts: readonly NotBegun[],
  options: BeginReleaseOptions,
): Promise<boolean> {
  const subject = await checkSubject(request, parts, options);
  const { content, isTogether, settings } = subject;
  const moves: CheckedMove[] = [];
  for (const { request: route, set } of setsAmong(parts))
    moves.push(
      await checkMove(route, set, { ...settings, operations: options.operationsOf(route.name) }),
    );
  await confirmConcerns(
    [...moves, subject.group ?? []].flat().flatMap(({ concerns }) => concerns),
    options,
  );
  const removals: boolean[] = [];
  for (const checked of moves) removals.push(await removeOldSet(checked));
  if (removals.includes(true)) return false;
  for (const remark of subject.remarks) options.warn(remark);
  const group = isTogether ? subject.group : undefined;
  const ordered = moves.toSorted(
    (one, other) => Number(isSentinels(other)) - Number(isSentinels(one)),
  );
  const release = isTogether
    ? (options.begun ?? (await planRelease(request, ordered, group)))
    : undefined;
  if (content)
    await bringEarlyObjects(request, content, { release: group && release, warn: options.warn });
  const first = group && (await prepareGroup(group, { ...options, release: release! }));
  const prepared = [];
  for (const checked of ordered)
    prepared.push(
      await prepareTarget(checked, { ...options, isAtOnce: settings.isAtOnce, release }),
    );
  // The first record is written first and removed last, so the others can always follow it.
  if (first) await writeRecord({ from: request.from, set: first.carrier }, first.record, options);
  const followedBy = subject.group && !isTogether ? request.name.name : undefined;
  for (const [at, record] of prepared.entries()) {
    const { set } = ordered[at]!.survey.source;
    await writeRecord({ from: request.from, set }, { ...record, followedBy }, options);
  }
  return true;
}

const isSentinels = ({ survey }: CheckedMove) => survey.members.voterRole === 'Sentinels';

async function planRelease(
  request: MoveRequest,
  moves: readonly CheckedMove[],
  group: CheckedGroup | undefined,
): Promise<ReleaseMove> {
  const { to, name } = request;
  const sets = moves.map((move) => ({
    kind: move.route.name.kind,
    name: move.route.name.name,
    ...(group && isSentinels(move) && { isSentinels: true }),
  }));
  const records = isRelease(name) ? await readHelmRecords(to, name) : [];
  const isOfUser = moves.some(({ survey }) => isInstalledAtTarget(survey, records));
  const hasSentinels = group?.survey.group.workloads.some(({ role }) => role === 'sentinels');
  const common = { name: name.name, sentinelsStopFirst: hasSentinels || moves.some(isSentinels) };
  if (!group) return { ...common, sets, isInstalledAtTarget: isOfUser };
  // A set that has arrived before its group has decided about the history already.
  const isDecided = async () =>
    moves.length === 0 && (await readContent(to, name)).objects.filter(isSet).some(hasMembers);
  const isKept =
    records.length > 0 && (isOfUser || isPreparedByUser(group.survey) || (await isDecided()));
  const { kind, name: carrier } = carrierNameOf(name);
  return { ...common, sets: [{ kind, name: carrier }, ...sets], isInstalledAtTarget: isKept };
}
