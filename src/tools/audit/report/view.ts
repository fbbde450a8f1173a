// What the terminal, Markdown and the dashboard show of a report.
import { formatBinary } from '../../../core/api/meta/byte-size.ts';
import { age } from '../../../core/api/meta/duration.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { listText } from '../../lint/plan/object-names.ts';
import { countWithNoun, type WrittenStep } from '../../lint/report/report.ts';
import {
  isInline,
  isIncomplete,
  type AuditReport,
  type Finding,
  type VolumeRow,
} from './report.ts';

export interface FindingGroup extends Pick<Finding, 'rule' | 'severity' | 'message'> {
  /** `pvc/data-db-0 and pvc/data-db-1 in shop`. */
  readonly objects: string;
  readonly steps: readonly WrittenStep[];
}

export interface AuditView {
  /** The rows of the volume table, starting with the header. Empty if there are no volumes. */
  readonly table: readonly (readonly string[])[];
  /** For each row after the header, the severity of its worst finding. */
  readonly severities: readonly ('error' | 'warning' | null)[];
  readonly groups: readonly FindingGroup[];
  /** Whole sentences about what is left out, accepted or not examined. */
  readonly notes: readonly string[];
  readonly summary: string;
}

export interface AuditViewLimits {
  readonly rows: number;
  /** Rows without a finding are added only until the table has this many rows. */
  readonly soundRows: number;
  /**
   * The maximum number of warning groups per rule. Groups of errors are limited by `rows` instead.
   */
  readonly groupsOfRule: number;
  /** How to see the rest. */
  readonly hint: string;
}

const HEAD = [
  'NAMESPACE',
  'VOLUME',
  'USED BY',
  'SIZE',
  'FULL',
  'LAST BACKUP',
  'RECLAIM',
  'DATA IS LOST BY',
];
const BACKUP_TEXTS = { 'not-found': 'none found', unknown: 'unknown', 'not-needed': 'not needed' };

/** Without `limits`, the view has the whole report. */
export function viewOf(report: AuditReport, limits?: AuditViewLimits): AuditView {
  const { volumes, accepted, notExamined } = report;
  const rows = volumes.filter(
    ({ findings }, index) =>
      !limits || index < (findings.length > 0 ? limits.rows : limits.soundRows),
  );
  const ofRules = groupsByRule(report, limits ? listText : (names) => names.join(', '));
  const shownOf = (all: readonly FindingGroup[]) =>
    (all[0]?.severity === 'error' ? limits?.rows : limits?.groupsOfRule) ?? all.length;
  const groups = ofRules.flatMap((all) => all.slice(0, shownOf(all)));
  const hidden = ofRules.flatMap((all) => all.slice(shownOf(all)));
  const left = [
    rows.length < volumes.length && countWithNoun(volumes.length - rows.length, 'more volume'),
    hidden.length > 0 &&
      `more findings of ${[...new Set(hidden.map((group) => group.rule))].join(', ')}`,
  ].filter((text) => text !== false);
  const notes = [
    ...(left.length > 0 ? [`Not shown: ${left.join(', and ')}. ${limits?.hint}`] : []),
    ...(limits ? [] : accepted).map(
      (finding) => `Accepted: ${objectsText([finding])} [${finding.rule}]: ${finding.reason}`,
    ),
    ...notExamined.map(
      ({ resource, reason, accepted: why }) =>
        `Not examined: ${resource}: ${reason}${why === undefined ? '' : ` (accepted: ${why})`}.`,
    ),
    ...unmeasuredNote(report),
    ...sharedNote(report),
    searchText(report),
  ];
  const table = rows.length === 0 ? [] : [HEAD, ...rows.map((row) => cellsOf(row, report))];
  const severities = rows.map(({ severity }) => severity ?? null);
  return { table, severities, groups, notes, summary: summaryOf(report) };
}

const hasVolume = ({ status }: VolumeRow) => status !== 'Pending' && !isInline(status);

function cellsOf(row: VolumeRow, { examined }: AuditReport): string[] {
  const { status, usedPercent, inodesPercent, lastBackup, backup, deletedBy, reclaimPolicy } = row;
  const hasFewInodes = (inodesPercent ?? 0) > Math.max(usedPercent ?? 0, 50);
  const bytes = usedPercent === null ? (row.sharesFileSystem ? 'unknown' : '-') : `${usedPercent}%`;
  const isUnknown = reclaimPolicy === null && hasVolume(row);
  return [
    row.namespace,
    status === 'Bound' ? row.object : `${row.object} (${status})`,
    `${listText(row.usedBy) || '-'}${row.isStopped ? ' (stopped)' : ''}`,
    isInline(status) ? '-' : formatBinary(row.capacityBytes),
    hasFewInodes ? `${inodesPercent}% of inodes` : bytes,
    backup === 'found'
      ? `${age(lastBackup?.time, Date.parse(examined.time))} ago, ${lastBackup?.by}`
      : missingText(row, backup),
    reclaimPolicy ?? (isUnknown ? 'unknown' : '-'),
    deletedBy.join(', ') || (isUnknown ? 'unknown' : '-'),
  ];
}

