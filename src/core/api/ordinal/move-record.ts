// The state of `ordinal move`, which is stored entirely on the source and target sets so that a
// later command can resume the move.
import { memoized } from '../../base/pure/memoize.ts';
import type { ManagedFieldsEntry, PodSpec } from '../generated/types.ts';
import { fnv32 } from '../meta/fnv.ts';
import { nameOf, namespaceOf } from '../meta/object.ts';
import type { AnySet, AnySetSpec } from './any-set.ts';
import { firstUidOf } from './first-uid.ts';
import { claimNames, ordinalsOf, ordinalState } from './members.ts';
import { GROUP_KIND, isValidGroup, type WorkloadGroup } from './move-group.ts';

/** The annotation with the MoveRecord, on the source ("home") set. */
export const MOVE_ANNOTATION = 'ordinal.dev/move';
/**
 * The annotation on both sets that identifies the one command that may write to them. Another
 * command takes over by changing it on both sets.
 */
export const MOVE_OWNER_ANNOTATION = 'ordinal.dev/mover';
/**
 * The annotation on an empty placeholder set. It holds the UID of the set that runs the members,
 * and a hash of that set's spec.
 */
export const PLACEHOLDER_FOR_ANNOTATION = 'ordinal.dev/stands-for';
/** On a moved set: the context that it came from. */
export const MOVED_FROM = 'ordinal.dev/moved-from';
/**
 * The annotation on a PVC that a move may overwrite. It holds the UID of the set that has the
 * original data.
 */
export const COPY_OF_ANNOTATION = 'ordinal.dev/copy-of';

/** The scheduling gate of pods that must not start, because their members have moved away. */
export const MOVED_GATE = 'ordinal.dev/moved';

export const hasMovedGate = (spec: PodSpec | undefined) =>
  spec?.schedulingGates?.some(({ name }) => name === MOVED_GATE) === true;

/**
 * The spec fields that a move overrides in both the source and the target set. When the move ends,
 * the set that keeps the members gets the original values back.
 */
export const OVERRIDDEN_FIELDS = [
  'replicas',
  'ordinals',
  'persistentVolumeClaimRetentionPolicy',
  'minAvailable',
  'leader',
  'paused',
] as const;

export type OverriddenFields = Pick<AnySetSpec, (typeof OVERRIDDEN_FIELDS)[number]>;

/** A hash for each field of the spec, except for OVERRIDDEN_FIELDS. */
export type SpecHashes = Readonly<Record<string, string>>;

/**
 * The parts of a Helm release that move together: its sets, and before them the ConfigMap of its
 * group, if it has one. The record of each has the same.
 */
export interface ReleaseMove {
  readonly name: string;
  /** The record of the first set decides where the members of all sets run. */
  readonly sets: readonly {
    readonly kind: string;
    readonly name: string;
    /** Only after a group: these Sentinels stop before the other sets. */
    readonly isSentinels?: boolean;
  }[];
  /** The user has installed the chart in the other cluster, so Helm's history there is kept. */
  readonly isInstalledAtTarget: boolean;
  /** A set runs Sentinels, and the others stop only when those are gone. */
  readonly sentinelsStopFirst: boolean;
}

/** Members that neither set runs for now, and the nodes that ran them. */
interface StoppedMembers {
  readonly ordinals: number[];
  readonly nodes: string[];
  /** In a set that follows the first of its release: the last copy is complete. */
  readonly isCopied?: boolean;
}

/** The progress of a move. Records that version 0.1.0 wrote lack `heldOwners` and `specs`. */
export interface MoveRecord {
  /** The other cluster's kubeconfig context, for display. */
  readonly to: string;
  /** The UID of the set in the other cluster. */
  readonly awayUid: string;
  /** The values of the held fields before the move. */
  readonly own: OverriddenFields;
  /** The field managers of the held fields before the move. */
  readonly heldOwners?: readonly ManagedFieldsEntry[];
  /**
   * The hashes of each side's spec, excluding changes that have not yet been copied to the other
   * side.
   */
  readonly specs?: Readonly<Record<MoveSide, SpecHashes>>;
  /**
   * The number of members whose data is in the home cluster. These are the members with the lowest
   * ordinals.
   */
  readonly atHome: number;
  readonly stopped?: StoppedMembers | undefined;
  /** PVCs that the pod template names directly. They move with the set's only member. */
  readonly shared: readonly string[];
  readonly isAtOnce: boolean;
  /** All members are on their final side, and only the cleanup remains. */
  readonly isEnding?: boolean;
  /** Data that may have been lost on the way. The command that ends the move reports it. */
  readonly losses?: readonly string[];
  readonly release?: ReleaseMove | undefined;
  /** In the record of a ConfigMap, whose only member is this group. `shared` has its PVCs. */
  readonly group?: WorkloadGroup | undefined;
  /** The Helm release whose other workloads move when this set has arrived. */
  readonly followedBy?: string | undefined;
}

export type MoveSide = 'home' | 'away';
export const otherSide = (side: MoveSide): MoveSide => (side === 'home' ? 'away' : 'home');

export const annotationOf = (object: Pick<AnySet, 'metadata'> | undefined, key: string) =>
  object?.metadata.annotations?.[key];

/** The format of a record with a release. Any other record has no number. */
const RELEASE_FORMAT = 2;
/** The format if a group decides. Earlier versions would look for its record on a set. */
const GROUP_FORMAT = 3;

export const hasGroup = (release: ReleaseMove | undefined) => release?.sets[0]?.kind === GROUP_KIND;

const formatOf = (release: ReleaseMove) => (hasGroup(release) ? GROUP_FORMAT : RELEASE_FORMAT);

