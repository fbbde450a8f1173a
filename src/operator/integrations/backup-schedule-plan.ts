// Checks what a backup schedule is asked for, and derives its names.
import { OrdinalError } from '../../core/base/errors.ts';

export interface BackupSchedule {
  /** `s3://bucket/prefix`, `restic:REPOSITORY` or `pvc/NAME`. */
  readonly target: string;
  /** `sts/web`, as `ordinal backup` takes it. Undefined: the whole cluster. */
  readonly set: string | undefined;
  readonly excludeNamespace?: readonly string[] | undefined;
  readonly namespace: string;
  readonly image: string;
  readonly schedule: string;
  /** The maximum age as it was typed, and in milliseconds. */
  readonly maxAge: string;
  readonly maxAgeMs: number;
  /**
   * The command-line options for `ordinal backup` and for `backup verify`, plus the retention and
   * helper pod options that apply to both.
   */
  readonly flags: Readonly<Record<'backup' | 'verify' | 'retention' | 'helper', readonly string[]>>;
  readonly verify: boolean;
  readonly s3Secret?: string | undefined;
  readonly resticSecret?: string | undefined;
  /** Present exactly if the target is in restic. */
  readonly resticImage?: string | undefined;
  readonly keySecret?: string | undefined;
  readonly pullSecret?: string | undefined;
  readonly podSecurity?: string | undefined;
  /** The cluster assigns the user IDs of pods. */
  readonly openshift?: boolean | undefined;
  readonly deleteRetained?: boolean | undefined;
}

/**
 * The name suffix of the CronJobs that check the age of backups. The Prometheus alert finds them by
 * this suffix.
 */
export const AGE_CHECK_SUFFIX = '-backup-age';
export const VERIFYING = '-backup-verify';
export const PRUNING = '-backup-prune';
export const VERIFIED_CHECK_SUFFIX = '-backup-verified';
export const HOUR_SECONDS = 3600;
const CRON_JOB_NAME_MAX = 52;
const NAMESPACE_NAME_MAX = 63;

export type SchedulePlan = ReturnType<typeof planBackupSchedule>;

/** Throws OrdinalError `ORD_INTEGRATION`. */
export function planBackupSchedule(wanted: BackupSchedule) {
  const { target, set = 'cluster/cluster', verify, resticImage } = wanted;
  const secrets = [wanted.s3Secret, wanted.resticSecret].flatMap((name) => name ?? []);
  checkCombination(wanted);
  const claim = /^pvc\/([a-z0-9][a-z0-9.-]*)$/.exec(target)?.[1];
  if (claim === undefined && !resticImage && !/^s3:\/\/[A-Za-z0-9]/.test(target)) {
    throw refusal(
      `a Job cannot write to ${target}`,
      'specify s3://bucket/prefix, restic:REPOSITORY or pvc/NAME',
    );
  }
  const [, type, own] = /^([a-z][a-z0-9.-]*)\/([a-z0-9][a-z0-9.-]*)$/.exec(set) ?? [];
  if (type === undefined || own === undefined) {
    throw refusal(`"${set}" is not the name of an application`, 'specify sts/web or oset/web');
  }
  const isNamespace = /^(ns|namespaces?)$/.test(type);
  const isWide = wanted.set === undefined || isNamespace || /^(release|helm)$/.test(type);
  const namespace = isNamespace ? own : wanted.namespace;
  const name = own.replaceAll('.', '-');
  if (!verify && wanted.flags.verify.length > 0) {
    throw refusal('--no-verify starts no copy', 'omit --run, --run-in and --without-isolation');
  }
  const has = (flag: string) =>
    wanted.flags.verify.some((argument) => argument.startsWith(`${flag}=`));
  if (has('--run-in') && !has('--run')) throw refusal('--run-in needs a command', 'add --run');
  // A namespace's schedule uses `backup` as the middle part, because repeating the namespace's name
  // could exceed the length limit.
  const scratch = verify ? `${namespace}-${isNamespace ? 'backup' : name}-verify` : undefined;
  if (
    (name + (resticImage ? PRUNING : AGE_CHECK_SUFFIX)).length > CRON_JOB_NAME_MAX ||
    (scratch ?? '').length > NAMESPACE_NAME_MAX
  ) {
    throw refusal(`the names that follow from ${set} are too long`, 'use `ordinal example backup`');
  }
  const location = claim === undefined ? target : '/backups/scheduled/';
  const periodSeconds = Math.max(wanted.maxAgeMs / 1000, HOUR_SECONDS);
  return { ...wanted, namespace, name, claim, location, scratch, isWide, secrets, periodSeconds };
}

function checkCombination({
  set,
  flags,
  resticImage,
  resticSecret,
  keySecret,
  excludeNamespace,
}: BackupSchedule) {
  if (set !== undefined && excludeNamespace)
    throw refusal(`--exclude-namespace cannot be used with ${set}`, 'use it with --all-namespaces');
  if (resticImage && !resticSecret)
    throw refusal('restic needs a password', 'add --restic-secret, with the key RESTIC_PASSWORD');
  if (resticImage ? keySecret : resticSecret) {
    const action = 'use --restic-secret for a restic: target, and --key-secret for any other';
    throw refusal('the Secret does not fit the target', action);
  }
  const ofOne = [...flags.backup, ...flags.verify].find((argument) =>
    /^--(run|before|after)\b/.test(argument),
  );
  if (set === undefined && ofOne) {
    const action = "omit it; pods can have hooks in Velero's annotations, and readiness probes";
    throw refusal(`${ofOne.split('=')[0]} would run in the pods of all applications`, action);
  }
}

const refusal = (message: string, action: string) =>
  new OrdinalError('ORD_INTEGRATION', message, { action });
