// Rollouts in progress. A backup stores the ControllerRevision that a set is leaving, so that
// members which have not been updated get their old template back with their old data.
import type { ControllerRevision, Pod } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  titleOf,
  controllerOf,
  controllerReference,
  isControlledBy,
  isObserved,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound, StatusError } from '../../../core/api/meta/status-error.ts';
import { reportedStall } from '../../../core/api/ordinal/accepted-spec.ts';
import { type AnySet, isSet } from '../../../core/api/ordinal/any-set.ts';
import { revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import { isBelowPartition, revisionForNewPod } from '../../../core/api/ordinal/update-reach.ts';
import { controllerRevisions } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listPods } from '../../../core/client/list-pods.ts';
import { withSetDefaults } from '../../../statefulset/controller/plan/observed-set.ts';
import type { BackupInfo, LeftOutItem } from '../format/backup-format.ts';
import { isAbout, UNDONE_NOTE } from '../format/left-out-subject.ts';
import { partOf, missingObjects } from '../format/partial.ts';
import {
  canKeepRevisions,
  memberRevisionsIn,
  revisionsByOrdinal,
  withMemberRevisions,
  type MemberRevisions,
} from './member-revisions.ts';
import type { ReadObjects } from './read-objects.ts';
import { isRevision, ordinalInName, setWithRevisionTemplate } from './set-objects.ts';
import { isUnexpectedObjectError } from './stored-objects.ts';

/** On the stored revision of a set whose update was undone: all members run this revision. */
const UNDONE = 'ordinal.dev/update-undone';

/** The revisions to store, and the members that a restore will give another template. */
export async function readRollouts(client: Client, sets: readonly AnySet[]): Promise<ReadObjects> {
  const objects: KubernetesObject[] = [];
  const leftOut: LeftOutItem[] = [];
  const notes: LeftOutItem[] = [];
  for (const set of sets) {
    const stall = set.status?.accepted && reportedStall(set);
    if (stall) notes.push({ what: titleOf(set), reason: `${STALLED_NOTE}: ${stall.message}` });
  }
  for (const set of sets.map(asBeforeStop).filter(isRollingOut)) {
    try {
      // No revision is stored for a set that an operator manages. On restore, the operator would
      // overwrite the old template before the set's controller has seen it.
      const pods = await listPods(client, namespaceOf(set));
      const stored = controllerOf(set) ? [] : await revisionsToStore(client, set, pods);
      objects.push(...stored);
      const changing = pods.filter((pod) => changesTemplate(set, pod, stored)).map(nameOf);
      const reason = `${changing.join(', ')} will be restored with another revision of the pod template than the one running now`;
      if (changing.length > 0) notes.push(partOf('rollout', set, reason));
      if (stored.length > 0 && isUndone(set))
        notes.push(partOf('undone-rollout', set, UNDONE_NOTE));
    } catch (error) {
      if (!(error instanceof StatusError) && !isUnexpectedObjectError(error)) throw error;
      leftOut.push(missingObjects.rollout(set, error.message));
    }
  }
  return { objects, leftOut, notes };
}

/**
 * A stopped set is stored with its accepted template, whichever revision its status names for a
 * waiting edit. Its record of the members' revisions counts as a rollout only if they differ.
 */
function asBeforeStop(set: AnySet): AnySet {
  const { status } = set;
  if (!status?.stop || !status.accepted) return set;
  const updateRevision = status.failedRevision ? status.updateRevision : status.accepted.revision;
  const isMixed = [...revisionsByOrdinal(set, []).values()].some(
    (revision) => revision !== updateRevision,
  );
  return {
    ...set,
    status: {
      ...status,
      observedGeneration: set.metadata.generation,
      updateRevision,
      updatedReplicas: status.replicas,
      rollout: isMixed || status.currentRevision !== updateRevision ? status.rollout : undefined,
    },
  };
}

const STALLED_NOTE =
  'its last edit is stalled, so it is stored with the spec that its members have';

/** The set has given its template up, and its members have returned to the earlier one. */
export const isUndone = (set: AnySet) =>
  !!set.status?.failedRevision &&
  isObserved(set) &&
  set.status.currentRevision === set.status.updateRevision;

function isRollingOut(set: AnySet): boolean {
  const { currentRevision: current, updateRevision, replicas, updatedReplicas } = set.status ?? {};
  if (!current) return false;
  const hasOtherMembers = (updatedReplicas ?? 0) < (replicas ?? 0) || !!set.status?.rollout;
  return current !== updateRevision || hasOtherMembers || !isObserved(set) || isUndone(set);
}