/**
 * The value of the annotation. With a release the record is nested, so that earlier versions cannot
 * read it. They would restart this set while the others run in the other cluster.
 */
export function moveRecordText({ release, ...set }: MoveRecord): string {
  return JSON.stringify(release ? { format: formatOf(release), release, set } : set);
}

function parseRecord(text: string): MoveRecord {
  const stored = JSON.parse(text) as MoveRecord & { format?: number; set: MoveRecord };
  if (stored.format === undefined) return stored;
  const { format, release, set } = stored;
  const names = [release!, ...release!.sets].map(({ name }) => name);
  const isValid = names.length > 1 && names.every((name) => typeof name === 'string');
  if (format !== formatOf(release!) || !isValid || (set.group && !isValidGroup(set.group)))
    throw new Error('the record has an unknown format');
  return { ...set, release };
}

/** The set's record, if that is of a release which moves together with the set `name`. */
export function releaseRecordOf(set: AnySet | undefined, name: string): MoveRecord | undefined {
  const record = moveRecordOf(set);
  if (typeof record !== 'object') return undefined;
  return record.release?.sets.some((listed) => listed.name === name) ? record : undefined;
}

/** Returns `unreadable` if the annotation is malformed. */
export function moveRecordOf(set: AnySet | undefined): MoveRecord | 'unreadable' | undefined {
  const text = annotationOf(set, MOVE_ANNOTATION);
  if (text === undefined) return undefined;
  try {
    const record = parseRecord(text);
    const { atHome, shared, awayUid } = record;
    const fits = Number.isInteger(atHome) && atHome >= 0 && atHome <= membersOf(record).length;
    const { stopped = { ordinals: [] }, specs = { home: {}, away: {} }, heldOwners = [] } = record;
    const hasLists = [shared, stopped.ordinals, heldOwners, record.losses ?? []].every((list) =>
      Array.isArray(list),
    );
    const hasNames = typeof awayUid === 'string' && typeof record.to === 'string';
    return fits && hasLists && hasNames && specs.home && specs.away ? record : 'unreadable';
  } catch {
    return 'unreadable';
  }
}

/** The arguments of `ordinal` that resume a move. A set of a moving release cannot resume alone. */
export function resumeArgumentsOf(set: AnySet, { release, followedBy, to }: MoveRecord): string[] {
  const name = followedBy ?? release?.name;
  const subject = name ? `release/${name}` : `${set.kind.toLowerCase()}/${nameOf(set)}`;
  const atOnce = release && !followedBy ? ['--at-once'] : [];
  // The form `--to=VALUE` keeps an arbitrary value from being parsed as an option.
  return ['move', subject, '-n', namespaceOf(set), ...atOnce, `--to=${to}`];
}

/** Whether it is a PodDisruptionBudget with which a move blocks drains. */
export const isBudgetOfMove = (budget: Pick<AnySet, 'metadata'>) =>
  nameOf(budget).endsWith('-ordinal-move');

export function overriddenFieldsOf({ spec }: AnySet): OverriddenFields {
  const given = OVERRIDDEN_FIELDS.filter((field) => spec?.[field] !== undefined);
  return Object.fromEntries(given.map((field) => [field, spec?.[field]]));
}

type WithOwn = Pick<MoveRecord, 'own'>;

const setOf = memoized(({ own }: WithOwn) => ({ spec: own }) as AnySet);

/** The ordinals of all members in ascending order, including offline ones. */
export const membersOf = (record: WithOwn): number[] => ordinalsOf(setOf(record));

export const isOfflineMember = (record: WithOwn, ordinal: number) =>
  ordinalState(setOf(record), ordinal) === 'offline';

/** The members whose data are on this side. */
export function membersOnSide(record: MoveRecord, side: MoveSide): number[] {
  const members = membersOf(record);
  return side === 'home' ? members.slice(0, record.atHome) : members.slice(record.atHome);
}

/** The members on this side that should have a pod. */
export function runningOnSide(record: MoveRecord, side: MoveSide): number[] {
  const isStopped = (ordinal: number) => record.stopped?.ordinals.includes(ordinal);
  return membersOnSide(record, side).filter(
    (member) => !isOfflineMember(record, member) && !isStopped(member),
  );
}

/** The PVCs that move with a member. */
export function claimNamesOf(
  set: AnySet,
  ordinal: number,
  { shared }: Pick<MoveRecord, 'shared'>,
): string[] {
  return [...new Set([...claimNames(set, ordinal), ...shared])];
}

/** The value of the PLACEHOLDER_FOR_ANNOTATION annotation that refers to this set. */
export function placeholderReferenceTo(set: AnySet): string {
  const isHeld = (field: string) => (OVERRIDDEN_FIELDS as readonly string[]).includes(field);
  const rest = Object.entries(set.spec ?? {}).filter(([field]) => !isHeld(field));
  return `${firstUidOf(set)} ${fnv32(JSON.stringify(rest)).toString(16)}`;
}

export const isPlaceholderFor = (empty: AnySet | undefined, set: AnySet) =>
  annotationOf(empty, PLACEHOLDER_FOR_ANNOTATION)?.split(' ')[0] === firstUidOf(set);

/**
 * True if a move left this empty placeholder for a different set, or for an older spec of `set`. A
 * placeholder that a user created has no spec hash, and is never outdated.
 */
export function isOutdatedPlaceholder(empty: AnySet, set: AnySet): boolean {
  const mark = annotationOf(empty, PLACEHOLDER_FOR_ANNOTATION) ?? '';
  return mark.includes(' ') && mark !== placeholderReferenceTo(set);
}
