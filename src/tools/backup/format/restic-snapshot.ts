// What backup.yaml records about a volume that restic has stored.
import { isJsonObject } from '../../../core/api/meta/object.ts';
import type { DataKind } from '../../../core/volume-copy/archive-scripts.ts';

/** The only file in the snapshot of a raw block volume. */
export const RAW_FILE = 'volume.raw';

/** A time range: its start and end in seconds since 1970. */
export type SecondsRange = readonly [number, number];

export interface ResticSnapshot {
  /** The PVC's key, such as `shop/data-web-0`. */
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
  /** The ctime range in which a file may have been written again without getting a new ctime. */
  readonly doubt?: SecondsRange;
}

export const namespaceOfSnapshot = ({ claim }: ResticSnapshot) => claim.split('/')[0]!;

/** Validates a snapshot record strictly, because its values are inserted into shell scripts. */
export function isSnapshot(value: unknown): boolean {
  if (!isJsonObject(value)) return false;
  const { claim, id, kind, bytes, diskBytes, root, user, doubt } = value;
  const nested = [root, user, doubt].flatMap((part) => Object.values(part ?? {}) as unknown[]);
  return (
    typeof claim === 'string' &&
    /^[a-z0-9-]+\/[a-z0-9.-]+$/.test(claim) &&
    typeof id === 'string' &&
    /^[0-9a-f]{64}$/.test(id) &&
    (kind === 'tar' || kind === 'raw') &&
    [bytes, diskBytes, ...nested].every(Number.isSafeInteger)
  );
}
