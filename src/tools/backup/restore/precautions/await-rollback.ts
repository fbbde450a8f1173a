// During a rollout, the stopped members of an OrdinalSet return with the template that they had
// (OS-302). If a rollback is unfinished, the newer version would therefore open the restored data.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isControlledBy, keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { isSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { controllerRevisions } from '../../../../core/api/resources.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { poll } from '../../../../core/client/poll.ts';
import { timeoutOf } from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { containerStatusesOf } from '../../../../core/workload/plan/working-pods.ts';
import { listWorkloads } from '../../objects/claim-workloads.ts';
import { listPods } from '../../objects/list-pods.ts';
import { revisionOfPod } from '../../objects/member-revisions.ts';
import { notesOtherRevisions, setVersionsToRestore } from '../../objects/rollouts.ts';
import { setWithRevisionTemplate } from '../../objects/set-objects.ts';
import { titleOf } from '../../objects/stored-objects.ts';
import { imagesOf } from '../in-place/rollback-advice.ts';
import { isForCopy } from '../plan/decide-restore.ts';
import { storedWorkloads } from './check-images.ts';
import { warning, type CheckedRestore, type Concern } from './precaution.ts';

/** The wait ends if no further member is rolled back in this time. */
const MEMBER_MS_MAX = 120_000;

export async function unfinishedRollbacks(restore: CheckedRestore): Promise<Concern[]> {
  const { cluster, backup, decision } = restore;
  const { subject } = decision.to;
  const isOfAll = !['missing', 'member'].includes(decision.extent.of);
  if (!isOfAll || !subject || isForCopy(decision) || backup.info.previous) return [];
  const stored = storedWorkloads(restore).filter(({ kind }) => kind === 'OrdinalSet');
  if (stored.length === 0) return [];
  const concerns: Concern[] = [];
  for (const set of (await listWorkloads(cluster.client, subject.namespace)).filter(isSet)) {
    const own = stored.find((other) => other.kind === set.kind && keyOf(other) === keyOf(set));
    if (!own || imagesOf(own).join() !== imagesOf(set).join()) continue;
    if (set.spec?.updateStrategy?.type !== 'RollingUpdate' || hadOtherRevisions(set, restore))
      continue;
    const left = await awaitRollback(set, restore);
    if (!left) concerns.push(...uncheckedRollout(set));
    else if (left.length > 0) concerns.push(concernOf(set, left));
  }
  return concerns;
}

/** The data of such a backup may need the members' present templates. */
function hadOtherRevisions(set: AnySet, { backup: { objects, info } }: CheckedRestore): boolean {
  const stored = objects.filter(isSet).find((other) => keyOf(other) === keyOf(set));
  return (
    !stored || !!setVersionsToRestore(stored, objects).earlier || notesOtherRevisions(info, stored)
  );
}

const crashes = (pod: Pod) =>
  containerStatusesOf(pod).some(
    ({ ready, restartCount, state }) =>
      !ready && (restartCount > 0 || !!state?.terminated?.exitCode),
  );

/**
 * Returns the members that still have other images when the rollback makes no more progress.
 * Undefined if the user may not list the revisions.
 */
async function awaitRollback(set: AnySet, restore: CheckedRestore): Promise<string[] | undefined> {
  const {
    cluster: { client },
    work,
    isDryRun,
  } = restore;
  const namespace = namespaceOf(set);
  const listing = listAll(client.resource(controllerRevisions), { namespace });
  const revisions = (await listing.catch(ignoring(isForbidden)))?.items;
  if (!revisions) return undefined;
  const others = revisions
    .filter((revision) => isControlledBy(revision, set))
    .filter(
      (revision) =>
        imagesOf(setWithRevisionTemplate(set, revision)).join() !== imagesOf(set).join(),
    )
    .map(nameOf);
  if (others.length === 0) return [];
  const hasOtherImages = (pod: Pod) => others.includes(revisionOfPod(pod) ?? '');
  const look = async () => {
    const pods = (await listPods(client, namespace)).filter((pod) => isControlledBy(pod, set));
    const isStuck = pods.some((pod) => !hasOtherImages(pod) && crashes(pod));
    return { left: pods.filter(hasOtherImages).map(nameOf), isStuck };
  };
  let seen = await look();
  if (isDryRun || set.spec?.paused || seen.isStuck || seen.left.length === 0) return seen.left;
  work.warn(`waiting until the rollback of ${titleOf(set)} has reached all members`);
  const waiting = { signal: work.signal, timeoutMs: Math.min(timeoutOf(work), MEMBER_MS_MAX) };
  for (let before = Infinity; !seen.isStuck && seen.left.length > 0 && seen.left.length < before;) {
    const count = (before = seen.left.length);
    seen = (await poll(look, ({ left, isStuck }) => isStuck || left.length < count, waiting)).last;
  }
  return seen.left;
}

function uncheckedRollout(set: AnySet): Concern[] {
  if (set.status?.currentRevision === set.status?.updateRevision) return [];
  return [
    warning(
      `${titleOf(set)} is in a rollout, and you may not list its ControllerRevisions, so it was not checked whether members return with other images than in the backup`,
    ),
  ];
}

function concernOf(set: AnySet, left: readonly string[]): Concern {
  const patch = { spec: { updateStrategy: { type: 'OnDelete', rollingUpdate: null } } };
  const target = [`ordinalset/${nameOf(set)}`, '-n', namespaceOf(set)];
  const command = quotedCommand(
    'kubectl',
    'patch',
    ...target,
    '--type=merge',
    '-p',
    JSON.stringify(patch),
  );
  return {
    ...warning(
      `the rollback of ${titleOf(set)} has not reached ${abbreviatedList(left)}, so the newer version would open the restored data there, and can damage it again. To start all members with the images of the backup, run ${command} before the restore, and set your updateStrategy again after it`,
    ),
    doubt: 'some members have other images than in the backup',
  };
}
