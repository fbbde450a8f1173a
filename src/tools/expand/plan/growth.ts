// Judges how far the expansion of each volume has come.
import {
  isFileSystemResizePending,
  isSmallerSize,
  statusCapacityOf,
} from '../../../core/api/core/volume/claim-size.ts';
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { controllerOf, nameOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import { isBound, isInfeasible, resizeErrorOf } from './expansion.ts';

/**
 * How long an online expansion may take. A kubelet that can expand a mounted file system does so at
 * the next sync of the pod.
 */
export const ONLINE_MS_MAX = 120_000;

export type GrowthState =
  /** It has at least the size. */
  | 'grown'
  /** The storage provider has not finished. */
  | 'resizing'
  /** The disk has grown, and the node has yet to expand the mounted file system. */
  | 'file-system-pending'
  /** The disk has grown, and the file system will when a pod mounts it. */
  | 'grows-at-mount'
  | 'failed'
  /** Kubernetes expands only bound PVCs. */
  | 'unbound';

export interface Growth {
  readonly claim: PersistentVolumeClaim;
  readonly state: GrowthState;
  /** The pods that have the volume on a node, also while their containers crash. */
  readonly users: readonly Pod[];
}

export function growthsOf(
  claims: readonly PersistentVolumeClaim[],
  { pods, size }: { readonly pods: readonly Pod[]; readonly size: string },
): Growth[] {
  const byClaim = new Map<string, Pod[]>();
  for (const pod of pods.filter((one) => one.spec?.nodeName && !isTerminal(one)))
    for (const name of claimNames(pod)) append(byClaim, name, pod);
  return claims.map((claim) => {
    const users = byClaim.get(nameOf(claim)) ?? [];
    return { claim, users, state: stateOf(claim, size, users.length > 0) };
  });
}

function stateOf(claim: PersistentVolumeClaim, size: string, isMounted: boolean): GrowthState {
  if (!isBound(claim)) return 'unbound';
  if (!isSmallerSize(statusCapacityOf(claim) ?? '0', size)) return 'grown';
  if (isInfeasible(claim)) return 'failed';
  // The condition may be that of an earlier and smaller expansion.
  const isOfThisSize = !isSmallerSize(claim.status?.allocatedResources?.['storage'], size);
  if (!isFileSystemResizePending(claim) || !isOfThisSize) return 'resizing';
  return isMounted ? 'file-system-pending' : 'grows-at-mount';
}

/** OS-410: an OrdinalSet restarts a member whose file system cannot grow while it is mounted. */
export const isRestartedBySet = ({ claim, users }: Growth) =>
  users.every(
    (pod) => controllerOf(pod)?.kind === 'OrdinalSet' && nameOf(claim).endsWith(`-${nameOf(pod)}`),
  );

/** Whether to keep waiting for a volume that has been in its state for `sinceMs`. */
export function isAwaited(growth: Growth, sinceMs: number): boolean {
  if (growth.state === 'resizing') return true;
  if (growth.state !== 'file-system-pending') return false;
  return sinceMs < ONLINE_MS_MAX || isRestartedBySet(growth);
}

/** What has happened to the volume, as a sentence without its period. */
export function growthText({ claim, state }: Growth): string {
  const error = resizeErrorOf(claim)?.message;
  const texts: Record<GrowthState, string> = {
    grown: `has ${statusCapacityOf(claim)}`,
    resizing: `is being expanded${error ? `, and the last attempt has failed: ${error}` : ''}`,
    'file-system-pending': `waits for its node to expand the file system${error ? `: ${error}` : ''}`,
    'grows-at-mount': 'is not mounted, and its file system will grow when a pod mounts it',
    failed: `cannot be expanded: ${error ?? 'the storage provider has refused the size'}`,
    unbound: 'is not bound, so it keeps its size; run this command again when it is',
  };
  return `PVC ${nameOf(claim)} ${texts[state]}`;
}
