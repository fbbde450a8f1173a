// Changes that users make to either set during a move. A member must never start with an older
// template than the one that has written its data, so a change is copied, or the move stops.
import { fnv32 } from '../../../core/api/meta/fnv.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { isJsonObject, nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  membersOnSide,
  OVERRIDDEN_FIELDS,
  runningOnSide,
  type MoveSide,
  type SpecHashes,
} from '../../../core/api/ordinal/move-record.ts';
import { revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import type { SideView, MoveStep, MoveView } from './view.ts';

/** The spec fields that decide which program runs on a volume. */
const POD_FIELDS = ['template', 'overrides'];

/** A JSON replacer that sorts keys, because API servers return them in different orders. */
const sortedKeys = (_key: string, value: unknown) =>
  isJsonObject(value)
    ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
    : value;

export const hashOf = (value: unknown) => fnv32(JSON.stringify(value, sortedKeys)).toString(16);

export function specHashesOf({ spec }: AnySet): SpecHashes {
  const isHeld = (field: string) => (OVERRIDDEN_FIELDS as readonly string[]).includes(field);
  const fields = Object.entries(spec ?? {}).filter(([field]) => !isHeld(field));
  return Object.fromEntries(fields.map(([field, value]) => [field, hashOf(value)]));
}

/**
 * Whether a StatefulSet is in a rolling update. It cannot be paused, so it replaces its pods even
 * during a move.
 */
export function isRollingOut({ set, pods }: SideView): boolean {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  if (set.kind !== 'StatefulSet' || type === 'OnDelete' || rollingUpdate?.partition) return false;
  return revisionsOf({ set, pods }).some((revision) => revision !== set.status?.updateRevision);
}

const revisionsOf = ({ set, pods }: Pick<SideView, 'set' | 'pods'>) =>
  pods
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === set.metadata.uid))
    .map(revisionOf);

interface Changes {
  readonly now: Readonly<Record<MoveSide, SpecHashes>>;
  /** By side, the fields that were changed only there and that differ now. */
  readonly ahead: Readonly<Record<MoveSide, readonly string[]>>;
  /** The fields that were changed on both sides, in different ways. */
  readonly onBoth: readonly string[];
}

function changesOf({ home, away, record }: MoveView): Changes {
  const now = { home: specHashesOf(home.set), away: specHashesOf(away.set) };
  const noted = record.specs ?? now;
  const fields = Object.keys({ ...now.home, ...now.away });
  const differing = fields.filter((field) => now.home[field] !== now.away[field]);
  const changed = (side: MoveSide) =>
    differing.filter((field) => now[side][field] !== noted[side][field]);
  const atHome = changed('home');
  const atTarget = changed('away');
  const onBoth = atHome.filter((field) => atTarget.includes(field));
  const only = (list: string[]) => list.filter((field) => !onBoth.includes(field));
  return { now, onBoth, ahead: { home: only(atHome), away: only(atTarget) } };
}

/**
 * True if the stopped members must restart where they were, because the set at their destination
 * may have an outdated spec.
 */
export function mayHaveOutdatedSpec(view: MoveView, goal: MoveSide): boolean {
  const { ahead } = changesOf(view);
  if (goal === 'away' && view.home.set.kind === 'OrdinalSet') return false;
  return ahead[goal === 'away' ? 'home' : 'away'].some((field) => POD_FIELDS.includes(field));
}

/** What has to happen before the next member stops, or before the move ends. */
export function nextSpecUpdateStep(view: MoveView, goal: MoveSide): MoveStep | undefined {
  const changes = changesOf(view);
  return noteChanges(view, changes) ?? (goal === 'away' ? toTarget : toHome)(view, changes);
}

/**
 * Updates the spec hashes in the record. A field keeps its old hash only until its change has
 * reached the other side.
 */
function noteChanges({ record }: MoveView, { now, ahead, onBoth }: Changes): MoveStep | undefined {
  const kept = (side: MoveSide, fields: readonly string[]): SpecHashes => {
    const all = {
      ...now[side],
      ...Object.fromEntries(fields.map((field) => [field, record.specs?.[side][field]])),
    };
    return Object.fromEntries(
      Object.entries(all).filter(([, hash]) => hash !== undefined),
    ) as SpecHashes;
  };
  // Changes to the target set are not tracked while it has no members, because users may still
  // adapt it and no data depends on it.
  const hasMembers = membersOnSide(record, 'away').length > 0;
  const specs = {
    home: kept('home', ahead.home),
    away: kept('away', hasMembers ? ahead.away : []),
  };
  if (semanticEqual(specs, record.specs)) return undefined;
  const warning =
    onBoth.length > 0
      ? `${fieldList(onBoth)} was changed differently in both clusters; each set keeps its own`
      : undefined;
  return { type: 'note', record: { ...record, specs }, warning };
}

const fieldList = (fields: readonly string[]) => fields.map((field) => `spec.${field}`).join(', ');

function toTarget({ home, away, record }: MoveView, { ahead: { home: fields } }: Changes) {
  if (fields.length === 0) return undefined;
  const { set } = home;
  const changed = `${fieldList(fields)} of ${nameOf(set)} was changed during the move`;
  const refuse = (reason: string): MoveStep => ({
    type: 'refuse',
    message: `${changed}, and ${reason}`,
    action: `undo the change, or make it in ${record.to} too; then run the command again`,
  });
  const { specs } = record;
  if (fields.some((field) => specs?.home[field] !== specs?.away[field])) {
    return refuse(`the set in ${record.to} has its own value, which the move will not overwrite`);
  }
  const isRunning = runningOnSide(record, 'home').length > 0;
  if (set.kind === 'OrdinalSet') {
    // Both sets are paused, so all members keep their template until the change is copied last.
    const { currentRevision, updateRevision } = set.status ?? {};
    if (currentRevision !== updateRevision && revisionsOf(home).includes(updateRevision ?? '')) {
      return refuse('a member runs it already, because the set was not paused for a moment');
    }
    if (isRunning) return undefined;
  } else if (away.set.spec?.updateStrategy?.rollingUpdate?.partition) {
    return refuse('its partition would start updated members with the old template');
  } else if (isRollingOut(home)) {
    return { type: 'wait', what: `the rollout of ${nameOf(set)} has finished` } satisfies MoveStep;
  }
  return { type: 'copy-update', fields } satisfies MoveStep;
}

function toHome({ home, record }: MoveView, { ahead }: Changes): MoveStep | undefined {
  const fields = ahead.away.filter((field) => POD_FIELDS.includes(field));
  if (fields.length === 0 || membersOnSide(record, 'away').length === 0) return undefined;
  const changed = `${fieldList(fields)} of ${nameOf(home.set)} was changed in ${record.to}`;
  return {
    type: 'refuse',
    message: `${changed}, so its members would return to an older template`,
    action: 'undo the change, or make it in both clusters; then run the command again',
  };
}
