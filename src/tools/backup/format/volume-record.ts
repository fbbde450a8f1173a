// What backup.yaml records about the volumes that a backup has read, and about breaks in their
// history. It is never encrypted, because a nightly job has only the public key.
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { isListOf } from '../../../core/base/pure/lists.ts';
import { isSnapshot } from './restic-snapshot.ts';

export interface VolumeMeasure {
  /** The size of the volume's parts in the backup. */
  readonly storedBytes: number;
  /**
   * The compression method. It is recorded because the sizes of differently compressed archives
   * cannot be compared.
   */
  readonly compression: string;
  /** How many files it has, and their size. Absent if the volume was read as a whole. */
  readonly files?: number;
  readonly fileBytes?: number;
  /** When each database in the volume was initialized, in seconds since 1970. */
  readonly databases?: readonly number[];
}

export interface VolumeRecord {
  /** The PVC's key, such as `shop/data-web-0`. */
  readonly claim: string;
  /**
   * The PVC's group, such as `shop/data-web`. The PVCs of one claim template form a group, and any
   * other PVC is a group by itself.
   */
  readonly group: string;
  /** The scopes whose restore includes the PVC, such as `shop.web` and `shop.namespace.shop`. */
  readonly scopes: readonly string[];
  /**
   * Digests of the UIDs of the PVCs and volumes that have held this data. Empty if a member should
   * have this PVC, but it does not exist.
   */
  readonly ids: readonly string[];
  /** The volume's member is offline or scaled away, so its data is not current. */
  readonly isIdle?: boolean;
  /** A migration, a move or a reassignment has brought the data from another PVC. */
  readonly isMigrated?: boolean;
  /** The last restore that has completely written the volume. */
  readonly restore?: { readonly backup: string; readonly time: string };
  /** Absent if its data could not be read. */
  readonly measure?: VolumeMeasure;
}

export interface VolumeDataLoss {
  readonly claim: string;
  /**
   * - `shrunk`: the volume is empty. Earlier versions also recorded this instead of `smaller`.
   * - `smaller`: most of its size is gone, as after a compaction. That may be no loss.
   * - `unknown`: the earlier backup records no volumes, and may be of other data.
   */
  readonly cause: 'replaced' | 'shrunk' | 'smaller' | 'reinitialized' | 'gone' | 'unknown';
  /** The size of the volume before the break. */
  readonly measure: VolumeMeasure;
}

/**
 * A break in the history of a group of PVCs: they no longer have the data of an earlier backup.
 * Each later backup records the break again, until its hold is released or has ended.
 */
export interface HistoryBreak {
  /** The last backup of the earlier data, and the first one without it. */
  readonly before: string;
  readonly after: string;
  readonly group: string;
  readonly scopes: readonly string[];
  readonly losses: readonly VolumeDataLoss[];
  /**
   * `total`: no member has the earlier data. `settled`: the earlier data has since been restored or
   * has reappeared.
   */
  readonly state: 'total' | 'partial' | 'settled';
}

const isText = (value: unknown) => typeof value === 'string';

const isMeasure = (value: unknown) =>
  isJsonObject(value) &&
  typeof value['storedBytes'] === 'number' &&
  isListOf(value['databases'] ?? [], Number.isFinite);

const isRecord = (value: unknown) =>
  isJsonObject(value) &&
  [value['claim'], value['group']].every(isText) &&
  [value['scopes'], value['ids']].every((list) => isListOf(list, isText)) &&
  (value['measure'] === undefined || isMeasure(value['measure']));

const isLoss = (value: unknown) =>
  isJsonObject(value) && isText(value['claim']) && isMeasure(value['measure']);

const isBreak = (value: unknown) =>
  isJsonObject(value) &&
  [value['before'], value['after'], value['group']].every(isText) &&
  isListOf(value['scopes'], isText) &&
  isListOf(value['losses'], isLoss);

/** Validates the history fields of a backup.yaml, which is untrusted input. */
export const hasValidHistory = ({
  volumes = [],
  breaks = [],
  snapshots = [],
  contains = [],
  excluded = [],
  unready = [],
}: Readonly<Record<string, unknown>>) =>
  isListOf(volumes, isRecord) &&
  isListOf(breaks, isBreak) &&
  isListOf(snapshots, isSnapshot) &&
  [contains, excluded, unready].every((list) => isListOf(list, isText));
