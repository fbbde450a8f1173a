// Applies all rules to what was read, and marks the findings that the user has accepted.
import { keyOf } from '../../../core/api/meta/object.ts';
import { ACCEPT_ANNOTATION } from '../../catalog/plan/data/data-outside.ts';
import { acceptsFinding, type AcceptanceTarget } from '../../lint/plan/acceptance.ts';
import { deletionCausesOf } from '../../owners/plan/deleters.ts';
import { dumpFinder } from './backups/cron-jobs.ts';
import { backupFinder, searchedToolsOf } from './backups/find-backups.ts';
import { volumeContentFinder } from './content.ts';
import { ephemeralStoreFinder, manifestsOf, auditedDatabasesIn } from './databases.ts';
import {
  AUDIT_RULES,
  type AuditFinding,
  type AuditRule,
  type AuditInput,
  type AuditOnlyRuleName,
} from './finding.ts';
import type { Inventory } from './inventory.ts';
import { objectFinder } from './operators.ts';
import { backupsRule, mergeDatabaseFindings, mergeExpendableFindings } from './rules/backups.ts';
import { dataOnNodesRule, persistenceOffRule } from './rules/databases.ts';
import { deletedOnUninstallRule, terminatingClaimsRule } from './rules/deletions.ts';
import { backupsBesideDataRule, suspendedBackupsRule } from './rules/fragile-backups.ts';
import { nearlyFullRule } from './rules/nearly-full.ts';
import { membersOnOneNodeRule } from './rules/one-node.ts';
import { staticLintRules } from './rules/standing.ts';
import { unfinishedMovesRule } from './rules/unfinished-moves.ts';
import { unfinishedRestoresRule } from './rules/unfinished-restores.ts';
import { movedClaimsRule, releasedVolumesRule, unusedClaimsRule } from './rules/unused.ts';
import { scratchCopyAcceptanceFinder } from './scratch.ts';
import { isLeftByMove, volumesOf } from './volume.ts';

export interface AuditAcceptance extends AcceptanceTarget {
  readonly reason: string;
}

export interface AuditCriteria extends Pick<AuditInput, 'nowMs' | 'maxAgeMs'> {
  readonly accepted: readonly AuditAcceptance[];
}

export interface AuditResult {
  readonly facts: AuditInput;
  /** The worst first. */
  readonly findings: readonly AuditFinding[];
}

const REPORTED_BY: Record<AuditOnlyRuleName, readonly AuditRule[]> = {
  'restore-unfinished': [unfinishedRestoresRule],
  'move-unfinished': [unfinishedMovesRule],
  'pvc-terminating': [terminatingClaimsRule],
  'no-backup': [backupsRule, dataOnNodesRule],
  'backup-too-old': [backupsRule],
  'backup-suspended': [suspendedBackupsRule],
  'backup-beside-data': [backupsBesideDataRule],
  'persistence-off': [persistenceOffRule],
  'volume-nearly-full': [nearlyFullRule],
  'members-on-one-node': [membersOnOneNodeRule],
  'volume-released': [releasedVolumesRule],
  'pvc-unused': [unusedClaimsRule, movedClaimsRule],
};
const RULES = [
  ...new Set(Object.values(REPORTED_BY).flat()),
  staticLintRules,
  deletedOnUninstallRule,
];
const ORDER = Object.keys(AUDIT_RULES);

export function judgeCluster(inventory: Inventory, criteria: AuditCriteria): AuditResult {
  const joined = volumesOf(inventory);
  const backupsOf = backupFinder(inventory, joined, criteria);
  const holdingOf = volumeContentFinder(joined);
  const find = objectFinder(inventory);
  const manifests = manifestsOf(inventory, joined);
  const stores = auditedDatabasesIn(manifests, dumpFinder(inventory, joined, criteria));
  const ephemeralStoreOf = ephemeralStoreFinder(stores);
  const volumes = joined.map((volume) => ({
    ...volume,
    ...holdingOf(volume),
    backups: backupsOf(volume),
    deleters: deletionCausesOf(volume, find),
    ephemeralStore: ephemeralStoreOf(volume),
  }));
  const facts = {
    ...criteria,
    inventory,
    volumes,
    manifests,
    stores,
    search: searchedToolsOf(inventory),
  };
  const reasonInScratch = scratchCopyAcceptanceFinder(facts);
  const rank = ranker(facts);
  const left = new Set<object>(volumes.filter(isLeftByMove).map(({ claim }) => claim));
  const findings = RULES.flatMap((rule) => rule(facts))
    // Nothing else matters about a PVC whose data has moved away.
    .filter(({ rule, object }) => rule === 'pvc-unused' || !left.has(object))
    .map((finding): AuditFinding => {
      const accepted = reasonOfUser(finding, criteria.accepted) ?? reasonInScratch(finding);
      return accepted === undefined ? finding : { ...finding, accepted };
    })
    .sort((a, b) => rank(a) - rank(b) || (keyOf(a.object) < keyOf(b.object) ? -1 : 1));
  return { facts, findings: mergeExpendableFindings(mergeDatabaseFindings(findings, facts)) };
}

/**
 * Ranks findings by severity and then by rule. Within a rule, databases come first and expendable
 * data last.
 */
function ranker({ volumes, stores }: AuditInput): (finding: AuditFinding) => number {
  const databases = new Set([
    ...volumes.flatMap(({ claim, content }) => (content === 'database' ? claim : [])),
    ...stores.map(({ workload }) => workload.object),
  ]);
  return ({ severity, rule, object, isOfExpendable }) => {
    // An old backup of a database ranks above a missing backup of other files.
    const isAboutCoverage = rule === 'backup-too-old' || rule === 'data-not-on-pvc';
    const place = ORDER.indexOf(isAboutCoverage ? 'no-backup' : rule);
    // One deleted pod is enough to lose this data.
    if (rule === 'data-not-on-pvc' && severity === 'error') return place * 3 - 1;
    const content = databases.has(object) ? 0 : isOfExpendable ? 2 : 1;
    return ((severity === 'error' ? 0 : ORDER.length) + place) * 3 + content;
  };
}

function reasonOfUser(finding: AuditFinding, entries: readonly AuditAcceptance[]) {
  const { rule, object, related = [] } = finding;
  return [object, ...related]
    .flatMap((one) => [
      one.metadata.annotations?.[`${ACCEPT_ANNOTATION}${rule}`],
      entries.find((entry) => acceptsFinding(entry, { ...finding, object: one }))?.reason,
    ])
    .find((reason) => reason !== undefined && reason.trim() !== '');
}
