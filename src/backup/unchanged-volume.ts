// A volume in which nothing has changed since the last backup is not read again. The kernel notes
// the time of every change of a file, and a copy of a disk that stood still has all these times.
// Copies of directories have new ones, and never seem unchanged.
import type { PersistentVolumeClaim } from '../api/generated/types.ts';
import { uidOf } from '../api/meta/object.ts';
import { isBlock, LOCAL_PROVISIONER } from '../api/storage/volume-disk.ts';
import { outputOf, type Shell } from '../volume-copy/helper-job.ts';
import { damaged, sha256, stateFile, volumesOf, type VolumeFiles } from './backup-format.ts';
import type { PartWriterOptions } from './part-writer.ts';
import { driverOf } from './snapshot-classes.ts';

/** Some file systems know whole seconds only: a later change might get the same time. */
const SETTLED_SECONDS = 2;

/** Prints a digest of all files' marks; nothing if one has changed since then, or is not read. */
function stateScript(path: string, sinceSeconds: number): string {
  return `young=$(find ${path} -xdev -newerct @${sinceSeconds} -print -quit) && [ -z "$young" ] || exit 0
find ${path} -xdev -printf '%P\\0%y %i %s %C@ %T@\\0' | sha256sum || :`;
}

/** The same text again means the same files. Undefined: that can't be known. */
export async function stateOf(
  claim: PersistentVolumeClaim,
  { shell, path, snapshotMs }: { shell: Shell; path: string; snapshotMs: number },
): Promise<string | undefined> {
  // Other drivers may copy data whose time of change is still in memory.
  if (isBlock(claim) || driverOf(claim) !== LOCAL_PROVISIONER) return undefined;
  const sinceSeconds = Math.floor(snapshotMs / 1000) - SETTLED_SECONDS;
  const [digest] =
    /^[0-9a-f]{64}/.exec(await outputOf(shell, stateScript(path, sinceSeconds))) ?? [];
  return digest && `${uidOf(claim)} ${digest}\n`;
}

/** Takes a volume's parts from the last backup; false, with nothing taken, if they won't do. */
export async function reuseVolume(
  volume: Pick<VolumeFiles, 'namespace' | 'claim'>,
  state: string,
  { draft, earlier, sums, written }: PartWriterOptions,
): Promise<boolean> {
  if (earlier?.sums.get(stateFile(volume)) !== sha256(state)) return false;
  const { place, backup } = earlier;
  const { files = [] } =
    volumesOf(earlier.sums).find((one) => stateFile(one) === stateFile(volume)) ?? {};
  const parts = new Map(files.map((file) => [file, earlier.sums.get(file) ?? '']));
  const bytes = await place.sizeOfIntact(backup, parts);
  if (!bytes) return false;
  for (const [file, digest] of parts) {
    sums.set(file, digest);
    if (await draft.reuse(file, undefined, { backup, file })) continue;
    const content = await place.read(backup, file);
    if (!content || sha256(content) !== digest) throw damaged(backup, file);
    await draft.write(file, content);
    written.newBytes += content.length;
  }
  written.bytes += bytes;
  return true;
}
