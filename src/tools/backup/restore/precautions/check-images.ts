// A restore in place keeps the present images. If an upgrade has damaged the data, the newer
// version would damage the restored data again.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import { titleOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { memberClaimParts, podNameOf } from '../../../../core/api/ordinal/members.ts';
import {
  asDoubt,
  asLoss,
  asNote,
  asWarning,
  type Concern,
} from '../../../../core/base/pure/concern.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { claimWorkloads } from '../../objects/claim-workloads.ts';
import { isRenderedBy } from '../../objects/helm-release.ts';
import { isUndone, setVersionsToRestore } from '../../objects/rollouts.ts';
import { CLAIM_SUBJECT } from '../../objects/set-name.ts';
import { workloadKeyOf } from '../claims/unmounted-claims.ts';
import { readOutdatedMembers, type OutdatedMember } from '../in-place/finish-rollbacks.ts';
import { imagesOf, rollbackAdvice, type UpgradedWorkload } from '../in-place/rollback-advice.ts';
import { isForCopy } from '../plan/decide-restore.ts';
import { newerMajorsOf } from './newer-majors.ts';
import type { CheckedRestore, ReplacedWorkload } from './precaution.ts';

export async function otherImages(restore: CheckedRestore): Promise<Concern[]> {
  const { cluster, backup, decision, live, replaced } = restore;
  if (live.length === 0) return [];
  const upgraded = upgradedWorkloads(restore, live);
  // A copy often runs another version on purpose, and an undo returns to data that the user knows.
  if (isForCopy(decision) || backup.info.previous) {
    const message = `the images stay as they are: ${differencesOf(upgraded)}`;
    return upgraded.length > 0 ? [asNote('other-images', message)] : [];
  }
  const notes: Concern[] = [];
  const newer: string[] = [];
  for (const workload of replaced) {
    const found = await versionsOf(workload, restore);
    notes.push(...found.notes);
    newer.push(...found.newer);
    if (!upgraded.some(({ present }) => present === workload.object))
      upgraded.push(...found.others);
  }
  if (upgraded.length === 0) return notes;
  const advice = `roll back first, and then restore: ${await rollbackAdvice(cluster.client, upgraded, backup)}`;
  const reason = `a higher major version can damage the restored data: ${abbreviatedList([...new Set(newer)], '; ')}`;
  const warning = `${differencesOf(upgraded)}. The restore keeps the present images, so if an upgrade has damaged the data, it can damage the restored data again`;
  return [
    ...notes,
    newer.length > 0
      ? asLoss('newer-major', reason, { remedy: advice })
      : asDoubt('other-images', 'the application has other images than in the backup'),
    asWarning('other-images', warning, { remedy: `In that case, ${advice}` }),
  ];
}

/** What would open the restored data of one workload. Its template need not show all of that. */
async function versionsOf(workload: ReplacedWorkload, restore: CheckedRestore) {
  const { object } = workload;
  const { kept, rolledBack } = await outdatedMembersOf(workload, restore);
  const message = `the rollback of ${titleOf(object)} has not reached ${abbreviatedList(rolledBack)}, so the restore finishes it`;
  const note = asNote('unfinished-rollback', message, { object: titleOf(object) });
  const all = storedWorkloads(restore);
  const stored = all.find((other) => workloadKeyOf(other) === workloadKeyOf(object));
  const versions = [...(isSet(object) && isUndone(object) ? [] : [object]), ...kept];
  // A newer chart may have renamed the workload.
  const newer = versions.flatMap((one) => newerMajorsOf(one, workload, stored ? [stored] : all));
  const others: UpgradedWorkload[] = !stored && newer.length > 0 ? [{ present: object }] : [];
  const known = stored && imagesOf(stored);
  const present =
    known && kept.find((one) => imagesOf(one).some((image) => !known.includes(image)));
  if (present) others.push({ present, stored, isHeldBack: true });
  return { notes: rolledBack.length > 0 ? [note] : [], newer, others };
}

/** `kept` has the set with each other template that a restored member returns with. */
async function outdatedMembersOf(
  { object: set, volumes }: ReplacedWorkload,
  { cluster, backup }: CheckedRestore,
) {
  if (!isSet(set)) return { kept: [], rolledBack: [] };
  const isRestored = ({ ordinal }: OutdatedMember) =>
    [...volumes.keys()].some((claim) =>
      [undefined, `${ordinal}`].includes(memberClaimParts(claim, set)?.ordinal),
    );
  const members = (await readOutdatedMembers(cluster.client, set, backup)).filter(isRestored);
  return {
    kept: members.flatMap(({ version, isRolledBack }) => (isRolledBack ? [] : version)),
    rolledBack: members.flatMap((one) => (one.isRolledBack ? podNameOf(set, one.ordinal) : [])),
  };
}

function upgradedWorkloads(
  restore: CheckedRestore,
  live: readonly KubernetesObject[],
): UpgradedWorkload[] {
  const { subject } = restore.decision.to;
  const workloads = storedWorkloads(restore);
  const known = new Set(workloads.flatMap(imagesOf));
  return live.flatMap((present): UpgradedWorkload[] => {
    const images = imagesOf(present);
    const stored = workloads.find((other) => workloadKeyOf(other) === workloadKeyOf(present));
    if (stored) return images.join() === imagesOf(stored).join() ? [] : [{ present, stored }];
    // A newer chart may have added or renamed the workload that migrates the data.
    const isAdded = subject?.kind === 'Helm release' && isRenderedBy(present, subject.name);
    return isAdded && images.some((image) => !known.has(image)) ? [{ present }] : [];
  });
}

/** Also those without a PVC, because a database is usually migrated by its client. */
function storedWorkloads({ backup, decision, selected }: CheckedRestore): KubernetesObject[] {
  const { subject } = decision.to;
  const near = backup.objects.filter((object) => namespaceOf(object) === subject?.namespace);
  const objects =
    subject?.kind === CLAIM_SUBJECT
      ? claimWorkloads([subject.name], { live: [], stored: near, pods: [] }).map(
          ({ object }) => object,
        )
      : selected.flatMap(({ wanted }) => wanted.map(({ object }) => object));
  return objects
    .filter((object) => podTemplateOf(object))
    .map((object) => (isSet(object) ? setVersionsToRestore(object, near).wanted : object));
}

const differencesOf = (upgraded: readonly UpgradedWorkload[]) =>
  abbreviatedList(upgraded.map(differenceOf), '; ');

function differenceOf({ present, stored }: UpgradedWorkload): string {
  const now = imagesOf(present);
  if (!stored) return `${titleOf(present)} has ${now.join(', ')}, and is not in the backup`;
  const before = imagesOf(stored);
  const changed = (images: readonly string[], others: readonly string[]) => {
    const own = images.filter((image) => !others.includes(image));
    return (own.length > 0 ? own : images).join(', ');
  };
  return `${titleOf(present)} has ${changed(now, before)}, but had ${changed(before, now)} in the backup`;
}
