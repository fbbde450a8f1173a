// A restore in place recreates pods, and a StatefulSet gives each new pod its newest template. If
// the rollout of that template is stuck, the members that still work would break too.
import type { Pod } from '../../../../core/api/generated/types.ts';
import {
  isControlledBy,
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { controllerRevisions, statefulSets } from '../../../../core/api/resources.ts';
import { systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { poll } from '../../../../core/client/poll.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import {
  containerStatusesOf,
  isUp,
  readyLongEnoughAtMs,
} from '../../../../core/workload/plan/working-pods.ts';
import { listPods } from '../../objects/list-pods.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import { notesOtherRevisions, setVersionsToRestore } from '../../objects/rollouts.ts';
import { revisionOfPod } from '../../objects/member-revisions.ts';
import { ordinalInName } from '../../objects/set-objects.ts';
import { titleOf } from '../../objects/stored-objects.ts';
import type { RestoredMember } from './restored-members.ts';

/** The controller needs a moment to notice a rollback that the user has just made. */
const OBSERVED_MS_MAX = 5000;

/** Throws OrdinalError `ORD_RESTORE_IN_PLACE`. */
export async function refuseStuckRollouts(
  client: Client,
  members: readonly RestoredMember[],
  backup: ReadBackup,
) {
  const names = new Set(members.map(({ member }) => member.name));
  for (const known of new Set(members.map(({ set }) => set))) {
    if (known?.kind !== 'StatefulSet' || !known.status?.updateRevision) continue;
    const { last: set } = await poll(
      () => client.resource(statefulSets).get(namespacedName(known)),
      ({ metadata, status }) => status?.observedGeneration === metadata.generation,
      { timeoutMs: OBSERVED_MS_MAX },
    );
    const all = await listPods(client, namespaceOf(set));
    if (awaitsEarlierData(set, all, backup)) continue;
    const pods = endangeredPods(set, all).filter((pod) => names.has(nameOf(pod)));
    if (pods.length > 0) throw await stuckRolloutError(client, set, pods);
  }
}

/**
 * Whether the set is back at the template that all members had in the backup, and crashes with it.
 * A newer version has then probably converted the data, and the restore is the remedy.
 */
function awaitsEarlierData(set: AnySet, all: readonly Pod[], { objects, info }: ReadBackup) {
  const stored = objects.find(
    (one): one is AnySet => one.kind === set.kind && keyOf(one) === keyOf(set),
  );
  if (!stored || !jsonEqual(stored.spec?.template, set.spec?.template)) return false;
  if (setVersionsToRestore(stored, objects).earlier || notesOtherRevisions(info, stored))
    return false;
  return all
    .filter((pod) => isControlledBy(pod, set) && revisionOfPod(pod) === set.status?.updateRevision)
    .flatMap(containerStatusesOf)
    .some(({ restartCount, state }) => restartCount > 0 || !!state?.terminated?.exitCode);
}

/** The ready pods that would return with a template that is not known to work. */
function endangeredPods(set: AnySet, all: readonly Pod[]): Pod[] {
  const { updateStrategy, ordinals } = set.spec ?? {};
  const pods = all.filter((pod) => isControlledBy(pod, set));
  const updated = pods.filter((pod) => revisionOfPod(pod) === set.status?.updateRevision);
  // A rolling update has no updated pod if the cluster refuses to create one.
  const isStuck = updated.length > 0 ? !updated.every(works) : updateStrategy?.type !== 'OnDelete';
  const isRollback = set.status?.currentRevision === set.status?.updateRevision;
  const first = (ordinals?.start ?? 0) + (updateStrategy?.rollingUpdate?.partition ?? 0);
  const getsUpdate = (pod: Pod) => Number(ordinalInName(nameOf(pod), nameOf(set))) >= first;
  if (!isStuck || isRollback) return [];
  return pods.filter((pod) => works(pod) && !updated.includes(pod) && getsUpdate(pod));
}

/** A container without a probe is ready for a moment between its crashes. */
const works = (pod: Pod) =>
  containerStatusesOf(pod).some(({ restartCount }) => restartCount > 0)
    ? readyLongEnoughAtMs(pod) <= systemClock.now()
    : isUp(pod);

async function stuckRolloutError(client: Client, set: AnySet, pods: readonly Pod[]) {
  const namespace = namespaceOf(set);
  const working = await client
    .resource(controllerRevisions)
    .get({ namespace, name: revisionOfPod(pods[0]!) ?? '' })
    .catch(ignoring(isNotFoundOrForbidden));
  const revision = working ? [`--to-revision=${working.revision}`] : [];
  const undo = ['rollout', 'undo', `statefulset/${nameOf(set)}`, ...revision, '-n', namespace];
  const message = `the rollout of ${titleOf(set)} has not finished, and its new template does not work so far; the restore would also give that template to the healthy ${abbreviatedList(pods.map(nameOf))}, so nothing was changed`;
  const action = `roll back first, with ${quotedCommand('kubectl', ...undo)} or in the tool that manages the set, and restore again; if the rollout is only slow, wait for it`;
  return new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
}
