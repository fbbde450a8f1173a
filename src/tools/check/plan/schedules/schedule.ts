// A schedule is the list of steps of one run. It is plain JSON, so it can be saved and replayed.
import { isJsonObject, type Json } from '../../../../core/api/meta/object.ts';

/** Each fault in words, with `%` for its target. */
const FAULTS = {
  restart: 'delete the pod of %',
  crash: 'kill % with SIGKILL',
  'stop-all': 'stop % together',
  pause: 'pause %',
  partition: 'cut off the node of %',
  'power-loss': 'cut the power to the node of %',
  drain: 'drain the node of %',
  upgrade: 'upgrade the application',
  'rolling-restart': 'begin a rolling restart of %',
  'scale-down': 'scale the group of % down by one',
  'disk-full': 'fill the volumes of %',
  snapshot: 'take snapshots of the volumes of %',
  'empty-disk': 'replace the volumes of % with empty ones',
  'old-disk': 'replace the volumes of % with their snapshots',
  truncate: 'truncate a data file of %',
  'flip-bit': 'flip a bit in a data file of %',
  restore: 'back up, delete and restore the application',
  reinstall: 'uninstall the application and install it again',
} as const;

export type FaultName = keyof typeof FAULTS;

const ROLES = {
  leader: 'the leader',
  follower: 'a follower',
  minority: 'a minority of the members',
  all: 'all members',
} as const;

export type FaultTarget =
  /** For the role `follower`, the follower that the fewest earlier faults have hit is chosen. */
  | { readonly role: keyof typeof ROLES; readonly database?: string }
  /** Without `index`, all members of the group. */
  | { readonly group: string; readonly index?: number }
  | { readonly node: string };

export interface Injection {
  readonly do: 'inject';
  readonly fault: FaultName;
  /** Default: all members. */
  readonly target?: FaultTarget;
  /** The fault begins this long after the start of the run, while the following steps run. */
  readonly atMs?: number;
  /** The fault heals by itself after this long. Otherwise it lasts until the next `heal`. */
  readonly forMs?: number;
  /** The file to damage: 0 is the one that has grown most. */
  readonly file?: number;
}

export type Step =
  | Injection
  | { readonly do: 'wait'; readonly ms: number }
  /**
   * Waits until the cluster and the application have reacted to the faults that are still active.
   */
  | { readonly do: 'react' }
  | { readonly do: 'heal' }
  /** Waits until the application is ready and accepts writes. */
  | { readonly do: 'recover' };

/** Every run ends by healing all faults, recovering, and comparing the data. */
export type Schedule = readonly Step[];

function targetText(target: FaultTarget = { role: 'all' }): string {
  if ('node' in target) return `the members on ${target.node}`;
  if ('role' in target) {
    return `${ROLES[target.role]}${target.database === undefined ? '' : ` of ${target.database}`}`;
  }
  return target.index === undefined ? target.group : `member ${target.index} of ${target.group}`;
}

export function stepText(step: Step): string {
  if (step.do === 'wait') return `wait for ${step.ms / 1000}s`;
  if (step.do !== 'inject') {
    const texts = { react: 'wait for a failover', heal: 'heal', recover: 'wait for recovery' };
    return texts[step.do];
  }
  const { fault, target, atMs, forMs } = step;
  const when = atMs === undefined ? '' : `at ${atMs / 1000}s, `;
  const duration = forMs === undefined ? '' : ` for ${forMs / 1000}s`;
  return `${when}${FAULTS[fault].replace('%', () => targetText(target))}${duration}`;
}

const STEPS_MAX = 1000;
const TIME_MS_MAX = 3_600_000;

const isCount = (value: Json | undefined) =>
  value === undefined || (typeof value === 'number' && value >= 0 && value <= TIME_MS_MAX);

/** Returns what is wrong with the steps of a saved schedule, if anything is. */
export function scheduleProblem(steps: Json | undefined): string | undefined {
  if (!Array.isArray(steps) || steps.length === 0 || steps.length > STEPS_MAX) {
    return `"steps" must be a list of 1 to ${STEPS_MAX} steps`;
  }
  const problems = steps.map(stepProblem);
  const index = problems.findIndex(Boolean);
  return index < 0 ? undefined : `step ${index + 1} ${problems[index]}`;
}

function stepProblem(step: Json): string | undefined {
  if (!isJsonObject(step)) return 'is not a mapping';
  const { do: action, fault, target, ms, atMs, forMs, file, ...rest } = step;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) return `has the unknown key "${unknown}"`;
  if (![ms, atMs, forMs, file].every(isCount)) return `needs numbers from 0 to ${TIME_MS_MAX}`;
  if (action === 'wait') return ms === undefined ? 'needs "ms"' : undefined;
  if (action === 'react' || action === 'heal' || action === 'recover') return undefined;
  if (action !== 'inject') return 'needs "do": inject, wait, react, heal or recover';
  if (typeof fault !== 'string' || !Object.hasOwn(FAULTS, fault)) {
    return `needs one of the faults ${Object.keys(FAULTS).join(', ')}`;
  }
  if (target === undefined) return undefined;
  const { role, group, node, index } = isJsonObject(target) ? target : {};
  const isRole = typeof role === 'string' && Object.hasOwn(ROLES, role);
  const isPlace = role === undefined && typeof (group ?? node) === 'string' && isCount(index);
  const roles = Object.keys(ROLES).join(', ');
  return isRole || isPlace ? undefined : `needs a target with a group, a node or a role (${roles})`;
}
