// Suspends and resumes owners. What was suspended is recorded on the owners, not in this process.
import { ignoring, isNotFound } from '../api/meta/status-error.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { apiOf } from './find-owners.ts';
import { FIELD_MANAGER, isSuspendedFor, resumeCommands, resumePatch } from './plan/suspension.ts';
import { suspendCommands, suspendPatch, type Owner, type Purpose } from './plan/suspension.ts';
import { isSuspended, otherPurposesOf } from './plan/suspension.ts';

export interface Suspension {
  readonly purpose: Purpose;
  readonly owners: readonly Owner[];
  readonly report: (message: string) => void;
}

/** Returns the owners as they are afterwards. Throws OrdinalError `ORD_OWNER`. */
export async function suspendOwners(
  client: Client,
  { purpose, owners, report }: Suspension,
): Promise<Owner[]> {
  const suspended: Owner[] = [];
  for (const owner of owners) {
    const live = await patch(client, owner, suspendPatch(owner, purpose)).catch(
      (cause: unknown) => {
        const message = `${owner.title} could not be suspended: ${errorMessage(cause)}`;
        const action = `ask somebody who has the permission to run${suspendCommands([owner])}and run this command again`;
        throw new OrdinalError('ORD_OWNER', message, { action, cause });
      },
    );
    if (!isSuspended(owner)) report(`suspended ${owner.title}`);
    suspended.push({ ...owner, live });
  }
  return suspended;
}

/** Resumes those that Ordinal has suspended, also in a run that was killed. */
export async function resumeOwners(client: Client, { purpose, owners, report }: Suspension) {
  const left = owners.filter((owner) => isSuspendedFor(owner, purpose));
  for (const owner of left.toReversed()) {
    await patch(client, owner, resumePatch(owner, purpose))
      .catch(ignoring(isNotFound))
      .catch((cause: unknown) => {
        const message = `${owner.title} could not be resumed: ${errorMessage(cause)}`;
        throw new OrdinalError('ORD_OWNER', message, {
          action: `run${resumeCommands(left)}or run this command again`,
          cause,
        });
      });
    const others = otherPurposesOf(owner, purpose).join(', ');
    report(others ? `${owner.title} stays suspended for ${others}` : `resumed ${owner.title}`);
    left.pop();
  }
}

function patch(client: Client, owner: Owner, body: object) {
  const { namespace, name } = owner;
  const options = { fieldManager: FIELD_MANAGER };
  return apiOf(client, owner).patch({ namespace, name }, { type: 'merge', body }, options);
}
