// What backup.yaml records about a volume that restic has stored.
import { isJsonObject } from '../../../core/api/meta/object.ts';
import type { DataKind } from '../../../core/volume-copy/archive-scripts.ts';

/** The only file in the snapshot of a raw block volume. */
export const RAW_FILE = 'volume.raw';

/** A period, from and to these seconds since 1970. */
export type Seconds = readonly [number, number];

export interface ResticSnapshot {
  /** `shop/data-web-0`. */
  readonly claim: string;
  /** A digest of the UID of the PVC. */
  readonly of: string;
  /** In the repository of the PVC's namespace. */
  readonly id: string;
  readonly kind: DataKind;
  /** The size of the files, and the space that they took. */
  readonly bytes: number;
  readonly diskBytes: number;
  /** restic does not store the attributes of the directory in which it runs. */
  readonly root?: { readonly mode: number; readonly uid: number; readonly gid: number };
  /** The most frequent owner other than root. */
  readonly user?: { readonly uid: number; readonly gid: number };
  /** A file with a change time in this period may have been written again without a new one. */
  readonly doubt?: Seconds;
}

export const namespaceOfSnapshot = ({ claim }: ResticSnapshot) => claim.split('/')[0]!;

/** These values become parts of scripts. */
export function isSnapshot(value: unknown): boolean {
  if (!isJsonObject(value)) return false;
  const { claim, id, kind, bytes, diskBytes, root, user, doubt } = value;
  const nested = [root, user, doubt].flatMap((one) => Object.values(one ?? {}) as unknown[]);
  return (
    typeof claim === 'string' &&
    /^[a-z0-9-]+\/[a-z0-9.-]+$/.test(claim) &&
    typeof id === 'string' &&
    /^[0-9a-f]{64}$/.test(id) &&
    (kind === 'tar' || kind === 'raw') &&
    [bytes, diskBytes, ...nested].every(Number.isSafeInteger)
  );
}
