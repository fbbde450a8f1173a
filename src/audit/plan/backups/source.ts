// What each backup tool tells about a volume.
import type { Inventory } from '../inventory.ts';
import type { Volume } from '../volume.ts';

export type Trace =
  /** A successful copy of the data. */
  | { readonly atMs: number; readonly dataSinceMs?: number | undefined }
  /** Something that looks like a backup, and why it is none. It is a whole sentence. */
  | { readonly doubt: string }
  /** The volume is where the tool stores its backups. */
  | { readonly isTarget: true };

export interface BackupSource {
  readonly name: string;
  readonly resources: readonly string[];
  /** Its objects are in the tool's own namespace, and not beside the PVCs. */
  readonly isCentral?: true;
  /** Indexes the tool's objects once. */
  index(inventory: Inventory, nowMs: number): (volume: Volume) => readonly Trace[];
}

export const copyAt = (atMs: number | undefined): Trace[] => (atMs === undefined ? [] : [{ atMs }]);

export class Traces {
  readonly #byKey = new Map<string, Trace[]>();

  add(namespace: unknown, name: unknown, traces: readonly Trace[]): void {
    const key = `${String(namespace)}/${String(name)}`;
    const known = this.#byKey.get(key);
    if (known) known.push(...traces);
    else this.#byKey.set(key, [...traces]);
  }

  of(namespace: string, name: string | undefined): readonly Trace[] {
    return (name !== undefined && this.#byKey.get(`${namespace}/${name}`)) || [];
  }
}
