// Writes the volumes that a helper pod has mounted into a backup in the plain format.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { LOCAL_PROVISIONER } from '../../../../core/api/storage/volume-disk.ts';
import { repeatIfBroken } from '../../../../core/volume-copy/broken-script.ts';
import { mountPathOf, type Shell } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { checkTools, readArchive } from '../../../../core/volume-copy/volume-archive.ts';
import { indexFile, volumeFilesOf } from '../../format/backup-format.ts';
import { excludedPaths } from '../../format/exclusions.ts';
import {
  type MountedClaims,
  type VolumeWriter,
  archiveFormatOf,
} from '../../format/volume-data.ts';
import { fingerprinter, readIndex } from '../../format/volume-index.ts';
import { OmittedFileNeeded } from '../snapshots/omitted-files.ts';
import { claimProvisionerOf } from '../snapshots/snapshot-classes.ts';
import { PartWriter, type BackupOutput, type PartWriterOptions } from './part-writer.ts';
import {
  listVolume,
  writeSegments,
  type VolumeSource,
  type WrittenVolume,
} from './write-segments.ts';

export const archiveWriter = (output: PartWriterOptions): VolumeWriter => ({
  helper: {},
  check: async (shell, claims) => {
    await checkTools(shell, claims.map(archiveFormatOf));
  },
  write: (shell, mounted, work) => writeVolumes(shell, { ...mounted, output }, work),
  discard: (claims) => discardArchives(output, claims),
  complete: async () => ({}),
});

/** A volume that fails leaves nothing in the backup. */
export async function writeVolumes(
  shell: Shell,
  wanted: MountedClaims & { readonly output: PartWriterOptions },
  work: OperationContext,
): Promise<void> {
  const { claims, snapshotMs, omitsUnchangedSince, output } = wanted;
  const { earlier, encryption } = output;
  // The first volume is listed while the programs are checked. If they are missing, the listing's
  // error is ignored.
  const places = claims.map((claim, index) => {
    const excluded = wanted.ignoresExclusions ? [] : excludedPaths(claim);
    return {
      kind: archiveFormatOf(claim),
      path: mountPathOf(index),
      claim: keyOf(claim),
      excluded,
    } as const;
  });
  const listing = places[0]?.kind === 'tar' ? listVolume(shell, places[0], work) : undefined;
  listing?.catch(() => {});
  const { compression, canSelect } = await checkTools(shell, claims.map(archiveFormatOf));
  output.onVolume?.();
  for (const [index, claim] of claims.entries()) {
    const packing = { kind: archiveFormatOf(claim), compression } as const;
    const volume = { ...packing, namespace: namespaceOf(claim), claim: nameOf(claim) };
    const fingerprint = fingerprinter(uidOf(claim), {
      compression,
      recipients: encryption?.recipients,
    });
    const earlierSegments = await readIndex(earlier, volume, encryption !== undefined);
    const writer = new PartWriter({ volume, fingerprint, earlierSegments }, output);
    const mounted = { ...packing, ...places[index]! };
    // Only Ordinal's own driver is known to freeze the file system. A third-party snapshot may have
    // a file's new data without its new change time, or the reverse.
    const frozenMs = claimProvisionerOf(claim) === LOCAL_PROVISIONER ? snapshotMs : undefined;
    const source = {
      shell,
      mounted,
      listing: index === 0 ? listing : undefined,
      writer,
      fingerprint,
      earlierSegments,
      frozenMs,
      omitsUnchangedSince,
    };
    const write = canSelect && packing.kind === 'tar' ? writeSegments : writeWhole;
    try {
      const { segments, contents } = await write(source, work);
      const storedBytes = await writer.finish(segments);
      output.measures.set(keyOf(claim), { storedBytes, compression, ...contents });
    } catch (error) {
      // A failed cleanup is ignored: the first error is the one to report, and leftover parts are
      // harmless because SHA256SUMS does not list them.
      await writer.abandon().catch(() => {});
      throw error;
    } finally {
      work.onProgress?.(undefined);
    }
    const [file] = writer.damaged;
    if (file === undefined) continue;
    work.warn(
      `${file} of the backup ${earlier?.backup} is damaged or unavailable, so it was not reused`,
    );
  }
}

/** Takes complete volumes out of the backup, so that they can be written again. */
export async function discardVolumes(
  { volumes, measures, leftOut, written }: BackupOutput,
  claims: readonly PersistentVolumeClaim[],
): Promise<void> {
  await volumes.discard(claims);
  for (const key of claims.map(keyOf)) {
    written.bytes -= measures.get(key)?.storedBytes ?? 0;
    measures.delete(key);
    leftOut.delete(key);
  }
}

async function discardArchives(
  { draft, sums }: PartWriterOptions,
  claims: readonly PersistentVolumeClaim[],
): Promise<void> {
  const keys = new Set(claims.map(keyOf));
  for (const volume of volumeFilesOf(sums)) {
    const key = `${volume.namespace}/${volume.claim}`;
    if (!keys.has(key)) continue;
    for (const file of [...volume.files, indexFile(volume)]) {
      sums.delete(file);
      await draft.discard(file);
    }
  }
}

async function writeWhole(
  { shell, mounted, writer, omitsUnchangedSince }: VolumeSource,
  work: OperationContext,
): Promise<WrittenVolume> {
  if (mounted.kind === 'tar' && omitsUnchangedSince !== undefined) throw new OmittedFileNeeded();
  let bytes = 0;
  const onData = async (piece: Buffer) => {
    bytes += piece.length;
    work.onProgress?.({ what: `reading PVC ${mounted.claim}`, bytes, totalBytes: undefined });
    await writer.push(piece);
  };
  await repeatIfBroken(async (isRepeated) => {
    if (isRepeated) await writer.discardSegment();
    bytes = 0;
    await readArchive(shell, { ...mounted, onData }, work);
  });
  return { segments: [{ parts: await writer.endSegment() }] };
}
