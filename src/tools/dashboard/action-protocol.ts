// The part of the dashboard's protocol that is about buttons, their jobs, and backups. Only types.
import type { Ref } from './ref.ts';

/** What a button does. `value` is what the user has typed or chosen. */
export interface DashboardAction {
  readonly type: ActionType;
  readonly target: Ref;
  readonly value?: string;
  /** A second value, such as the name of a copy, or the text before an edit. */
  readonly other?: string;
  readonly options?: RestoreChoices;
  /** The user has confirmed these losses and doubts. */
  readonly confirmed?: readonly string[];
  /** The preview that the user has read. The action is refused if it has changed. */
  readonly shown?: Pick<ActionPreview, 'commands' | 'note' | 'plan' | 'diff'>;
}

export type ActionType =
  | 'scale'
  | 'restart'
  | 'undo'
  | 'replace'
  | 'renew'
  | 'grow'
  | 'snapshot'
  | 'restoreSnapshot'
  | 'backup'
  | 'restore'
  | 'restoreInPlace'
  | 'restoreMissing'
  | 'undoRestore'
  | 'break'
  | 'mend'
  | 'discard'
  | 'apply'
  | 'edit'
  | 'advice'
  | 'forward'
  | 'shell'
  | 'logs';

/** Options of `ordinal restore`, by their names there. */
export interface RestoreChoices {
  readonly newNamespace?: string;
  readonly identity?: string;
  readonly previousTo?: string;
  readonly suspend?: boolean;
  readonly allowFailed?: boolean;
  readonly mayReachOriginal?: boolean;
}

export interface ActionPreview {
  /** The commands as shell text. */
  readonly commands: readonly string[];
  /** The action's consequences. */
  readonly note: string;
  /** What the dry run of a restore prints. */
  readonly plan?: string;
  /** The pod templates before and after a rollback, as YAML. */
  readonly diff?: { readonly from: string; readonly to: string };
  /** The losses of data that the user has to confirm. */
  readonly losses: readonly string[];
  /** The further questions of a restore, each a clause after "Restore although". */
  readonly doubts?: readonly string[];
  readonly warnings: readonly string[];
  /** The review has not ended, and a complete preview follows. */
  readonly isPending?: boolean;
  /** Why the user cannot run the action. */
  readonly refusal: string | undefined;
}

export type RunEvent =
  | { readonly output: string }
  /** The action continues as this job. */
  | { readonly job: number }
  /**
   * The action is refused, and needs a new preview. It has these losses that were not confirmed.
   */
  | { readonly unconfirmed: readonly string[] };

/** A backup or a restore. It belongs to the dashboard's process, and so survives a reload. */
export interface JobView {
  readonly id: number;
  readonly title: string;
  /** The set that the job reads or writes. */
  readonly subject: Ref | undefined;
  /** Where a backup is stored. */
  readonly location?: string;
  readonly state: 'running' | 'cancelling' | 'succeeded' | 'failed' | 'cancelled';
  readonly startedMs: number;
  /** The transfer that is under way, if any. */
  readonly progress: string;
  /** The command's results and warnings. */
  readonly output: string;
  readonly canUndo: boolean;
}

export interface BackupRow {
  readonly name: string;
  /** The argument of `ordinal restore` for this backup. */
  readonly source: string;
  readonly createdMs: number | undefined;
  /** Undefined if the backup cannot be read. */
  readonly contents: string | undefined;
  readonly bytes: number;
  readonly state: string;
  readonly verification: string;
  readonly remarks: readonly string[];
  /** For the backup of one set. */
  readonly set: Ref | undefined;
  /** That set does not exist now. */
  readonly isGone: boolean;
}

export interface BackupList {
  /** The newest first. */
  readonly rows: readonly BackupRow[];
  readonly total: number;
  readonly warnings: string;
}

export interface PortForward extends Ref {
  readonly port: number;
  readonly url: string;
  /** The last error of kubectl, or else why the forwarding has ended. */
  readonly problem?: string;
  readonly hasEnded?: boolean;
}
