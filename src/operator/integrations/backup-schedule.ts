// The objects that back up one application or the whole cluster on a schedule: a ServiceAccount
// with its permissions, CronJobs that take and verify the backups, and a CronJob that fails if the
// newest backup is too old.
import { cronJobOf } from './backup-cron-job.ts';
import { permissionsOf } from './backup-permissions.ts';
import {
  AGE_CHECK_SUFFIX,
  HOUR_SECONDS,
  planBackupSchedule,
  PRUNING,
  VERIFIED_CHECK_SUFFIX,
  VERIFYING,
  type BackupSchedule,
  type SchedulePlan,
} from './backup-schedule-plan.ts';

/**
 * The cron schedules of the follow-up Jobs. They are hours away from the default backup time and
 * from each other.
 */
const VERIFY_AT = '30 12 * * *';
const CHECK_VERIFIED_AT = '30 18 * * *';
const PRUNE_AT = '30 20 * * *';
const DAY_SECONDS = 24 * HOUR_SECONDS;

/** Throws OrdinalError `ORD_INTEGRATION`. */
export function backupScheduleObjects(wanted: BackupSchedule): object[] {
  const plan = planBackupSchedule(wanted);
  const { name, set, location, namespace } = plan;
  const { checks, ...jobs } = set === undefined ? ofCluster(plan) : ofApplication(plan, set);
  const prune = ['backup', 'prune', location, ...(set ? [`--namespace=${namespace}`] : [])];
  const daily = (ending: string, schedule: string, steps: Steps | undefined) =>
    steps
      ? [cronJobOf({ ...plan, schedule, periodSeconds: DAY_SECONDS }, name + ending, steps)]
      : [];
  return [
    ...permissionsOf(plan),
    cronJobOf(plan, `${name}-backup`, jobs.backup),
    cronJobOf(
      { ...plan, schedule: '17 * * * *', periodSeconds: HOUR_SECONDS, keySecret: undefined },
      name + AGE_CHECK_SUFFIX,
      checks,
    ),
    ...daily(VERIFYING, VERIFY_AT, jobs.verify),
    ...daily(VERIFIED_CHECK_SUFFIX, CHECK_VERIFIED_AT, jobs.verified),
    ...daily(PRUNING, PRUNE_AT, plan.resticImage ? { prune } : undefined),
  ];
}

type Steps = Readonly<Record<string, string[]>>;

interface Jobs {
  readonly backup: Steps;
  readonly verify?: Steps;
  readonly checks: Steps;
  /**
   * Checks the age of the last verified backup. It is separate from `checks`, so that failing
   * verifications do not hide that backups have stopped.
   */
  readonly verified?: Steps;
}

function commandsOf({ flags, keySecret, scratch }: SchedulePlan, about: readonly string[]) {
  const backup = ['backup', ...about, ...flags.helper, ...flags.backup];
  if (keySecret) backup.push('--recipients-file=/keys/recipients');
  const verify = ['backup', 'verify', ...about, `--new-namespace=${scratch}`];
  verify.push(...flags.helper, ...flags.verify);
  if (keySecret) verify.push('--identity=/keys/identity');
  return { backup, verify };
}

function ofApplication(plan: SchedulePlan, set: string): Jobs {
  const { location, scratch, maxAge, flags } = plan;
  const about = [location, set, `--namespace=${plan.namespace}`];
  // Sharing the credentials with helper pods exposes nothing new, because their Secret is already
  // in the application's namespace.
  const sharing = plan.resticImage ? ['--share-credentials'] : [];
  const { backup, verify } = commandsOf(plan, [...about, ...sharing]);
  const check = [
    'backup',
    'list',
    ...about,
    '--this-cluster',
    `--max-age=${maxAge}`,
    ...flags.retention,
  ];
  backup.push(...flags.retention);
  if (!scratch) return { backup: { backup }, checks: { check } };
  // A partial backup ends the Job, so both steps apply the retention. Only the second can delete a
  // verified backup.
  return {
    backup: { backup, verify: [...verify, ...flags.retention] },
    checks: { check: [...check, '--verified'] },
  };
}

/**
 * The Jobs of a whole-cluster schedule. Verification is a separate Job and retention does not
 * depend on it, so that one failing application stops neither for the others.
 */
function ofCluster(plan: SchedulePlan): Jobs {
  const { location, name, namespace, scratch, maxAge, flags } = plan;
  const excluded = plan.excludeNamespace?.map((pattern) => `--exclude-namespace=${pattern}`) ?? [];
  const about = [location, '--all-namespaces', ...excluded];
  const { backup, verify } = commandsOf(plan, about);
  backup.push(`--namespace=${namespace}`, `--cronjob=${name}-backup`, ...flags.retention);
  const list = ['backup', 'list', ...about, '--this-cluster'];
  const check = [...list, `--max-age=${maxAge}`, ...flags.retention];
  if (!scratch) return { backup: { backup }, checks: { check } };
  // Allow an extra day of age, because the verification may run up to a day after the backup.
  const verified = [...list, `--max-age=${plan.maxAgeMs / 1000 + DAY_SECONDS}s`, '--verified'];
  return { backup: { backup }, verify: { verify }, checks: { check }, verified: { verified } };
}
