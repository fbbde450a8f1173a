// The precautions about PVCs that keep their names, and about their earlier volumes.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { titleOf, nameOf } from '../../../../core/api/meta/object.ts';
import { asDoubt, asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import type { Client } from '../../../../core/client/client.ts';
import { withoutLostVolumes } from '../../../../core/client/lost-volumes.ts';
import { listVolumes } from '../../../../core/volume-guard/guard.ts';
import { droppedDataSources } from './data-sources.ts';
import type { CheckedRestore } from './precaution.ts';
import { releasedVolumes, reserveVolumeAdvice, swapVolumeAdvice } from './released-volumes.ts';
import { restoredClaims } from './replaced-workloads.ts';

export async function lostDataSources({ decision, selected, exists }: CheckedRestore) {
  if (decision.purpose === 'create-copy') return [];
  const concerns: Concern[] = [];
  for (const { object, text } of selected.flatMap(({ wanted }) => droppedDataSources(wanted)))
    if (!(await exists(object)))
      concerns.push(asWarning('lost-data-source', text, { object: titleOf(object) }));
  return concerns;
}

export async function newerReleasedVolumes({
  cluster,
  decision,
  selected,
  exists,
}: CheckedRestore) {
  const { purpose, extent } = decision;
  if (purpose === 'create-copy') return [];
  const concerns: Concern[] = [];
  for (const { backup, wanted } of selected) {
    const claims = restoredClaims(wanted, decision);
    for (const volume of await usableReleasedVolumes(cluster.client, claims, backup.name)) {
      const swapping = swapVolumeAdvice(volume, backup.objects);
      const isMissing = extent.of === 'missing' && !(await exists(volume.claim));
      const message = isMissing ? reserveVolumeAdvice(volume) : swapping;
      const object = titleOf(volume.claim);
      concerns.push(
        asWarning('released-volume', message, { object, afterwards: swapping }),
        asDoubt('released-volume', 'a Released volume may have newer data', { object }),
      );
    }
  }
  return concerns;
}

async function usableReleasedVolumes(
  client: Client,
  claims: readonly PersistentVolumeClaim[],
  backup: string,
) {
  if (claims.length === 0) return [];
  const volumes = (await listVolumes(client)) ?? [];
  const released = releasedVolumes(claims, { volumes, backup });
  const named = volumes.filter((volume) =>
    released.some((other) => other.volume === nameOf(volume)),
  );
  const usable = (await withoutLostVolumes(client, named)).map(nameOf);
  return released.filter(({ volume }) => usable.includes(volume));
}
