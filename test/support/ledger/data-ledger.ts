// Counts the data around a test. Each file that was on any volume must afterwards be on a volume,
// be in a backup that can be extracted, or be a loss that the test has declared. It judges by the
// files alone, and shares no code with src/core/volume-guard.
import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { PersistentVolume } from '../../../src/core/api/generated/types.ts';

/** `DIGEST PATH` of each file and symbolic link, with the path from the root of its volume. */
export type CountedFiles = readonly string[];

export interface LedgerSources {
  /** By the name of each volume that still exists, whatever its phase. */
  volumes(): Promise<ReadonlyMap<string, CountedFiles>>;
  /** Called only if a file is on no volume. */
  backedUp(): Promise<CountedFiles>;
}

type Loss = (volume: string, path: string) => boolean;

export class DataLedger {
  readonly #sources: LedgerSources;
  readonly #losses: Loss[] = [];
  #recorded: ReadonlyMap<string, CountedFiles> = new Map();

  constructor(sources: LedgerSources) {
    this.#sources = sources;
  }

  /** Replaces the last record. Call it when the test itself has changed the data. */
  async record(): Promise<void> {
    this.#recorded = await this.#sources.volumes();
  }

  /** For files that were there before their volume was, as in a folder that is reused. */
  add(volume: string, files: CountedFiles): void {
    this.#recorded = new Map([...this.#recorded, [volume, files]]);
  }

  declareLoss(loss: Loss): void {
    this.#losses.push(loss);
  }

  /** `VOLUME: PATH` of each recorded file that is gone. */
  async missing(): Promise<string[]> {
    const present = new Set([...(await this.#sources.volumes()).values()].flat());
    const gone = [...this.#recorded]
      .flatMap(([volume, files]) =>
        files.map((file) => ({ volume, file, path: file.slice(file.indexOf(' ') + 1) })),
      )
      .filter(
        ({ volume, file, path }) =>
          !present.has(file) && !this.#losses.some((loss) => loss(volume, path)),
      );
    const stored = new Set(gone.length > 0 ? await this.#sources.backedUp() : []);
    return gone
      .filter(({ file }) => !stored.has(file))
      .map(({ volume, path }) => `${volume}: ${path}`);
  }
}

/** False for a volume that Kubernetes reclaims, even if nobody has deleted its files yet. */
export const isSafe = ({ metadata, spec, status }: PersistentVolume) =>
  spec?.persistentVolumeReclaimPolicy === 'Retain' ||
  (!metadata.deletionTimestamp && !['Released', 'Failed'].includes(status?.phase ?? ''));

export const countedFile = (path: string, content: Buffer | string) =>
  `${createHash('sha1').update(content).digest('hex')} ${path}`;

/** A file that a running program deletes meanwhile is left out. */
export function filesIn(directory: string, prefix = ''): string[] {
  const unlessGone = <T>(read: () => T[]) => {
    try {
      return read();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  };
  return unlessGone(() => readdirSync(directory, { withFileTypes: true })).flatMap((entry) => {
    const place = join(directory, entry.name);
    const path = prefix + entry.name;
    if (entry.isDirectory()) return filesIn(place, `${path}/`);
    if (!entry.isFile() && !entry.isSymbolicLink()) return [];
    const read = () => (entry.isFile() ? readFileSync(place) : readlinkSync(place));
    return unlessGone(() => [countedFile(path, read())]);
  });
}
