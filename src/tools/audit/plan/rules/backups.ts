// Finds volumes in use whose data has no backup, or only an old one.
import type { CronJob } from '../../../../core/api/generated/types.ts';
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { kubectlInNamespaceOf } from '../../../lint/plan/commands.ts';
import type { Step } from '../../../lint/plan/finding.ts';
import { kindAndNameOf, listText } from '../../../lint/plan/object-names.ts';
import { exclusionsOf } from '../backups/exclusions.ts';
import { isExpendable, managingResourcesOf, serverKeyOf } from '../content.ts';
import type { AuditedVolume, AuditFinding, AuditRule, AuditInput } from '../finding.ts';
import { DEFAULT_MAX_AGE_MS } from '../max-age.ts';
import { isBound, isLeftByMove, isTemporary } from '../volume.ts';
import { isUnused } from './unused.ts';

export const needsBackup = (volume: AuditedVolume) =>
  isBound(volume) && !isTemporary(volume) && !isLeftByMove(volume) && !volume.backups.isTarget;

export const backupsRule: AuditRule = (facts) =>
  facts.volumes
    .filter((volume) => needsBackup(volume) && !isUnused(volume, facts.inventory))
    .filter((volume) => !volume.backups.copies.some(({ isRecent }) => isRecent))
    .map((volume) => withExclusion(findingOf(volume, facts), volume));

/**
 * Lowers an error to a warning if the volume was excluded from backups on purpose. An exclusion
 * from one tool does not excuse a broken or late backup by another tool.
 */
function withExclusion(finding: AuditFinding, volume: AuditedVolume): AuditFinding {
  const { last, repairs } = volume.backups;
  const { mark } = exclusionsOf(volume).find(({ by }) => !last || last.by === by) ?? {};
  if (mark === undefined || repairs.length > 0 || finding.severity !== 'error') return finding;
  return {
    ...finding,
    severity: 'warning',
    message: `${finding.message} It was excluded on purpose.`,
    steps: [{ how: `If you need its data, remove ${mark}. Otherwise accept this finding.` }],
  };
}

const BY_HAND =
  'A backup that you took by hand leaves no record in the cluster, and is not counted.';

/** An error means that nothing covers the data, or that its backup is known to be unusable. */
function findingOf(volume: AuditedVolume, { search, nowMs, maxAgeMs }: AuditInput): AuditFinding {
  const { last, copies, doubts, proof, repairs, untried } = volume.backups;
  const isSearched = search.unreadable.length === 0;
  const caveat = isSearched
    ? []
    : [`The objects of ${search.unreadable.join(', ')} could not be read.`];
  const isUnusable = repairs.length > 0;
  const isGap = !isExpendable(volume) && (isUnusable || (isSearched && proof === undefined));
  const common = { object: volume.claim, related: volume.workloads };
  if (!last) {
    const start = isUnusable
      ? 'No usable backup of the data was found.'
      : `No backup of the data ${proof === 'absent' ? 'could be confirmed' : 'was found'}.`;
    const stopped = volume.isStopped ? ['Its database is hibernated or stopped.'] : [];
    return {
      rule: 'no-backup',
      severity: isGap ? 'error' : 'warning',
      ...common,
      message: [start, ...stopped, ...(doubts.length > 0 ? doubts : [BY_HAND]), ...caveat].join(
        ' ',
      ),
      steps:
        untried && proof !== 'unread' && !isUnusable
          ? trialSteps(untried, nowMs)
          : adviceFor(volume).map((how) => ({ how })),
      isOfExpendable: isExpendable(volume),
    };
  }
  const ageMs = nowMs - last.atMs;
  const excuses = [
    copies.some(({ isContinuous }) => isContinuous) &&
      'The later changes are in its WAL archive, but a restore takes longer.',
    volume.isStopped &&
      'Its database is hibernated or stopped, so the data may not have changed since.',
  ].filter((remark) => remark !== false);
  // A backup is only late if a frequent schedule has missed some runs, but the backup is from about
  // the last day.
  const isOnlyLate = maxAgeMs === undefined && ageMs <= DEFAULT_MAX_AGE_MS;
  const whose =
    maxAgeMs === undefined && last.intervalMs !== undefined
      ? 'the limit for its schedule'
      : 'the limit';
  const age = `The last backup that was found is ${humanDuration(ageMs)} old, and ${whose} is ${humanDuration(last.limitMs)}.`;
  return {
    rule: 'backup-too-old',
    severity: isGap && !isOnlyLate && excuses.length === 0 ? 'error' : 'warning',
    ...common,
    message: [age, ...excuses, ...doubts, ...caveat].join(' '),
    steps: [
      ...repairs,
      `Find out why there is no newer backup by ${last.by}, and take one now.`,
    ].map((how) => ({ how })),
  };
}

