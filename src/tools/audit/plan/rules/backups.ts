// Finds volumes in use whose data has no backup, or only an old one.
import type { CronJob } from '../../../../core/api/generated/types.ts';
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { kubectlNear } from '../../../lint/plan/commands.ts';
import type { Step } from '../../../lint/plan/finding.ts';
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
  const { last, doubts, proof, untried } = volume.backups;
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
    const steps =
      untried && proof !== 'unread'
        ? trialSteps(untried, nowMs)
        : [{ how: scheduleAdvice(volume) }];
    return { rule: 'no-backup', ...common, message, steps };
  }
  const age = `The last backup that was found is ${humanDuration(nowMs - last.atMs)} old, and the limit is ${humanDuration(maxAgeMs)}.`;
  return {
    rule: 'backup-too-old',
    ...common,
    message: [age, ...doubts, ...caveat].join(' '),
    steps: [{ how: `Find out why there is no newer backup by ${last.by}, and take one now.` }],
  };
}

function trialSteps(cronJob: CronJob, nowMs: number): Step[] {
  // The Job of an earlier attempt may still exist.
  const job = `${nameOf(cronJob)}-${Math.floor(nowMs / 1000).toString(36)}`;
  return [
    {
      how: 'Run the schedule once now:',
      commands: [kubectlNear(cronJob, 'create', 'job', job, `--from=${labelOf(cronJob)}`)],
    },
    {
      how: 'If that Job fails, read its log:',
      commands: [kubectlNear(cronJob, 'logs', `job/${job}`, '--all-containers', '--ignore-errors')],
    },
  ];
}

function scheduleAdvice({ claim, backups: { doubts, proof } }: AuditedVolume): string {
  if (proof === 'unread')
    return 'Run the audit again as a user who may read what was not examined.';
  if (claim.metadata.labels?.['cnpg.io/cluster'] !== undefined) {
    return 'Give its Cluster an object store, and create a ScheduledBackup.';
  }
  const own =
    doubts.length > 0 ? 'Make your backup tool copy its data' : 'Add it to your backup tool';
  return `${own}, or apply the schedule that \`ordinal integration backup s3://BUCKET/PREFIX --all-namespaces --image IMAGE\` prints. IMAGE is the image that \`ordinal image controller\` builds, in a registry from which your nodes can pull.`;
}