/** The set's current revision comes first, because earlier versions restore only the first one. */
async function revisionsToStore(client: Client, set: AnySet, pods: readonly Pod[]) {
  const { currentRevision: current = '', updateRevision } = set.status ?? {};
  const isOfTemplate = (name: string) =>
    name === updateRevision && isObserved(set) && !isUndone(set);
  const revisions = revisionsByOrdinal(set, pods);
  const others = [...revisions.values()].filter((name) => !isOfTemplate(name));
  if (canKeepRevisions(set) && !isUndone(set) && (others.length > 0 || !isOfTemplate(current))) {
    const names = [...new Set([current, ...others])];
    const all = await Promise.all(names.map((name) => readRevision(client, set, name)));
    if (all.every((revision) => revision !== undefined)) return withMemberRevisions(all, revisions);
  }
  const only = isOfTemplate(current) ? undefined : await readRevision(client, set, current);
  return only ? [only] : [];
}

/**
 * Drops the members' revisions of each set whose rollout has advanced while its volumes were read.
 * A member may then have data that its recorded revision cannot read.
 */
export async function withoutOutdatedMemberRevisions(
  client: Client,
  objects: readonly KubernetesObject[],
): Promise<KubernetesObject[]> {
  const revisions = objects.filter(isRevision);
  const outdated = new Set<KubernetesObject>();
  for (const set of objects.filter(isSet)) {
    const stored = revisions.filter((revision) => isControlledBy(revision, set));
    if (!memberRevisionsIn(stored)) continue;
    const now = revisionsByOrdinal(set, await listPods(client, namespaceOf(set)));
    if (!jsonEqual(withMemberRevisions(stored, now), stored))
      for (const revision of stored) outdated.add(revision);
  }
  return objects.map((object) =>
    outdated.has(object)
      ? { ...object, metadata: { ...object.metadata, annotations: {} } }
      : object,
  );
}

async function readRevision(client: Client, set: AnySet, name: string) {
  const place = { namespace: namespaceOf(set), name };
  const api = client.resource(controllerRevisions);
  const revision = await api.get(place).catch(ignoring(isNotFound));
  if (!revision) return undefined;
  const { uid, labels } = revision.metadata;
  const annotations = isUndone(set) ? { annotations: { [UNDONE]: 'true' } } : {};
  const ownerReferences = [controllerReference(set)];
  return { ...revision, metadata: { ...place, uid, labels, ownerReferences, ...annotations } };
}

/**
 * True if a restore would give this member another pod template than it runs now. A restored set
 * creates each pod as if that pod had been deleted.
 */
function changesTemplate(set: AnySet, pod: Pod, revisions: readonly ControllerRevision[]): boolean {
  const ordinal = ordinalInName(nameOf(pod), nameOf(set));
  if (ordinal === undefined || !isControlledBy(pod, set)) return false;
  if (memberRevisionsIn(revisions) && !isBelowPartition(set, Number(ordinal))) return false;
  const [stored] = revisions;
  const choice = stored && {
    current: stored,
    update: { ...stored, metadata: { name: set.status?.updateRevision } },
  };
  const isHeld = choice && revisionForNewPod(asPlanned(set), Number(ordinal), choice) === stored;
  const running = revisionOf(pod);
  if (stored && (isHeld || isUndone(set))) return running !== nameOf(stored);
  return isUndone(set) || (isObserved(set) && running !== set.status?.updateRevision);
}

const asPlanned = (set: AnySet) => (set.kind === 'OrdinalSet' ? withSetDefaults(set) : set);

export interface SetVersions {
  readonly wanted: KubernetesObject;
  /** The set with each older template of its rollout. The first is from before the rollout. */
  readonly earlier?: readonly AnySet[];
  readonly memberRevisions?: MemberRevisions | undefined;
}

export function setVersionsToRestore(
  set: AnySet,
  objects: readonly KubernetesObject[],
): SetVersions {
  const revisions = objects.filter(isRevision).filter((revision) => isControlledBy(revision, set));
  const earlier = revisions.map((revision) => setWithRevisionTemplate(set, revision));
  if (!earlier[0]) return { wanted: set };
  if (revisions[0]?.metadata.annotations?.[UNDONE]) return { wanted: earlier[0] };
  return { wanted: set, earlier, memberRevisions: memberRevisionsIn(revisions) };
}

/** True if the description says that members of the set may return with another revision. */
export const notesOtherRevisions = (
  { notes = [], leftOut = [] }: BackupInfo,
  set: KubernetesObject,
) => [...notes, ...leftOut].some((item) => isAbout(item, 'rollout', set));
