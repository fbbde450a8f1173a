// Finds volumes whose backups are recent but will not continue, or would be deleted together with
// the data.
import { keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { kubectlInNamespaceOf } from '../../../lint/plan/commands.ts';
import { kindAndNameOf, listText } from '../../../lint/plan/object-names.ts';
import { isRetained } from '../../../owners/plan/storage.ts';
import type { BackupCopy } from '../backups/source.ts';
import { reclaimCommand } from '../commands.ts';
import type { AuditedVolume, AuditRule } from '../finding.ts';
import type { Volume } from '../volume.ts';
import { needsBackup } from './backups.ts';
import { isUnused } from './unused.ts';

const recentCopies = ({ backups }: AuditedVolume) => backups.copies.filter((copy) => copy.isRecent);

export const suspendedBackupsRule: AuditRule = (facts) =>
  facts.volumes.flatMap((volume) => {
    const schedules = recentCopies(volume).map(({ cronJob }) => cronJob);
    const [cronJob] = schedules;
    if (!cronJob || !schedules.every((schedule) => schedule?.spec?.suspend)) return [];
    if (!needsBackup(volume) || isUnused(volume, facts.inventory)) return [];
    const resume = kubectlInNamespaceOf(cronJob, 'patch', kindAndNameOf(cronJob), '-p', RESUME);
    return {
      rule: 'backup-suspended',
      severity: 'warning',
      object: volume.claim,
      related: [...volume.workloads, cronJob],
      message: `Its last backup is recent, but no other will follow, because ${kindAndNameOf(cronJob)} is suspended.`,
      steps: [{ how: 'Resume the schedule:', commands: [resume] }],
    };
  });

const RESUME = JSON.stringify({ spec: { suspend: false } });

const goesWithClaim = ({ persistent }: Volume) =>
  persistent !== undefined && !isRetained(persistent);

export const backupsBesideDataRule: AuditRule = (facts) => {
  const byClaim = new Map(facts.volumes.map((volume) => [volume.claim, volume]));
  /**
   * The backup PVCs that would be deleted with the volume's namespace. Empty if any recent copy
   * would survive that deletion.
   */
  const targetsBeside = (volume: AuditedVolume) => {
    const isBeside = ({ target }: BackupCopy) =>
      target && namespaceOf(target.claim) === namespaceOf(volume.claim) && goesWithClaim(target);
    const copies = recentCopies(volume);
    const targets = copies.flatMap(({ target }) => (target && byClaim.get(target.claim)) ?? []);
    return copies.every(isBeside) ? [...new Set(targets)] : [];
  };
  const isCopiedAway = (target: AuditedVolume) =>
    recentCopies(target).length > 0 && targetsBeside(target).length === 0;
  const data = new Map<string, string[]>();
  for (const volume of facts.volumes.filter(goesWithClaim)) {
    const targets = targetsBeside(volume);
    if (targets.some(isCopiedAway)) continue;
    for (const { claim } of targets) append(data, keyOf(claim), `pvc/${nameOf(volume.claim)}`);
  }
  return facts.volumes.flatMap(({ claim, workloads }) => {
    const names = data.get(keyOf(claim));
    if (!names) return [];
    const retain = reclaimCommand(claim.spec?.volumeName ?? '', 'Retain');
    return {
      rule: 'backup-beside-data',
      severity: 'warning',
      object: claim,
      related: workloads,
      message: `It has the only recent backups of ${listText(names)}. Deleting the namespace deletes both the data and these backups.`,
      steps: [{ how: 'Let the volume with the backups outlive its PVC:', commands: [retain] }],
    };
  });
};
