// A restore in place keeps the present images. If an upgrade has damaged the data, the newer
// version would damage the restored data again.
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { podTemplateOf } from '../../../../core/workload/plan/pod-specs.ts';
import { claimWorkloads, listWorkloads } from '../../objects/claim-workloads.ts';
import { isRenderedBy } from '../../objects/helm-release.ts';
import { setVersionsToRestore } from '../../objects/rollouts.ts';
import { CLAIM_SUBJECT } from '../../objects/set-name.ts';
import { titleOf } from '../../objects/stored-objects.ts';
import { workloadKeyOf } from '../claims/unmounted-claims.ts';
import { imagesOf, rollbackAdvice, type UpgradedWorkload } from '../in-place/rollback-advice.ts';
import { isForCopy } from '../plan/decide-restore.ts';
import { warning, type CheckedRestore, type Concern } from './precaution.ts';

export async function otherImages(restore: CheckedRestore): Promise<Concern[]> {
  const { cluster, backup, decision } = restore;
  const { subject } = decision.to;
  if (decision.extent.of === 'missing' || !subject) return [];
  // A Job has run with its image, and cannot get another one.
  const live = (await listWorkloads(cluster.client, subject.namespace)).filter(
    ({ kind }) => kind !== 'Job',
  );
  const upgraded = upgradedWorkloads(restore, live);
  if (upgraded.length === 0) return [];
  const differences = abbreviatedList(upgraded.map(differenceOf), '; ');
  // A copy often runs another version on purpose, and an undo returns to data that the user knows.
  if (isForCopy(decision) || backup.info.previous)
    return [{ message: `the images stay as they are: ${differences}` }];
  const advice = await rollbackAdvice(cluster.client, upgraded, backup);
  return [
    {
      ...warning(
        `${differences}. The restore keeps the present images, so if an upgrade has damaged the data, it can damage the restored data again. In that case, roll back first, and then restore: ${advice}`,
      ),
      doubt: 'the application has other images than in the backup',
    },
  ];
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
export function storedWorkloads({
  backup,
  decision,
  selected,
}: CheckedRestore): KubernetesObject[] {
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
