// Suspends and resumes owners. What was suspended is recorded on the owners, not in this process.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { retryOnConflict } from '../../core/client/retry-on-conflict.ts';
import { apiOf } from './find-owners.ts';
import {
  FIELD_MANAGER,
  isSuspended,
  isSuspendedFor,
  otherPurposesOf,
  resumeCommands,
  resumePatch,
  scaleDownHarm,
  suspendCommands,
  suspendPatch,
  type Owner,
  type SuspensionPurpose,
} from './plan/suspension.ts';

/**
 * How often a conflicting patch is retried. An owner's controller writes its status often, but not
 * constantly.
 */
const CONFLICTS_MAX = 10;

export interface Suspension {
  readonly purpose: SuspensionPurpose;
  readonly owners: readonly Owner[];
  readonly report: (message: string) => void;
}

/** Throws OrdinalError `ORD_OWNER` for a set that cannot be scaled to zero without a loss. */
export function refuseHarmfulSuspension(owner: Owner): void {
  const found = isSuspended(owner) ? undefined : scaleDownHarm(owner);
  if (!found) return;
  const message = `${owner.title} has to be scaled to zero for the restore, which would ${found.harm}`;
  const action = `run${found.remedy}and run this command again; undo that change when the set runs again`;
  throw new OrdinalError('ORD_OWNER', message, { action });
}

/** Returns the owners as they are afterwards. Throws OrdinalError `ORD_OWNER`. */
export async function suspendOwners(
  client: Client,
  { purpose, owners, report }: Suspension,
): Promise<Owner[]> {
  const unconfirmed = owners.filter((owner) => owner.isUnconfirmed && !isSuspended(owner));
  if (unconfirmed[0]) {
    const message = `the application's marks name ${unconfirmed[0].title}, but that object does not name namespace ${purpose.namespace}`;
    const action = `if it does own the application, run${suspendCommands(unconfirmed)}and run this command again`;
    throw new OrdinalError('ORD_OWNER', message, { action });
  }
  // After a conflict, the set is checked again as it is then.
  const patchOf = (now: Owner) => {
    refuseHarmfulSuspension(now);
    return suspendPatch(now, purpose);
  };
  const suspended: Owner[] = [];
  for (const owner of owners) {
    const live = await patch(client, owner, patchOf).catch((cause: unknown) => {
      if (cause instanceof OrdinalError && cause.code === 'ORD_OWNER') throw cause;
      const message = `${owner.title} could not be suspended: ${errorMessage(cause)}`;
      const action = `ask somebody who has the permission to run${suspendCommands([owner])}and run this command again`;
      throw new OrdinalError('ORD_OWNER', message, { action, cause });
    });
    if (!isSuspended(owner)) report(`suspended ${owner.title}`);
    suspended.push({ ...owner, live });
  }
  return suspended;
}

/** Resumes the owners that Ordinal has suspended, also in a run that was killed. */
export async function resumeOwners(client: Client, { purpose, owners, report }: Suspension) {
  const left = owners.filter((owner) => isSuspendedFor(owner, purpose));
  for (const owner of left.toReversed()) {
    const live = await patch(client, owner, (now) => resumePatch(now, purpose))
      .catch(ignoring(isNotFound))
      .catch((cause: unknown) => {
        const message = `${owner.title} could not be resumed: ${errorMessage(cause)}`;
        throw new OrdinalError('ORD_OWNER', message, {
          action: `run${resumeCommands(left)}or run this command again`,
          cause,
        });
      });
    const others = otherPurposesOf({ ...owner, live }, purpose).join(', ');
    report(others ? `${owner.title} stays suspended for ${others}` : `resumed ${owner.title}`);
    left.pop();
  }
}

/**
 * Patches an owner, and recomputes the patch after a conflict, because another command may add or
 * remove its own annotation at the same time.
 */
async function patch(
  client: Client,
  owner: Owner,
  patchOf: (owner: Owner) => { metadata?: object },
): Promise<KubernetesObject> {
  const api = apiOf(client, owner);
  const place = { namespace: owner.namespace, name: owner.name };
  return await retryOnConflict(CONFLICTS_MAX + 1, async (isRetry) => {
    const live = isRetry ? await api.get(place) : owner.live;
    const change = patchOf({ ...owner, live });
    const resourceVersion = live?.metadata.resourceVersion;
    const body = { ...change, metadata: { ...change.metadata, resourceVersion } };
    return await api.patch(place, { type: 'merge', body }, { fieldManager: FIELD_MANAGER });
  });
}
