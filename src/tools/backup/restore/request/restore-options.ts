// The options of a restore.
import type { Confirm } from '../../../../core/base/consent.ts';
import type { BlockerOptions } from '../blockers/blockers.ts';
import type { Exclusions } from '../objects/excluded-objects.ts';
import type { OpenBackupOptions } from './open-backup.ts';

export interface RestoreOptions extends ReplaceOptions, Exclusions, PrecautionOptions {
  readonly newName?: string | undefined;
  readonly newNamespace?: string | undefined;
  /** For the PVCs and claim templates that are created: `OLD=NEW`, or a class for all others. */
  readonly storageClass?: string | readonly string[] | undefined;
  /** Replace the data of the running application, or with `newNamespace` that of its copy there. */
  readonly inPlace?: boolean | undefined;
}

export interface ReplaceOptions extends OpenBackupOptions, PreviousDataOptions, BlockerOptions {
  /** Restores only the member with this ordinal, in place. */
  readonly ordinal?: number | undefined;
  /** Fill volumes on any node, for a cluster that cannot meet the members' own constraints. */
  readonly ignorePlacement?: boolean | undefined;
  /** Called when data has been replaced, also if the application then fails to start. */
  readonly onReplaced?: (replaced: ReplacedData) => void;
  /** Called when the PVCs stop having their present data, and when they have the backup's. */
  readonly onData?: (state: 'incomplete' | 'restored') => void;
}

export interface PreviousDataOptions {
  /** The folder or bucket for the data that is replaced. Default: that of the backup. */
  readonly previousTo?: string | undefined;
  /** Keep the replaced data indefinitely. By default, retention may delete it after seven days. */
  readonly keepPrevious?: boolean | undefined;
  /** Do not store that data at all. */
  readonly discardPrevious?: boolean | undefined;
}

export interface ReplacedData {
  /** The source from which it can be restored. */
  readonly source: string;
  /**
   * The arguments of the `ordinal` command that brings the replaced data back, as a list with one
   * entry.
   */
  readonly undo: readonly (readonly string[])[];
}

export interface PrecautionOptions {
  /** Restores a copy into `newNamespace` that cannot affect the original. */
  readonly isolated?: boolean | undefined;
  /** Restores although the result can write to the original's files, or cannot be isolated. */
  readonly mayReachOriginal?: boolean | undefined;
  /** Restores without asking although data may be lost, as when a copy replaces its original. */
  readonly allowDataLoss?: boolean | undefined;
  /** Is called after warnings that the user should read first. False ends the restore. */
  readonly confirm?: Confirm | undefined;
}