function missingText(row: VolumeRow, backup: keyof typeof BACKUP_TEXTS): string {
  if (backup === 'not-needed') return BACKUP_TEXTS[backup];
  if (row.content !== undefined && row.content !== 'database') {
    return `${backup === 'unknown' ? backup : 'none'} (${row.content})`;
  }
  return row.hasUnusableBackup ? 'unusable' : BACKUP_TEXTS[backup];
}

/**
 * Groups the findings by rule. Findings with the same text are merged, and their commands are
 * combined.
 */
function groupsByRule({ findings, volumes }: AuditReport, list: typeof listText): FindingGroup[][] {
  const ofDatabases = new Set(
    volumes
      .filter(({ content }) => content === 'database')
      .map((row) => `${row.namespace}/${row.object}`),
  );
  const isOfMany = ({ others, namespace, object }: Finding) =>
    others && !ofDatabases.has(`${namespace}/${shortLabel(object)}`);
  const same = new Map<string, Finding[]>();
  for (const finding of findings) {
    const texts = finding.steps.map(({ how }) => how);
    append(
      same,
      JSON.stringify([finding.rule, finding.severity, finding.namespace, finding.message, texts]),
      finding,
    );
  }
  const byRule = new Map<string, FindingGroup[]>();
  for (const all of same.values()) {
    const { rule, severity, message, steps } = all[0]!;
    const merged = steps.map(({ how }, index) => ({
      how,
      commands: [...new Set(all.flatMap((finding) => finding.steps[index]?.commands ?? []))],
    }));
    const group = { rule, severity, message, objects: objectsText(all, list), steps: merged };
    // A finding that stands for many applications is never left out.
    append(byRule, `${severity} ${rule} ${all.some(isOfMany)}`, group);
  }
  return [...byRule.values()];
}

const shortLabel = (object: string) =>
  object.replace(/^persistentvolumeclaim\//, 'pvc/').replace(/^persistentvolume\//, 'pv/');

function objectsText(findings: readonly Finding[], list = listText): string {
  const all = findings.flatMap((finding) => [finding, ...(finding.others ?? [])]);
  const names = all.map(({ object }) => shortLabel(object));
  const namespace = all[0]?.namespace;
  if (all.some((entry) => entry.namespace !== namespace)) {
    return list(names.map((name, index) => `${name} in ${all[index]?.namespace}`));
  }
  return `${list(names)}${namespace === undefined ? '' : ` in ${namespace}`}`;
}

function unmeasuredNote({ volumes }: AuditReport): string[] {
  const { length } = volumes
    .filter((row) => hasVolume(row) && row.usedBy.length > 0 && !row.isStopped)
    .filter((row) => row.usedPercent === null && !row.sharesFileSystem);
  return length === 0
    ? []
    : [`No node has reported the usage of ${countWithNoun(length, 'volume')} in use.`];
}

function sharedNote({ volumes }: AuditReport): string[] {
  const { length } = volumes.filter((row) => row.sharesFileSystem);
  if (length === 0) return [];
  return [
    `The usage of ${countWithNoun(length, 'volume')} is unknown, because each is a directory on a larger file system.`,
  ];
}

function searchText({ backupTools: { searched, notInstalled } }: AuditReport): string {
  const absent = notInstalled.length === 0 ? '' : ` Not installed: ${notInstalled.join(', ')}.`;
  return `Searched for backups by: ${searched.join(', ') || 'no tool'}.${absent}`;
}

export function summaryOf(report: AuditReport): string {
  const { findings, accepted, examined } = report;
  const errors = findings.filter(({ severity }) => severity === 'error').length;
  const found = `${countWithNoun(errors, 'error')} and ${countWithNoun(findings.length - errors, 'warning')}`;
  const rest = accepted.length === 0 ? '' : `, besides ${accepted.length} accepted`;
  const where =
    examined.namespace === undefined ? 'all namespaces' : `namespace ${examined.namespace}`;
  const scope = `${countWithNoun(examined.volumes, 'volume')} and ${countWithNoun(examined.workloads, 'workload')} in ${where}`;
  return isIncomplete(report)
    ? `The result is incomplete. Found ${found} in what could be read${rest}: ${scope}.`
    : `Found ${found}${rest}. Examined ${scope}.`;
}
