// Makes sure that the update revision exists in the API (SS-517 … SS-526), and records a
// failed rollout on it (OS-331).
import type { ControllerRevision } from '../../../core/api/generated/types.ts';
import { nameOf, namespacedName, namespaceOf } from '../../../core/api/meta/object.ts';
import { isAlreadyExists } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { controllerRevisions } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import type { Client } from '../../../core/client/client.ts';
import { dataText, revisionHash } from '../../../core/workload/plan/revision-data.ts';
import { type decideUpdateRevision, revisionName } from '../plan/revisions.ts';

export interface UpdateRevision {
  readonly revision: ControllerRevision;
  readonly collisionCount: number;
  /** The sorted revisions, including any that this sync created or renumbered. */
  readonly sorted: readonly ControllerRevision[];
}

/** `decide` is `decideUpdateRevision` or its cached form. */
export async function ensureUpdateRevision(
  set: AnySet,
  sorted: readonly ControllerRevision[],
  { client, decide }: { client: Client; decide: typeof decideUpdateRevision },
): Promise<UpdateRevision> {
  const collisionCount = set.status?.collisionCount ?? 0;
  const decision = decide(set, sorted, collisionCount);
  switch (decision.type) {
    case 'use':
      return { revision: decision.revision, collisionCount, sorted };
    case 'raise': {
      const revision = await raise(client, decision.revision, decision.to);
      const others = sorted.filter((other) => nameOf(other) !== nameOf(revision));
      return { revision, collisionCount, sorted: [...others, revision] };
    }
    case 'create': {
      const created = await create(client, set, { candidate: decision.candidate, collisionCount });
      return { ...created, sorted: [...sorted, created.revision] };
    }
  }
}

/** Never throws: the record only serves a warning, and the next sync tries again. */
export async function recordFailure(
  revision: ControllerRevision,
  body: object | undefined,
  { client, logger }: { client: Client; logger: Logger },
): Promise<void> {
  if (!body) return;
  const name = namespacedName(revision);
  try {
    await client.resource(controllerRevisions).patch(name, { type: 'merge', body });
  } catch (error) {
    const details = { ...name, error: errorMessage(error) };
    logger.warn('cannot record the result of the rollout on its ControllerRevision', details);
  }
}

/** SS-521: an older revision that is wanted again gets the highest number. */
function raise(
  client: Client,
  revision: ControllerRevision,
  to: number,
): Promise<ControllerRevision> {
  const name = namespacedName(revision);
  const body = { revision: to };
  return client.resource(controllerRevisions).patch(name, { type: 'merge', body });
}

/**
 * SS-525, SS-526: creates the revision. If a revision of that name exists with equal data, it is
 * reused. If its data differs, the collision count is raised to get another name.
 */
async function create(
  client: Client,
  set: AnySet,
  { candidate, collisionCount }: { candidate: ControllerRevision; collisionCount: number },
): Promise<{ revision: ControllerRevision; collisionCount: number }> {
  const text = dataText(candidate.data);
  const api = client.resource(controllerRevisions);
  for (let count = collisionCount; ; count++) {
    const name = revisionName(set, revisionHash(text, count));
    const metadata = { ...candidate.metadata, name };
    try {
      return { revision: await api.create({ ...candidate, metadata }), collisionCount: count };
    } catch (error) {
      if (!isAlreadyExists(error)) throw error;
      const existing = await api.get({ namespace: namespaceOf(set), name });
      if (dataText(existing.data) === text) return { revision: existing, collisionCount: count };
    }
  }
}
