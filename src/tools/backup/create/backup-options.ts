// The options and the result of a backup.
import type { Environment } from '../../../core/client/connection/proxy.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import type { LeftOutItem } from '../format/backup-format.ts';
import type { EncryptionOptions } from '../format/encryption.ts';
import type { RetentionPolicy } from '../retention/retention.ts';
import type { BackupHooks } from './hooks/plan-hooks.ts';

export interface BackupOptions
  extends Partial<OperationContext>, EncryptionOptions, RetentionPolicy, BackupHooks {
  /** A file, a folder, `s3://bucket/prefix` or `restic:REPOSITORY`. */
  readonly to: string;
  /** `sts/web`, `mongodb/shop`, `deploy/web`, `release/shop` or `ns/shop`. Default: everything. */
  readonly set?: string | undefined;
  /** The namespaces to leave out of the backup of a whole cluster, or patterns such as `pr-*`. */
  readonly excludeNamespace?: readonly string[] | undefined;
  /** Stop one member at a time to copy its volumes, instead of taking snapshots. */
  readonly withoutSnapshots?: boolean | undefined;
  /** Stop members only where a volume cannot have snapshots, or they would not be consistent. */
  readonly allowDowntime?: boolean | undefined;
  /**
   * Environment variables, as in `process.env`. They provide the S3 endpoint and credentials, and
   * the settings of restic.
   */
  readonly environment?: Environment;
}

export interface BackupResult {
  readonly name: string;
  readonly objects: number;
  /** The compressed size of the volumes' data. */
  readonly bytes: number;
  /** The part of `bytes` that no earlier backup had. */
  readonly newBytes: number;
  readonly seconds: number;
  /** What could not be read. If this is not empty, the backup is partial. */
  readonly leftOut: readonly LeftOutItem[];
  /** The UIDs of the PVCs whose data is complete in the backup. */
  readonly claims: readonly string[];
  /** What the backup has stopped and has not become ready again, such as `pod shop/db-0`. */
  readonly down?: readonly string[];
}
