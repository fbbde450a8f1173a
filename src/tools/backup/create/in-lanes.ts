// Copies several namespaces at once, because a small one mostly waits for its snapshots and pods.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { mapInLanes } from '../../../core/base/all-or-first-error.ts';
import type { OperationContext, Progress } from '../../../core/volume-copy/operation-context.ts';
import { NAMESPACES_AT_ONCE } from '../format/volume-data.ts';
import { replicatesFrom, type ReplicaClaims } from './plan/primaries-last.ts';

type Claims = readonly PersistentVolumeClaim[];

interface Namespaces {
  /** The PVCs of each namespace. Replicas must come before their primaries. */
  readonly namespaces: readonly Claims[];
  readonly replicas: ReplicaClaims;
  readonly copy: (claims: Claims, work: OperationContext) => Promise<void>;
}

/** If one copy throws, the others are interrupted, and its error is thrown when they have ended. */
export async function copyInLanes(
  { namespaces, replicas, copy }: Namespaces,
  work: OperationContext,
): Promise<void> {
  const failure = new AbortController();
  const running = new Map<Claims, Promise<void>>();
  /** There is one line of progress, and a transfer keeps it to its end. */
  let shown: Claims | undefined;
  const show = (claims: Claims, progress: Progress | undefined) => {
    if (claims !== (shown ?? claims)) return;
    shown = progress && claims;
    work.onProgress?.(progress);
  };
  const copyAfterReplicas = async (claims: Claims) => {
    const ofReplicas = [...running].filter(([other]) => replicatesFrom(other, claims, replicas));
    for (const [, copying] of ofReplicas) await copying;
    const signal = AbortSignal.any([work.signal, failure.signal]);
    await copy(claims, { ...work, signal, onProgress: (progress) => show(claims, progress) });
  };
  await mapInLanes(namespaces, NAMESPACES_AT_ONCE, async (claims) => {
    if (failure.signal.aborted) return;
    const copying = copyAfterReplicas(claims).catch((error: unknown) => failure.abort(error));
    running.set(claims, copying);
    await copying;
    running.delete(claims);
  });
  failure.signal.throwIfAborted();
}
