// Repairs ControllerRevisions that the API server refuses to patch (SS-537), because earlier
// Ordinal releases sent their data without Go's JSON escapes. The data is immutable, so such a
// revision is deleted and recreated with the same name. A temporary copy exists meanwhile, so that
// an interruption loses nothing.
import type { ControllerRevision } from '../../../core/api/generated/types.ts';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isInvalid,
  isNotFound,
  isNotFoundOrConflict,
} from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { controllerRevisions } from '../../../core/api/resources.ts';
import type { Client, ResourceClient } from '../../../core/client/client.ts';
import { dataText } from '../../../core/workload/plan/revision-data.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { isRevisionOfSet } from '../plan/revisions.ts';

/**
 * The name suffix of the temporary copy. It cannot collide with a real revision, because revision
 * hashes contain no vowels.
 */
const COPY_SUFFIX = '-rewrite';

type Revisions = ResourceClient<ControllerRevision>;

const isCopy = (revision: ControllerRevision) => nameOf(revision).endsWith(COPY_SUFFIX);

/** False when JavaScript and Go encode the data with the same bytes. */
const mayBeRefused = ({ data }: ControllerRevision) => jsonText(data ?? null) !== dataText(data);

/** Cached objects that need no repair. They are checked again when they change. */
const checked = new WeakSet<ControllerRevision>();

/**
 * Returns the set's revisions, after repairing any that cannot be patched. `cached` has the
 * revisions from the cache. Most calls send no request.
 */
export async function patchableRevisions(
  set: AnySet,
  cached: readonly ControllerRevision[],
  client: Client,
): Promise<readonly ControllerRevision[]> {
  const api = client.resource(controllerRevisions);
  for (const revision of cached) {
    if (checked.has(revision)) continue;
    const needsRepair = isCopy(revision) || (await isRefused(api, revision)) !== false;
    if (!needsRepair) {
      checked.add(revision);
      continue;
    }
    const { revisions, skipped } = await rewriteRevisions(set, client);
    for (const one of cached) if (skipped.includes(uidOf(one))) checked.add(one);
    return revisions;
  }
  return cached;
}

/**
 * Reads the set's revisions from the API server and repairs them. `skipped` has the UIDs of those
 * that cannot be repaired safely; they are left as they are.
 */
export async function rewriteRevisions(set: AnySet, client: Client) {
  const api = client.resource(controllerRevisions);
  const selector = parsedSelector(set.spec?.selector);
  const list = async () => {
    const { items } = await api.list({ namespace: namespaceOf(set) });
    return items.filter((revision) => selector && isRevisionOfSet(set, selector, revision));
  };
  const found = await list();
  const skipped: string[] = [];
  for (const revision of found.filter((candidate) => !isCopy(candidate))) {
    if (!(await isRefused(api, revision))) continue;
    if (!(await replaceByCopy(api, set, revision))) skipped.push(uidOf(revision));
  }
  for (const copy of (await list()).filter(isCopy)) await restoreFrom(api, set, copy);
  return { revisions: (await list()).filter((revision) => !isCopy(revision)), skipped };
}

/**
 * True if the API server refuses to patch the revision, according to a dry run of a strategic merge
 * patch like the garbage collector's. Undefined if the revision is gone.
 */
async function isRefused(api: Revisions, revision: ControllerRevision) {
  if (!mayBeRefused(revision)) return false;
  const patch = { type: 'strategic', body: {} } as const;
  try {
    const stored = await api.patch(namespacedName(revision), patch, { dryRun: true });
    return uidOf(stored) === uidOf(revision) ? false : undefined;
  } catch (error) {
    if (isInvalid(error)) return true;
    if (isNotFound(error)) return undefined;
    // Without the permission to patch, assume that the revision is fine. If the controller ever has
    // to write to it, that write reports the error.
    if (isForbidden(error)) return false;
    throw error;
  }
}

/**
 * Creates the temporary copy and deletes the revision. Returns false and keeps the revision if a
 * finalizer would block its name, or if a quota rejects the copy.
 */
async function replaceByCopy(api: Revisions, set: AnySet, revision: ControllerRevision) {
  if (revision.metadata.finalizers?.length) return false;
  try {
    await api.create(renamed(set, revision, `${nameOf(revision)}${COPY_SUFFIX}`));
  } catch (error) {
    if (isForbidden(error)) return false;
    if (!isAlreadyExists(error)) throw error;
  }
  await remove(api, revision);
  return true;
}

async function restoreFrom(api: Revisions, set: AnySet, copy: ControllerRevision): Promise<void> {
  const name = nameOf(copy).slice(0, -COPY_SUFFIX.length);
  await api.create(renamed(set, copy, name)).catch(ignoring(isAlreadyExists));
  await remove(api, copy);
}

async function remove(api: Revisions, revision: ControllerRevision): Promise<void> {
  const preconditions = { uid: uidOf(revision) };
  await api
    .delete(namespacedName(revision), { preconditions })
    .catch(ignoring(isNotFoundOrConflict));
}

function renamed(set: AnySet, source: ControllerRevision, name: string): ControllerRevision {
  const { labels, annotations, ownerReferences = [] } = source.metadata;
  // Drop the owner reference if the set is being deleted with `--cascade=orphan`. The set
  // disappears as soon as it has no dependents, and the garbage collector would then delete a
  // revision that still refers to it.
  const isOrphaned = isTerminating(set) && set.metadata.finalizers?.includes('orphan') === true;
  const owners = ownerReferences.filter((owner) => !isOrphaned || owner !== controllerOf(source));
  return {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: { namespace: namespaceOf(set), name, labels, annotations, ownerReferences: owners },
    data: source.data,
    revision: source.revision,
  };
}
