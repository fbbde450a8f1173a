// What one search is about: a small set, how it may be changed by its user, and what may go wrong.
import type { AnySetSpec } from '../../src/core/api/ordinal/any-set.ts';
import type { EngineOptions } from '../../src/statefulset/controller/plan/snapshot.ts';

/** What the user asks for. */
export interface Wish {
  readonly replicas: number;
  readonly start: number;
  /** Index of the template: 0 or 1. */
  readonly revision: number;
}

export interface Retention {
  readonly whenScaled: 'Retain' | 'Delete';
  readonly whenDeleted: 'Retain' | 'Delete';
}

export type Strategy = NonNullable<AnySetSpec['updateStrategy']>;

export interface Configuration {
  readonly name: string;
  /** Undefined: a StatefulSet. */
  readonly kind?: 'OrdinalSet';
  readonly policy: 'OrderedReady' | 'Parallel';
  readonly strategy: Strategy;
  readonly options: EngineOptions;
  /** The user goes from any of these to any other at any time; the first is the beginning. */
  readonly wishes: readonly Wish[];
  /** Begin with the first wish fulfilled; otherwise with no pod at all. */
  readonly settled: boolean;
  /** Pods become unready, fail, and are deleted by hand at any time. */
  readonly faults: boolean;
  /** Ready pods may become unready for good. */
  readonly breaks: boolean;
  /** Pods of this template never become ready. */
  readonly brokenRevision: number | undefined;
  /** With minReadySeconds: a ready pod becomes available in a step of its own. */
  readonly minReady: boolean;
  /** Each pod has a claim; undefined: no claims. */
  readonly retention: Retention | undefined;
  /** Events of pods (and of claims) that the controller's cache may lag behind. */
  readonly lag: number;
  /** The cache may also lag behind the user's wish. */
  readonly wishLag: boolean;
  /** No sync begins before the cache has seen the controller's own deletions, too. */
  readonly awaitsDeletions: boolean;
}

/** Ordinals that can have a pod: 0 … n - 1. */
export function ordinalCount(configuration: Configuration): number {
  const ends = configuration.wishes.map(({ start, replicas }) => start + replicas);
  return Math.max(...ends) + surgeOf(configuration);
}

const surgeOf = ({ strategy }: Configuration) => Number(strategy.rollingUpdate?.maxSurge ?? 0);

/** OS-320: a member that there may be while others are updated. */
export function isExtra(configuration: Configuration, wish: Wish, ordinal: number): boolean {
  const end = wish.start + wish.replicas;
  return ordinal >= end && ordinal < end + surgeOf(configuration);
}

/** OS-302: broken pods that the update reaches are replaced out of turn. */
export function repairs({ kind, strategy }: Configuration, slot: number): boolean {
  const isReached = slot >= (strategy.rollingUpdate?.partition ?? 0);
  return kind === 'OrdinalSet' && strategy.type === 'RollingUpdate' && isReached;
}

/** OS-332: the feature gate concerns StatefulSets only. */
export const hasBudget = ({ kind, options }: Configuration) =>
  options.maxUnavailable || kind === 'OrdinalSet';

/** SS-422: without a block, the stored status decides what a new pod is built from. */
export function countsCurrent({ strategy }: Configuration): boolean {
  return strategy.type === 'RollingUpdate' && strategy.rollingUpdate === undefined;
}

export function inRange({ start, replicas }: Wish, ordinal: number): boolean {
  return ordinal >= start && ordinal < start + replicas;
}
