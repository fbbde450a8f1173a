// The annotations that record injected faults (`ordinal break`), one for each kind of fault. A
// client sets the value `asked` to inject the fault, or `mending` to heal it. The controller
// replaces `asked` with the current time once the fault is in effect, and removes the annotation
// once the fault is healed.
import type { ObjectMeta } from '../generated/types.ts';

/** Maps each fault to the kind that it applies to. */
export const BREAKAGES = {
  /** The node is cut off from all others and from the API. */
  cut: 'Node',
  /** The node is turned off. Its volumes keep all that was written, also if it was not flushed. */
  stop: 'Node',
  /** The node is turned off, and its volumes lose the writes that were not flushed. */
  'power-loss': 'Node',
  /** The containers of the pod get SIGKILL once. The annotation is then removed. */
  kill: 'Pod',
  /** The processes of the pod are paused. */
  freeze: 'Pod',
  /** The volume of the claim has no room left. */
  full: 'PersistentVolumeClaim',
} as const;

/** Describes an object that has the fault. */
export const FAULT_DESCRIPTIONS: Readonly<Record<keyof typeof BREAKAGES, string>> = {
  cut: 'is cut off',
  stop: 'is turned off',
  'power-loss': 'is without power',
  kill: 'was killed',
  freeze: 'is frozen',
  full: 'is full',
};

export type Breakage = keyof typeof BREAKAGES;

export const breakageNames = Object.keys(BREAKAGES) as Breakage[];

/** The faults that a caller selects, named as options: `{ powerLoss: true }`. */
export type BreakageFlags = Partial<Record<Exclude<Breakage, 'power-loss'> | 'powerLoss', boolean>>;

export const selectedBreakages = (flags: BreakageFlags): Breakage[] =>
  breakageNames.filter((name) => flags[name === 'power-loss' ? 'powerLoss' : name]);

export const breakageAnnotation = (breakage: Breakage): string => `break.ordinal.dev/${breakage}`;

export const FAULT_REQUESTED = 'asked';
export const FAULT_HEALING = 'mending';
const REFUSED = 'refused: ';
/**
 * The reason for refusing a fault because the pod is not running. Other refusals mean that the
 * cluster does not support the fault.
 */
export const NOT_RUNNING = 'none of its containers is running';
export const refusedFaultAnnotation = (why: string): string => `${REFUSED}${why}`;

export interface BreakageState {
  readonly breakage: Breakage;
  readonly phase: 'asked' | 'broken' | 'mending' | 'refused';
  /** When it was broken; RFC 3339. */
  readonly since?: string;
  /** Why the fault cannot be injected. */
  readonly refusal?: string;
}

export interface Breakable {
  readonly metadata: Pick<ObjectMeta, 'annotations'>;
}

/** Returns undefined if the object does not have this fault. */
export function breakageState(object: Breakable, breakage: Breakage): BreakageState | undefined {
  const text = object.metadata.annotations?.[breakageAnnotation(breakage)];
  if (text === undefined) return undefined;
  if (text === FAULT_HEALING) return { breakage, phase: 'mending' };
  if (text.startsWith(REFUSED)) {
    return { breakage, phase: 'refused', refusal: text.slice(REFUSED.length) };
  }
  // Any other value, such as one written by hand, requests the fault.
  return Number.isNaN(Date.parse(text))
    ? { breakage, phase: 'asked' }
    : { breakage, phase: 'broken', since: text };
}

/** The active and requested faults of an object. */
export function breakagesOf(object: Breakable): BreakageState[] {
  return breakageNames.flatMap((breakage) => {
    const state = breakageState(object, breakage);
    return state?.phase === 'broken' || state?.phase === 'asked' ? [state] : [];
  });
}

/** Removes the fault annotations, for copies of the object. */
export function withoutBreakage(
  annotations: Readonly<Record<string, string>>,
): Record<string, string> {
  const names = new Set(breakageNames.map(breakageAnnotation));
  return Object.fromEntries(Object.entries(annotations).filter(([name]) => !names.has(name)));
}
