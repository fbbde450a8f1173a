// Checks all sets of a Helm release before anything changes, and then begins their moves.
import { isReleaseRecordOf } from '../../core/api/meta/helm-release.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import type { ReleaseMove } from '../../core/api/ordinal/move-record.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { readSetObjects } from '../backup/objects/read-objects.ts';
import {
  checkMove,
  confirmConcerns,
  prepareTarget,
  removeOldSet,
  writeRecord,
  type BeginMoveOptions,
  type CheckedMove,
} from './begin.ts';
import { isInstalledAtTarget } from './helm-history.ts';
import type { MoveRequest } from './move-state.ts';
import type { MoveSettings } from './plan/pre-move-state.ts';
import { newQuotaDemand } from './plan/quota.ts';
import type { PodOperations } from './pod-operations.ts';
import type { NotBegun } from './release-state.ts';

export interface BeginReleaseOptions extends Omit<BeginMoveOptions, 'operations'> {
  readonly operationsOf: (set: MoveRequest['name']) => PodOperations;
  /** What the records have that were written before the last command ended. */
  readonly begun?: ReleaseMove | undefined;
}

export function refuseWithoutConsent(
  { name }: MoveRequest,
  sets: readonly NotBegun[],
  { isAtOnce }: MoveSettings,
): void {
  if (isAtOnce === true) return;
  const names = sets.map(({ set }) => nameOf(set)).join(', ');
  throw new OrdinalError(
    'ORD_MOVE_REFUSED',
    `the Helm release ${name.name} has several sets (${names}), which stop and move together, so the application is down for a moment`,
    { action: 'add --at-once to accept that downtime; with --dry-run it is estimated' },
  );
}

/** Returns false if old sets in the target cluster must disappear first. */
export async function beginRelease(
  request: MoveRequest,
  sets: readonly NotBegun[],
  options: BeginReleaseOptions,
): Promise<boolean> {
  const demand = newQuotaDemand();
  const isResumed = options.begun !== undefined;
  const moves: CheckedMove[] = [];
  for (const { request: route, set } of sets) {
    const operations = options.operationsOf(route.name);
    moves.push(await checkMove(route, set, { ...options, operations, demand, isResumed }));
  }
  await confirmConcerns(
    moves.flatMap(({ concerns }) => concerns),
    options,
  );
  const removals: boolean[] = [];
  for (const checked of moves) removals.push(await removeOldSet(checked));
  if (removals.includes(true)) return false;
  const ordered = moves.toSorted(
    (one, other) => Number(isSentinels(other)) - Number(isSentinels(one)),
  );
  const release = options.begun ?? (await planRelease(request, ordered));
  const prepared = [];
  for (const checked of ordered)
    prepared.push(await prepareTarget(checked, { ...options, release }));
  // The first set's record is written first and removed last, so the others can always follow it.
  for (const [at, record] of prepared.entries()) await writeRecord(ordered[at]!, record, options);
  return true;
}

const isSentinels = ({ survey }: CheckedMove) => survey.members.voterRole === 'Sentinels';

async function planRelease(
  { to, name }: MoveRequest,
  moves: readonly CheckedMove[],
): Promise<ReleaseMove> {
  const first = moves[0]!;
  const present = await readSetObjects(to.client, first.route.name);
  const records = present.filter(isReleaseRecordOf(first.survey.source.set));
  return {
    name: name.name,
    sets: moves.map(({ route }) => ({ kind: route.name.kind, name: route.name.name })),
    isInstalledAtTarget: moves.some(({ survey }) => isInstalledAtTarget(survey, records)),
    sentinelsStopFirst: isSentinels(first),
  };
}
