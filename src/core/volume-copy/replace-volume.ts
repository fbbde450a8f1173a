// Replaces the contents of a volume with an archive. The old contents are deleted only after the
// archive has been unpacked beside them. If both do not fit, they are deleted after a trial that
// reads the whole archive without writing.
import { OrdinalError } from '../base/errors.ts';
import { repeatIfBroken } from './broken-script.ts';
import { checkWritable, reportStorageEntries } from './examine-volume.ts';
import { outputOf, outputOrThrow, type Shell } from './helper-job.ts';
import type { OperationContext } from './operation-context.ts';
import { ArchiveSize } from './plan/archive-size.ts';
import {
  freeSpaceScript,
  stagedPathOf,
  stageScript,
  swapScript,
  unstageScript,
  usedSpaceScript,
} from './replace-scripts.ts';
import {
  emptyVolume,
  inspectArchive,
  writeArchive,
  type IncomingArchive,
  type WithWritablePath,
} from './volume-archive.ts';

/**
 * The factor added to the estimated size, because file systems need extra space for large
 * directories, extent trees and attributes.
 */
const OVERHEAD = 1.02;
/**
 * The safety factor for staging. The estimated size is not exact, and staging must not fill the
 * volume.
 */
const STAGING_OVERHEAD = 1.1;

export interface ReplacementArchive extends Omit<IncomingArchive, 'data'> {
  readonly open: () => AsyncIterable<Buffer>;
}

/** A replacement whose archive can be read and fits into its volume. */
export interface CheckedReplacement extends ReplacementArchive {
  readonly needed: { readonly bytes: number; readonly inodes: number };
}

/** Changes no data, so the volume may be in use. Throws OrdinalError. */
export async function checkReplacement(
  shell: Shell,
  volume: ReplacementArchive,
  work: OperationContext,
): Promise<CheckedReplacement> {
  await checkWritable(shell, volume);
  if (volume.kind === 'raw') return await checkRaw(shell, volume, work);
  await reportStorageEntries(shell, volume, work);
  const { blockBytes } = await freeSpaceOf(shell, volume);
  const size = await repeatIfBroken(async () => {
    const sum = new ArchiveSize(blockBytes);
    const onStdout = (piece: Buffer) => sum.push(piece.toString('latin1'));
    await inspectArchive(shell, { ...volume, data: volume.open(), onStdout }, work);
    return sum;
  });
  const usedBytes = Number.parseInt(await outputOf(shell, usedSpaceScript(volume.path))) * 1024;
  const free = await freeSpaceOf(shell, volume);
  refuseUnlessFits(volume, size.bytes * OVERHEAD, free.bytes + usedBytes);
  if (size.inodes > free.totalInodes) {
    throw tooSmall(volume, `has ${size.inodes} files, and the volume can hold ${free.totalInodes}`);
  }
  return { ...volume, needed: size };
}

async function checkRaw(shell: Shell, volume: ReplacementArchive, work: OperationContext) {
  let printed = '';
  const onStdout = (piece: Buffer) => void (printed += piece.toString());
  await repeatIfBroken(async () => {
    printed = '';
    await inspectArchive(shell, { ...volume, data: volume.open(), onStdout }, work);
  });
  const deviceBytes = Number(await outputOf(shell, `blockdev --getsize64 ${volume.path}`));
  refuseUnlessFits(volume, Number(printed), deviceBytes);
  return { ...volume, needed: { bytes: Number(printed), inodes: 0 } };
}

/** Unpacks the archive beside the old files. Returns false if there is no room for both. */
export async function stageArchive(
  shell: Shell,
  volume: CheckedReplacement,
  work: OperationContext,
): Promise<boolean> {
  if (volume.kind === 'raw') return false;
  await removeStagedFiles(shell, volume);
  const { path, needed } = volume;
  const free = await freeSpaceOf(shell, volume);
  const fits = (amount: number, available: number) => amount * STAGING_OVERHEAD <= available;
  if (!fits(needed.bytes, free.bytes) || !fits(needed.inodes, free.inodes)) return false;
  await repeatIfBroken(async (isRepeated) => {
    if (isRepeated) await removeStagedFiles(shell, volume);
    await outputOf(shell, stageScript(path));
    await writeArchive(shell, { ...volume, path: stagedPathOf(path), data: volume.open() }, work);
  });
  return true;
}

/** Removes what `stageArchive` has unpacked, also in an earlier run. */
export async function removeStagedFiles(
  shell: Shell,
  { kind, path }: ReplacementArchive,
): Promise<void> {
  if (kind === 'tar') await outputOf(shell, unstageScript(path));
}

/** Deletes the old contents and puts the new ones in their place. */
export async function replaceVolumeContents(
  shell: Shell,
  volume: WithWritablePath<CheckedReplacement> & { readonly isStaged: boolean },
  work: OperationContext,
): Promise<void> {
  await repeatIfBroken(async (isRepeated) => {
    // On a retry, unpack the archive again instead of repeating the swap. A second swap would
    // delete the files that the first one has moved into place.
    if (isRepeated) await removeStagedFiles(shell, volume);
    else if (volume.isStaged) return void outputOrThrow(await shell.exec(swapScript(volume.path)));
    await emptyVolume(shell, volume);
    await writeArchive(shell, { ...volume, data: volume.open() }, work);
  });
}

async function freeSpaceOf(shell: Shell, { path }: ReplacementArchive) {
  const numbers = (await outputOf(shell, freeSpaceScript(path))).split(' ').map(Number);
  const [blockBytes = 1, blocks = 0, totalInodes = 0, inodes = 0] = numbers;
  // File systems that allocate inodes on demand report none.
  const counts =
    totalInodes > 0 ? { totalInodes, inodes } : { totalInodes: Infinity, inodes: Infinity };
  // Network file systems report the size of a transfer as their block size.
  return { blockBytes: Math.min(blockBytes, 4096), bytes: blocks * blockBytes, ...counts };
}

function refuseUnlessFits(
  volume: ReplacementArchive,
  neededBytes: number,
  availableBytes: number,
): void {
  if (neededBytes <= availableBytes) return;
  const needed = Math.ceil(neededBytes / 2 ** 20);
  const available = Math.floor(availableBytes / 2 ** 20);
  throw tooSmall(volume, `needs ${needed} MiB, and the volume can hold ${available} MiB`);
}

function tooSmall({ claim }: ReplacementArchive, reason: string): OrdinalError {
  const message = `PVC ${claim} is too small: the backup ${reason}`;
  return new OrdinalError('ORD_VOLUME_DATA', message, { action: 'expand the PVC, then try again' });
}
