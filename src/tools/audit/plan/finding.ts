// The input and output types of the rules of `ordinal audit`.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { RULES, type Problem, type RuleName } from '../../lint/plan/finding.ts';
import { RULE_TRAITS } from '../../lint/plan/rule-traits.ts';
import type { ClaimDeletionCauses } from '../../owners/plan/deleters.ts';
import type { VolumeBackups, SearchedTools } from './backups/find-backups.ts';
import type { VolumeContent } from './content.ts';
import type { AuditedDatabase } from './databases.ts';
import type { Inventory } from './inventory.ts';
import type { Volume } from './volume.ts';

export const AUDIT_ONLY_RULES = {
  'restore-unfinished': 'A restore is running or was interrupted.',
  'move-unfinished': 'A move to another cluster is running or was interrupted.',
  'pvc-terminating': 'A deleted PVC exists only as long as a pod holds it.',
  'no-backup': "No usable backup of a volume's data was found, or none could be confirmed.",
  'backup-too-old': 'The last successful backup is older than the limit.',
  'backup-suspended': 'The schedule that took the recent backups is suspended.',
  'backup-beside-data': 'Deleting a namespace deletes both the data and its backups.',
  'persistence-off': 'A database has a PVC, but does not write its data there.',
  'volume-nearly-full': 'A volume has few free bytes or inodes.',
  'members-on-one-node': 'All replicas of a store run on one node.',
  'volume-released': 'A PersistentVolume has data, but no PVC.',
  'pvc-unused': 'No pod or workload uses a PVC.',
} as const;

const STANDING_RULES = (Object.keys(RULE_TRAITS) as RuleName[]).filter(
  (rule) => RULE_TRAITS[rule].isStanding,
);

export type AuditOnlyRuleName = keyof typeof AUDIT_ONLY_RULES;
export type AuditRuleName = AuditOnlyRuleName | RuleName;

export const AUDIT_ONLY_RULE_NAMES = Object.keys(AUDIT_ONLY_RULES) as AuditOnlyRuleName[];

/** In the order in which findings of one severity are reported. */
export const AUDIT_RULES: Readonly<Record<string, string>> = {
  ...AUDIT_ONLY_RULES,
  ...Object.fromEntries(
    [...STANDING_RULES, 'pvc-deleted-on-uninstall' as const].map((rule) => [rule, RULES[rule]]),
  ),
};

export interface AuditedVolume extends Volume, VolumeContent {
  readonly backups: VolumeBackups;
  readonly deleters: ClaimDeletionCauses;
  /** For an ephemeral volume, the workload whose database has files on it. */
  readonly ephemeralStore: KubernetesObject | undefined;
}

export interface AuditInput {
  readonly inventory: Inventory;
  readonly volumes: readonly AuditedVolume[];
  /** The objects for the rules of `lint`. */
  readonly manifests: readonly KubernetesObject[];
  readonly stores: readonly AuditedDatabase[];
  readonly search: SearchedTools;
  readonly nowMs: number;
  /** The maximum age of a backup. If absent, it is derived from each backup's schedule. */
  readonly maxAgeMs?: number | undefined;
}

export interface AuditFinding extends Pick<Problem, 'severity' | 'object' | 'message' | 'steps'> {
  readonly rule: AuditRuleName;
  /**
   * The finding is also accepted if the user has accepted it for one of these objects, because the
   * PVCs of a set come and go.
   */
  readonly related?: readonly KubernetesObject[];
  /** The finding is about expendable data, such as a cache. Such findings are merged. */
  readonly isOfExpendable?: boolean;
  /** The further objects that the finding is about. */
  readonly others?: readonly KubernetesObject[];
  /** Why the user accepts the finding. */
  readonly accepted?: string;
}

export type AuditRule = (facts: AuditInput) => AuditFinding[];
