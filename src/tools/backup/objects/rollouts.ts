// Rollouts in progress. A backup stores the ControllerRevision that a set is leaving, so that
// members which have not been updated get their old template back with their old data.
import type { ControllerRevision, Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  controllerReference,
  isControlledBy,
  namespacedName,
} from '../../../core/api/meta/object.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound, StatusError } from '../../../core/api/meta/status-error.ts';
import { reportedStall } from '../../../core/api/ordinal/accepted-spec.ts';
import { ordinalSets, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { RESTORED_INVALID } from '../../../core/api/ordinal/mistakes-policy.ts';
import { controllerRevisions, statefulSets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { pollUntilDefined } from '../../../core/client/until-seen.ts';
import type { OmittedItem } from '../format/backup-format.ts';
import { isUnexpectedObjectError, titleOf } from './stored-objects.ts';
import { withInvalidSetAnnotation } from './invalid-sets.ts';
import { listPods } from './list-pods.ts';
import type { ReadObjects } from './read-objects.ts';
import { isRevision, ordinalInName, setAtRevision } from './set-objects.ts';

/** On the stored revision of a set whose update was undone: all members run this revision. */
const UNDONE = 'ordinal.dev/update-undone';
/**
 * How long to wait for the controller to record a new set's revision, which it normally does at
 * once. If no controller runs yet, the restore tries again later.
 */
const FIRST_STATUS_MS_MAX = 10_000;

/** The revisions to store, and the members that a restore will give another template. */
export async function readRollouts(client: Client, sets: readonly AnySet[]): Promise<ReadObjects> {
  const objects: KubernetesObject[] = [];
  const leftOut: OmittedItem[] = [];
  const notes: OmittedItem[] = [];
  for (const set of sets) {
    const stall = set.status?.accepted && reportedStall(set);
    if (stall) notes.push({ what: titleOf(set), reason: `${STALLED_NOTE}: ${stall.message}` });
  }
  for (const set of sets.filter(isRollingOut)) {
    const what = `rollout of ${titleOf(set)}`;
    try {
      // No revision is stored for a set that an operator manages. On restore, the operator would
      // overwrite the old template before the set's controller has seen it.
      const revision = controllerOf(set) ? undefined : await currentRevision(client, set);
      if (revision) objects.push(revision);
      const pods = await listPods(client, namespaceOf(set));
      const changing = pods.filter((pod) => changesTemplate(set, pod, revision)).map(nameOf);
      const reason = `${changing.join(', ')} will be restored with another revision of the pod template than the one running now`;
      if (changing.length > 0) notes.push({ what, reason });
      if (revision && isUndone(set)) notes.push({ what, reason: UNDONE_NOTE });
    } catch (error) {
      if (!(error instanceof StatusError) && !isUnexpectedObjectError(error)) throw error;
      leftOut.push({ what, reason: error.message });
    }
  }
  return { objects, leftOut, notes };
}

const STALLED_NOTE =
  'its last edit is stalled, so it is stored with the spec that its members have';

const UNDONE_NOTE =
  'the update was undone, so the set will be restored with the template that its members run';

const isObserved = ({ metadata, status }: AnySet) =>
  status?.observedGeneration === metadata.generation;

const isUndone = (set: AnySet) =>
  !!set.status?.failedRevision &&
  isObserved(set) &&
  set.status.currentRevision === set.status.updateRevision;

function isRollingOut(set: AnySet): boolean {
  const { currentRevision: current, updateRevision, replicas, updatedReplicas } = set.status ?? {};
  if (!current) return false;
  const hasOtherMembers = (updatedReplicas ?? 0) < (replicas ?? 0);
  return current !== updateRevision || hasOtherMembers || !isObserved(set) || isUndone(set);
}

async function currentRevision(client: Client, set: AnySet) {
  const { currentRevision: name = '', updateRevision } = set.status ?? {};
  if (name === updateRevision && isObserved(set) && !isUndone(set)) return undefined;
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
function changesTemplate(set: AnySet, pod: Pod, stored: ControllerRevision | undefined): boolean {
  const ordinal = ordinalInName(nameOf(pod), nameOf(set));
  if (ordinal === undefined || !isControlledBy(pod, set)) return false;
  const { updateStrategy, paused, ordinals } = set.spec ?? {};
  const firstUpdated = (ordinals?.start ?? 0) + (updateStrategy?.rollingUpdate?.partition ?? 0);
  const isRolling = (updateStrategy?.type || 'RollingUpdate') === 'RollingUpdate';
  const isHeld = isRolling && (paused === true || Number(ordinal) < firstUpdated);
  const running = pod.metadata.labels?.['controller-revision-hash'];
  if (stored && (isHeld || isUndone(set))) return running !== nameOf(stored);
  return isUndone(set) || (isObserved(set) && running !== set.status?.updateRevision);
}

/** The set as it is to be restored, and as it was before its rollout if one is in progress. */
export function setVersionsToRestore(
  set: AnySet,
  objects: readonly KubernetesObject[],
): { readonly wanted: AnySet; readonly earlier?: AnySet } {
  const revision = objects.filter(isRevision).find((one) => isControlledBy(one, set));
  if (!revision) return { wanted: set };
  const earlier = setAtRevision(set, revision);
  return revision.metadata.annotations?.[UNDONE] ? { wanted: earlier } : { wanted: set, earlier };
}

/**
 * Only the controller may write `status.currentRevision`. So the set is created with its old
 * template and no members, and is then updated as it was in the original cluster.
 */
export function withoutMembers(earlier: AnySet): AnySet {
  if (!earlier.spec) return earlier;
  const { clusters: _clusters, minAvailable: _quorum, ...spec } = earlier.spec;
  const retention = { ...spec.persistentVolumeClaimRetentionPolicy, whenScaled: 'Retain' };
  return {
    ...earlier,
    spec: { ...spec, replicas: 0, persistentVolumeClaimRetentionPolicy: retention },
  };
}

/**
 * Applies the real spec to a set that was created from `withoutMembers`. Throws OrdinalError
 * `ORD_TIMEOUT`.
 */
export async function resumeRollout(client: Client, set: AnySet, signal?: AbortSignal) {
  const api = client.resource(set.kind === 'OrdinalSet' ? ordinalSets : statefulSets);
  const name = namespacedName(set);
  await pollUntilDefined(async () => (await api.get(name)).status?.currentRevision || undefined, {
    what: `the controller has recorded the old revision of ${titleOf(set)}`,
    timeoutMs: FIRST_STATUS_MS_MAX,
    ...(signal && { signal }),
  });
  const marked = withInvalidSetAnnotation(set) && {
    op: 'add',
    path: `/metadata/annotations/${RESTORED_INVALID.replace('/', '~1')}`,
    value: 'true',
  };
  await api.patch(name, {
    type: 'json',
    body: [{ op: 'replace', path: '/spec', value: set.spec }, ...(marked ? [marked] : [])],
  });
}
