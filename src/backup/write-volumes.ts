// Writes the volumes that a helper pod has mounted into a backup.
import type { PersistentVolumeClaim } from '../api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../api/meta/object.ts';
import { mountPathOf, type Shell } from '../volume-copy/helper-job.ts';
import { checkTools, readArchive } from '../volume-copy/volume-archive.ts';
import type { Work } from '../volume-copy/work.ts';
import { sha256, stateFile } from './backup-format.ts';
import { dataKindOf } from './claim-users.ts';
import { partWriter, type PartWriterOptions } from './part-writer.ts';
import { reuseVolume, stateOf } from './unchanged-volume.ts';

export interface MountedClaims {
  /** In the order of their mounts. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** By the cluster's clock, not later than their snapshots. Absent: they are the live volumes. */
  readonly snapshotMs?: number;
  readonly output: PartWriterOptions;
}

export async function writeVolumes(
  shell: Shell,
  { claims, snapshotMs, output }: MountedClaims,
  work: Work,
): Promise<void> {
  const { compression } = await checkTools(shell, claims.map(dataKindOf));
  for (const [index, claim] of claims.entries()) {
    const volume = { namespace: namespaceOf(claim), claim: nameOf(claim) };
    const path = mountPathOf(index);
    const state = snapshotMs && (await stateOf(claim, { shell, path, snapshotMs }));
    if (state) {
      output.sums.set(stateFile(volume), sha256(state));
      await output.draft.write(stateFile(volume), Buffer.from(state));
      if (await reuseVolume(volume, state, output)) continue;
    }
    const packing = { kind: dataKindOf(claim), compression } as const;
    const writer = partWriter({ ...volume, ...packing }, output);
    await readArchive(shell, { ...packing, path, claim: keyOf(claim), onData: writer.push }, work);
    await writer.end();
  }
}
