// Makes sure that the present template has a revision, and cleans up old ones.
import type { ControllerRevision, DaemonSet, Pod } from '../../../core/api/generated/types.ts';
import type { Selector } from '../../../core/api/meta/labels.ts';
import { nameOf, namespacedName, namespaceOf } from '../../../core/api/meta/object.ts';
import { isAlreadyExists, isNotFound } from '../../../core/api/meta/status-error.ts';
import { daemonSets } from '../../../core/api/other-resources.ts';
import { controllerRevisions } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { TransientError } from '../../../core/client/controller-context.ts';
import type { Dependents } from '../../../core/workload/dependents.ts';
import type { OwnWrites } from '../../../core/workload/own-writes.ts';
import { claimDependents } from '../../../core/workload/ownership.ts';
import { dataText } from '../../../core/workload/plan/revision-data.ts';
import { findRevisions, outdatedRevisions, type DaemonRevisions } from './plan/daemon-revisions.ts';

export interface RevisionContext {
  readonly client: Client;
  readonly writes: OwnWrites;
  readonly revisions: Dependents<ControllerRevision>;
}

export async function syncRevision(
  set: DaemonSet,
  selector: Selector,
  { client, writes, revisions }: RevisionContext,
): Promise<DaemonRevisions> {
  const owned = await claimDependents(revisions.candidates(set), {
    client,
    owner: set,
    ownerResource: daemonSets,
    resource: controllerRevisions,
    selector,
    onAdopted: (revision) => writes.record(set, revision),
  });
  const found = findRevisions(set, owned);
  const { current, raiseTo } = found;
  const api = client.resource(controllerRevisions);
  if (current.metadata.resourceVersion === undefined) {
    return { ...found, current: await create(set, current, { client, writes }) };
  }
  if (raiseTo !== undefined)
    writes.record(set, await api.update({ ...current, revision: raiseTo }));
  return found;
}

/**
 * Creates the revision. If its name is taken, reuses the existing revision when the data is equal.
 * Otherwise raises the collision count, so that the retry uses another hash.
 */
async function create(
  set: DaemonSet,
  revision: ControllerRevision,
  { client, writes }: Pick<RevisionContext, 'client' | 'writes'>,
): Promise<ControllerRevision> {
  const api = client.resource(controllerRevisions);
  try {
    const created = await api.create(revision);
    writes.record(set, created);
    return created;
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    const existing = await api.get({ namespace: namespaceOf(set), name: nameOf(revision) });
    if (dataText(existing.data) === dataText(revision.data)) return existing;
    const collisionCount = (set.status?.collisionCount ?? 0) + 1;
    const status = { ...NO_STATUS, ...set.status, collisionCount };
    writes.record(set, await client.resource(daemonSets).updateStatus({ ...set, status }));
    throw new TransientError(`the name ${nameOf(revision)} is already in use, trying another one`);
  }
}

const NO_STATUS = {
  currentNumberScheduled: 0,
  desiredNumberScheduled: 0,
  numberMisscheduled: 0,
  numberReady: 0,
};

export async function truncateHistory(
  set: DaemonSet,
  { found, pods }: { found: DaemonRevisions; pods: readonly Pod[] },
  { client }: RevisionContext,
): Promise<void> {
  for (const revision of outdatedRevisions(set, found, pods)) {
    const name = namespacedName(revision);
    await client
      .resource(controllerRevisions)
      .delete(name)
      .catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
      });
  }
}
