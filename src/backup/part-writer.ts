// Writes the compressed archive of a volume in parts, several at once, and those that an earlier
// backup has only by name.
import { partFile, sha256, type Sums, type VolumeFiles } from './backup-format.ts';
import type { BackupDraft, BackupPlace } from './backup-place.ts';
import { PartCutter } from './part-cutter.ts';

/** Each is in memory: at most 16 MiB. */
const WRITES_MAX = 4;

/** The last backup of the same things. */
export interface Earlier {
  readonly place: BackupPlace;
  readonly backup: string;
  readonly sums: Sums;
  /** Its files by digest. */
  readonly files: ReadonlyMap<string, string>;
}

export interface Written {
  /** Of the parts, compressed. */
  bytes: number;
  /** Of those that had to be written. */
  newBytes: number;
}

export interface PartWriterOptions {
  readonly draft: BackupDraft;
  readonly earlier: Earlier | undefined;
  /** Gets the digest of each part. */
  readonly sums: Map<string, string>;
  readonly written: Written;
}

export function partWriter(volume: Omit<VolumeFiles, 'files'>, options: PartWriterOptions) {
  const { draft, earlier, sums, written } = options;
  const cutter = new PartCutter();
  const running = new Set<Promise<void>>();
  let index = 0;
  let failed: { readonly error: unknown } | undefined;
  const write = async (file: string, part: Buffer) => {
    const digest = sha256(part);
    sums.set(file, digest);
    written.bytes += part.length;
    const known = earlier?.files.get(digest);
    const from = earlier && known !== undefined && { backup: earlier.backup, file: known };
    if (from && (await draft.reuse(file, part, from))) return;
    await draft.write(file, part);
    written.newBytes += part.length;
  };
  const begin = async (part: Buffer) => {
    const one = write(partFile(volume, index++), part)
      .catch((error: unknown) => void (failed ??= { error }))
      .finally(() => running.delete(one));
    running.add(one);
    if (running.size >= WRITES_MAX) await Promise.race(running);
    if (failed) throw failed.error;
  };
  return {
    push: async (piece: Buffer): Promise<void> => {
      for (const part of cutter.push(piece)) await begin(part);
    },
    end: async (): Promise<void> => {
      for (const part of cutter.end()) await begin(part);
      await Promise.all(running);
      if (failed) throw failed.error;
    },
  };
}
