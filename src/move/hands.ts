// What a move does inside pods: the narrow waist between its decisions and real processes.
import type { PersistentVolumeClaim, Pod, PodSpec } from '../api/generated/types.ts';
import type { SetHook } from '../api/ordinal/any-set.ts';
import type { PassResult } from './agent/frames.ts';
import type { Site } from './site.ts';

export interface CopyEnd {
  readonly site: Site;
  readonly placement: Partial<PodSpec>;
}

/** The volumes of one member. They have the same names at both ends. */
export interface CopyOrder {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly from: CopyEnd;
  readonly to: CopyEnd;
}

export interface Copy {
  /** Sends what differs; resolves when that is on the disks. After a failure it is of no use. */
  pass(isLast: boolean): Promise<PassResult>;
  /** Nothing is written after the call. Resolves when its pods are gone; never throws. */
  close(): Promise<void>;
}

export interface Hands {
  /** Ends the copies of all earlier commands. False: one may still write. */
  fence(site: Site): Promise<boolean>;
  /** Nothing is written before the first pass. */
  open(order: CopyOrder): Promise<Copy>;
  /** Throws with what it says if it fails. */
  runHook(site: Site, pod: Pod, hook: SetHook): Promise<void>;
}
