// The result of an audit, as people and programs get it.
import type { DataCategory } from '../../catalog/plan/contents.ts';
import type { WrittenFinding } from '../../lint/report/report.ts';
import type { SearchedTools } from '../plan/backups/find-backups.ts';
import { INLINE_STORAGE } from '../plan/databases.ts';
import type { AuditRuleName } from '../plan/finding.ts';
import type { UnreadResource } from '../plan/inventory.ts';

/**
 * Whether `status` denotes an inline volume, which has no PVC. The capacity of such a volume is
 * unknown, and is reported as 0.
 */
export const isInline = (status: string) => INLINE_STORAGE.some((storage) => storage === status);

export interface VolumeRow {
  /** `pvc/data`, `pv/NAME` for a volume without a PVC, or the place of an inline volume. */
  readonly object: string;
  /** The namespace of the PVC, even if that is deleted. */
  readonly namespace: string;
  /** The phase, `Terminating`, `hostPath`, `nfs` or `emptyDir`. */
  readonly status: string;
  readonly usedBy: readonly string[];
  /** Its set has `stopped: true`. */
  readonly isStopped?: true;
  readonly capacityBytes: number;
  /** The percentages and the reclaim policy are null if they are unknown. */
  readonly usedPercent: number | null;
  readonly inodesPercent: number | null;
  /** The volume is a directory on a larger file system, so its own usage is unknown. */
  readonly sharesFileSystem?: true;
  readonly reclaimPolicy: string | null;
  readonly backup: 'found' | 'not-found' | 'unknown' | 'not-needed';
  /** The volume has backups that are known to be unusable, and no others. */
  readonly hasUnusableBackup?: true;
  /** The kind of data, if the volume's server or name shows it. */
  readonly content?: DataCategory;
  readonly lastBackup: { readonly by: string; readonly time: string } | null;
  readonly deletedBy: readonly string[];
  /** The rules of the open findings about the volume or its workloads. */
  readonly findings: readonly AuditRuleName[];
  /** The severity of the worst finding. */
  readonly severity?: Finding['severity'];
}

export interface Finding extends WrittenFinding<AuditRuleName> {
  /** The other objects that a merged finding is about. */
  readonly others?: readonly { readonly object: string; readonly namespace: string }[];
}

export interface AuditReport {
  readonly findings: readonly Finding[];
  readonly accepted: readonly (Finding & { readonly reason: string })[];
  /** The worst first. */
  readonly volumes: readonly VolumeRow[];
  readonly backupTools: SearchedTools;
  /** `accepted` is the user's reason. */
  readonly notExamined: readonly (UnreadResource & { readonly accepted?: string })[];
  /** The namespace is absent if all were examined. */
  readonly examined: {
    readonly namespace?: string;
    readonly volumes: number;
    readonly workloads: number;
    readonly time: string;
  };
}

export const isIncomplete = ({ notExamined }: AuditReport) =>
  notExamined.some(({ accepted }) => accepted === undefined);

export function exitCodeOf(report: AuditReport): 0 | 1 | 2 {
  if (report.findings.some(({ severity }) => severity === 'error')) return 1;
  return isIncomplete(report) ? 2 : 0;
}
