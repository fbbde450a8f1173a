// Finds volumes in use whose data has no backup, or only an old one.
import { humanDuration } from '../../../api/meta/duration.ts';
import { namespaceOf } from '../../../api/meta/object.ts';
import { labelOf } from '../../../lint/plan/object-names.ts';
import type { AuditedVolume, AuditFinding, AuditRule, Facts } from '../finding.ts';
import { isBound, isTemporary } from '../volume.ts';
import { isUnused } from './unused.ts';

export const needsBackup = (volume: AuditedVolume) =>
  isBound(volume) && !isTemporary(volume) && !volume.backups.isTarget;

export const backups: AuditRule = (facts) =>
  facts.volumes
    .filter((volume) => needsBackup(volume) && !isUnused(volume, facts.inventory))
    .flatMap((volume) => findingOf(volume, facts) ?? []);

function findingOf(volume: AuditedVolume, facts: Facts): AuditFinding | undefined {
  const { last, doubts, proof } = volume.backups;
  const { search, nowMs, maxAgeMs } = facts;
  if (last && nowMs - last.atMs <= maxAgeMs) return undefined;
  const isSearched = search.unreadable.length === 0;
  const caveat = isSearched
    ? []
    : [`The objects of ${search.unreadable.join(', ')} could not be read.`];
  const common = {
    severity: isSearched && proof !== 'unread' ? 'error' : 'warning',
    object: volume.claim,
    related: volume.workloads,
  } as const;
  if (!last) {
    const message = ['No backup of the data was found.', ...doubts, ...caveat].join(' ');
    return { rule: 'no-backup', ...common, message, steps: [{ how: scheduleAdvice(volume) }] };
  }
  const age = `The last backup that was found is ${humanDuration(nowMs - last.atMs)} old, and the limit is ${humanDuration(maxAgeMs)}.`;
  return {
    rule: 'backup-too-old',
    ...common,
    message: [age, ...doubts, ...caveat].join(' '),
    steps: [{ how: `Find out why there is no newer backup by ${last.by}, and take one now.` }],
  };
}

function scheduleAdvice({ claim, workloads, backups: { doubts, proof } }: AuditedVolume): string {
  if (proof === 'unread')
    return 'Run the audit again as a user who may read what was not examined.';
  const namespace = namespaceOf(claim);
  if (claim.metadata.labels?.['cnpg.io/cluster'] !== undefined) {
    return 'Give its Cluster an object store, and create a ScheduledBackup.';
  }
  const workload = workloads.find(({ kind }) => /^(StatefulSet|OrdinalSet|Deployment)$/.test(kind));
  const subject = workload ? `${labelOf(workload)} -n ${namespace}` : `namespace/${namespace}`;
  const own =
    doubts.length > 0 ? 'Make your backup tool copy its data' : 'Add it to your backup tool';
  return `${own}, or apply the schedule that \`ordinal integration backup s3://BUCKET/PREFIX ${subject} --image IMAGE\` prints.`;
}
