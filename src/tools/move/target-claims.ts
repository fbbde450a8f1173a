// Tries the PVCs that a move would create against the target cluster, before anything is changed.
import type { PersistentVolumeClaim, ResourceQuota } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isInvalid,
  isNotFound,
  isNotFoundOrForbidden,
} from '../../core/api/meta/status-error.ts';
import { resourceQuotas } from '../../core/api/other-resources.ts';
import { persistentVolumeClaims, storageClasses } from '../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { listAll } from '../../core/client/list-all.ts';
import { isProvisioned } from '../../core/volume-guard/plan/reason.ts';
import { withoutClusterFields } from '../backup/objects/stored-objects.ts';
import { defaultAmong } from '../backup/restore/plan/cluster-storage.ts';
import { copyRequestOf, type CopyRoute } from './copy-order.ts';
import { claimFor, effectiveSizeOf } from './plan/new-objects.ts';
import { newQuotaDemand, quotaRefusalOf } from './plan/quota.ts';
import type { MoveCluster } from './site.ts';

interface ClaimTrial extends CopyRoute {
  readonly ordinals: readonly number[];
  /** The PVCs that the target cluster has. */
  readonly present: readonly PersistentVolumeClaim[];
  readonly storageClass: string | undefined;
}

/**
 * Returns the PVCs as the target has or would create them, with their StorageClass, and adds the
 * new ones to `demand`. Throws OrdinalError `ORD_MOVE_REFUSED` with the server's reason.
 */
export async function tryTargetClaims(
  trial: ClaimTrial,
  demand = newQuotaDemand(),
): Promise<PersistentVolumeClaim[]> {
  const { from, to, present } = trial;
  const { client } = to.site;
  const listed = await listAll(client.resource(storageClasses), {}).catch(
    ignoring(isNotFoundOrForbidden),
  );
  const classes = { known: listed?.items.map(nameOf), chosen: trial.storageClass };
  const defaultClass = defaultAmong(listed?.items ?? [])?.metadata.name;
  const kept: PersistentVolumeClaim[] = [];
  const created: PersistentVolumeClaim[] = [];
  for (const ordinal of trial.ordinals) {
    for (const claim of copyRequestOf(trial, ordinal).claims) {
      const there = present.find((other) => nameOf(other) === nameOf(claim));
      if (there) {
        kept.push(there);
        continue;
      }
      const room = effectiveSizeOf(claim);
      const wasProvisioned = isProvisioned(claim);
      const shape = { set: to.set, ordinal, room, original: from.set, classes, wasProvisioned };
      const wanted = claimFor(withoutClusterFields(claim) as PersistentVolumeClaim, shape);
      const storageClassName = wanted.spec?.storageClassName ?? defaultClass;
      const assumed = { ...wanted, spec: { ...wanted.spec, storageClassName } };
      created.push((await dryRun(to.site, wanted)) ?? assumed);
    }
  }
  // A dry run is not charged to the quota, so the server has judged each PVC by itself.
  const quotas = created.length > 0 ? await readQuotas(to.site, namespaceOf(from.set)) : [];
  demand.claims.push(...created);
  const refusal = quotaRefusalOf(quotas, demand.claims);
  if (refusal) throw refused(to.site, refusal);
  return [...kept, ...created];
}

/** Undefined for a namespace that does not exist yet, and so has no policies. */
async function dryRun(site: MoveCluster, claim: PersistentVolumeClaim) {
  try {
    return await site.client.resource(persistentVolumeClaims).create(claim, { dryRun: true });
  } catch (error) {
    if (isNotFound(error) || isAlreadyExists(error)) return undefined;
    if (!isForbidden(error) && !isInvalid(error)) throw error;
    throw refused(site, errorMessage(error), error);
  }
}

export async function readQuotas({ client }: MoveCluster, namespace: string) {
  const listing = listAll<ResourceQuota>(client.resource(resourceQuotas), { namespace });
  return (await listing.catch(ignoring(isNotFoundOrForbidden)))?.items ?? [];
}

function refused(site: MoveCluster, reason: string, cause?: unknown): OrdinalError {
  const message = `${site.name} would refuse the PVCs of the members: ${reason}`;
  const action = 'raise that limit there, or choose another class with --storage-class';
  return new OrdinalError('ORD_MOVE_REFUSED', message, { action, cause });
}
