// During a rollout, the stopped members of an OrdinalSet return with the template that they had
// (OS-302). After an unfinished rollback, the newer version would therefore open the restored data.
import { containersOf, podSpecsOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import {
  isControlledBy,
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { isSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalsOf, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { REVISION_LABEL } from '../../../../core/api/ordinal/pod-identity.ts';
import { isBelowPartition } from '../../../../core/api/ordinal/update-reach.ts';
import { controllerRevisions } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { parseImage } from '../../../catalog/plan/image.ts';
import { liveSet } from '../../../members/live-set.ts';
import { revisionsByOrdinal } from '../../objects/member-revisions.ts';
import { isUndone, notesOtherRevisions, setVersionsToRestore } from '../../objects/rollouts.ts';
import { setWithRevisionTemplate } from '../../objects/set-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { patchPod } from '../blockers/blocker.ts';
import { isForCopy, type RestoreDecision } from '../plan/decide-restore.ts';
import type { RestoredMember } from './restored-members.ts';
import { imagesOf } from './rollback-advice.ts';

/** A member that would not return with the set's template if its pod were only deleted. */
export interface OutdatedMember {
  readonly ordinal: number;
  readonly pod: Pod | undefined;
  /** The set with the template of this member. */
  readonly version: AnySet;
  /** It has other images than the backup, and the restore gives it the set's template. */
  readonly isRolledBack: boolean;
}

export async function readOutdatedMembers(
  client: Client,
  set: AnySet,
  backup: ReadBackup,
): Promise<OutdatedMember[]> {
  const { updateStrategy: strategy, ordinals } = set.spec ?? {};
  if ((strategy?.type ?? 'RollingUpdate') !== 'RollingUpdate') return [];
  const namespace = namespaceOf(set);
  const pods = (await listPods(client, namespace)).filter((pod) => isControlledBy(pod, set));
  const names = revisionsByOrdinal(set, pods);
  const outdated = ordinalsOf(set).filter(
    (ordinal) =>
      (set.kind === 'OrdinalSet' || isBelowPartition(set, ordinal)) &&
      !ordinals?.offline?.includes(ordinal) &&
      names.has(ordinal) &&
      names.get(ordinal) !== set.status?.updateRevision,
  );
  if (outdated.length === 0) return [];
  const listing = listAll(client.resource(controllerRevisions), { namespace });
  const revisions = (await listing.catch(ignoring(isForbidden)))?.items ?? [];
  const isBack = hasImagesOfBackup(set, backup);
  return outdated.flatMap((ordinal) => {
    const pod = pods.find((candidate) => nameOf(candidate) === podNameOf(set, ordinal));
    const revision = revisions.find((candidate) => nameOf(candidate) === names.get(ordinal));
    const version = revision ? setWithRevisionTemplate(set, revision) : pod && asRunning(set, pod);
    if (!version) return [];
    const hasOthers = imagesOf(version).some((image) => !imagesOf(set).includes(image));
    const isRolledBack = isBack && hasOthers && !!pod && !isBelowPartition(set, ordinal);
    return { ordinal, pod, version, isRolledBack };
  });
}

/** False if the backup was taken during an upgrade, because its data may need either version. */
function hasImagesOfBackup(set: AnySet, { objects, info }: ReadBackup): boolean {
  const stored = objects.filter(isSet).find((other) => keyOf(other) === keyOf(set));
  if (!stored || info.previous || isUndone(set)) return false;
  const { wanted, earlier } = setVersionsToRestore(stored, objects);
  if (!earlier && notesOtherRevisions(info, stored)) return false;
  return [wanted, ...(earlier ?? [])].every((one) => jsonEqual(imagesOf(one), imagesOf(set)));
}

/**
 * For a user who may not list revisions. A webhook may have added containers to the pod, or changed
 * its registries, so only the names and tags of the images in the set's own containers count.
 */
function asRunning(set: AnySet, pod: Pod): AnySet {
  const own = podSpecsOf(set).flatMap(containersOf);
  const versionOf = (image?: string) => `${parseImage(image).name}:${parseImage(image).tag}`;
  const containers = containersOf(pod.spec!).flatMap((running) => {
    const namesakes = own.filter(({ name }) => name === running.name);
    if (namesakes.length === 0) return [];
    return namesakes.find(({ image }) => versionOf(image) === versionOf(running.image)) ?? running;
  });
  const template = { spec: { ...pod.spec, containers, initContainers: [] } };
  return { ...set, spec: { ...set.spec!, overrides: [], template } };
}

interface Replaced {
  readonly backup: ReadBackup;
  readonly decision: RestoreDecision;
  readonly members: readonly RestoredMember[];
}

/** Is called while the members are held, whose pods stand for them until they start again. */
export async function finishRollbacks(
  client: Client,
  { backup, decision, members }: Replaced,
  work: OperationContext,
): Promise<void> {
  // A copy often runs another version on purpose.
  if (isForCopy(decision)) return;
  const held = members.map(({ member }) => member.name);
  for (const planned of new Set(members.flatMap(({ set }) => set ?? []))) {
    const set = planned.kind === 'OrdinalSet' ? await liveSet(client, planned) : undefined;
    const revision = set?.status?.updateRevision;
    if (!set || !revision) continue;
    const ordinals: number[] = [];
    for (const { ordinal, pod, isRolledBack } of await readOutdatedMembers(client, set, backup)) {
      if (!isRolledBack || !pod || !isTerminating(pod) || !held.includes(nameOf(pod))) continue;
      await patchPod(client, pod, { labels: { [REVISION_LABEL]: revision } });
      ordinals.push(ordinal);
    }
    if (ordinals.length === 0) continue;
    // Once the pods are gone, the controller knows their revisions only from its record.
    const isRecorded = async () => {
      const recorded = revisionsByOrdinal((await liveSet(client, set)) ?? set, []);
      return ordinals.every((one) => (recorded.get(one) ?? revision) === revision) || undefined;
    };
    const what = `the controller has recorded the rollback of ${set.kind} ${keyOf(set)}`;
    await pollUntilDefined(isRecorded, { timeoutMs: timeoutOf(work), what });
  }
}
