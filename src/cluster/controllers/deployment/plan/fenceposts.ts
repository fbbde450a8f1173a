// Resolves a Deployment's maxSurge and maxUnavailable.
import type { Deployment } from '../../../../core/api/generated/types.ts';
import { resolveIntOrPercent } from '../../../../core/api/meta/share.ts';

export function replicasOf({ spec }: Deployment): number {
  return spec?.replicas ?? 1;
}

export function isRolling({ spec }: Deployment): boolean {
  return spec?.strategy?.type !== 'Recreate';
}

/** How many pods a rolling update may run in addition to the desired replicas. */
export function maxSurge(deployment: Deployment): number {
  const { rollingUpdate } = deployment.spec?.strategy ?? {};
  return isRolling(deployment)
    ? resolveIntOrPercent(rollingUpdate?.maxSurge, replicasOf(deployment), 'up')
    : 0;
}

/**
 * How many replicas may be unavailable during a rolling update. Without a surge this is at least
 * one, because the update could not progress otherwise.
 */
export function maxUnavailable(deployment: Deployment): number {
  const replicas = replicasOf(deployment);
  if (!isRolling(deployment) || replicas === 0) return 0;
  const { rollingUpdate } = deployment.spec?.strategy ?? {};
  const given = resolveIntOrPercent(rollingUpdate?.maxUnavailable, replicas, 'down');
  const needed = given === 0 && maxSurge(deployment) === 0 ? 1 : given;
  return Math.min(needed, replicas);
}