/** One warning for the open findings about caches, metrics and replicated logs. */
export function mergeExpendableFindings(findings: readonly AuditFinding[]): AuditFinding[] {
  const isFolded = (finding: AuditFinding) =>
    finding.isOfExpendable && finding.accepted === undefined;
  const [first, ...rest] = findings.filter(isFolded);
  if (!first) return [...findings];
  const folded: AuditFinding = {
    ...first,
    others: rest.map(({ object }) => object),
    message: `No backup of the data was found, but ${rest.length > 0 ? 'these volumes seem' : 'this volume seems'} to hold only a cache, metrics or a replicated log.`,
    steps: [
      {
        how: 'Back up what you cannot afford to lose, such as a queue in Redis. Accept this finding for the rest.',
      },
    ],
  };
  return findings.flatMap((finding) =>
    finding === first ? folded : isFolded(finding) ? [] : finding,
  );
}

/** One finding about backups for each database, however many members and PVCs it has. */
export function mergeDatabaseFindings(
  findings: readonly AuditFinding[],
  { volumes }: AuditInput,
): AuditFinding[] {
  const servers = new Map<KubernetesObject, string>(
    volumes
      .filter(({ content }) => content === 'database')
      .map((volume) => [volume.claim, serverKeyOf(volume)]),
  );
  const groups = new Map<string | AuditFinding, AuditFinding[]>();
  for (const finding of findings) {
    const { rule, severity, object, accepted } = finding;
    const server = rule.includes('backup') && accepted === undefined && servers.get(object);
    append(groups, server ? `${rule} ${severity} ${server}` : finding, finding);
  }
  return [...groups.values()].flatMap(([first, ...rest]) => (first ? merged(first, rest) : []));
}

function merged(first: AuditFinding, rest: readonly AuditFinding[]): AuditFinding {
  if (rest.length === 0) return first;
  const namesByMessage = new Map<string, string[]>();
  for (const { message, object } of rest) append(namesByMessage, message, nameOf(object));
  namesByMessage.delete(first.message);
  const further = [...namesByMessage].map(([text, names]) => `For ${listText(names)}: ${text}`);
  const steps = [first, ...rest].flatMap((finding) => finding.steps);
  return {
    ...first,
    others: rest.map(({ object }) => object),
    message: [first.message, ...further].join(' '),
    steps: [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()],
  };
}

function trialSteps(cronJob: CronJob, nowMs: number): Step[] {
  // The name includes the time, because the Job of an earlier attempt may still exist.
  const job = `${nameOf(cronJob)}-${Math.floor(nowMs / 1000).toString(36)}`;
  return [
    {
      how: 'Run the schedule once now:',
      commands: [
        kubectlInNamespaceOf(cronJob, 'create', 'job', job, `--from=${kindAndNameOf(cronJob)}`),
      ],
    },
    {
      how: 'If that Job fails, read its log:',
      commands: [
        kubectlInNamespaceOf(cronJob, 'logs', `job/${job}`, '--all-containers', '--ignore-errors'),
      ],
    },
  ];
}

function adviceFor(volume: AuditedVolume): readonly string[] {
  const { repairs, proof, isSplit } = volume.backups;
  if (repairs.length > 0) return repairs;
  if (proof === 'unread')
    return ['Run the audit again as a user who may read what was not examined.'];
  if (isSplit) {
    return [
      "Use the database's own backup, a group snapshot, or a hook that pauses its writes during the snapshots.",
    ];
  }
  const ofOperator = managingResourcesOf(volume).find(({ of }) => of.advice)?.of.advice;
  if (proof === undefined) return [ofOperator ?? scheduleAdvice(volume)];
  return [
    'Restore that backup once, to see that it has the data. If it does, accept this finding with `severity: warning`.',
  ];
}

function scheduleAdvice({ backups: { doubts } }: AuditedVolume): string {
  const own =
    doubts.length > 0 ? 'Make your backup tool copy its data' : 'Add it to your backup tool';
  return `${own}, or apply the schedule that \`ordinal integration backup s3://BUCKET/PREFIX --all-namespaces --image IMAGE --s3-secret SECRET\` prints. IMAGE is the image that \`ordinal image controller\` builds, in a registry from which your nodes can pull. SECRET has the bucket's AWS_* variables.`;
}
