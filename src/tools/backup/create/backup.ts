// Backs up the objects of a set or a cluster, and the data of their PVCs, while everything runs.
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import { keyOf, uidOf } from '../../../core/api/meta/object.ts';
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Environment } from '../../../core/client/connection/proxy.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { withOutageRetries } from '../../../core/client/outage-retries.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { retryIfHelperLost } from '../../../core/volume-copy/start-again.ts';
import { readMissingClaimWarnings } from '../../../core/workload/stopped-claims.ts';
import type { LeftOutItem } from '../format/backup-format.ts';
import type { EncryptionOptions } from '../format/encryption.ts';
import { isClaimIncomplete } from '../format/left-out.ts';
import { coveredScopes } from '../objects/named-objects.ts';
import { readNamespaceFacts } from '../objects/namespace-facts.ts';
import { restoreHookWarnings } from '../objects/restore-hooks.ts';
import { withoutOutdatedMemberRevisions } from '../objects/rollouts.ts';
import { isSetName, readBackupSubject, setKeyOf } from '../objects/set-name.ts';
import { isPattern } from '../plan/namespace-patterns.ts';
import type { RetentionPolicy } from '../retention/retention.ts';
import { explainFullTarget } from '../storage/full-target.ts';
import { openLocation } from '../storage/open-location.ts';
import { backUpClaims, type ClaimsBackup } from './backup-claims.ts';
import { examineDatabases } from './databases/examine-databases.ts';
import type { BackupHooks } from './hooks/plan-hooks.ts';
import { backupObjects } from './objects/backup-objects.ts';
import { withoutUnstorableNamespaces } from './objects/unfit-namespaces.ts';
import { withoutCredentials } from './objects/without-credentials.ts';
import { withFullSnapshotsIfNeeded } from './snapshots/omitted-files.ts';
import type { Outages } from './stopped/member-down.ts';
import { readUnreadyScopes } from './unready-workloads.ts';
import { describeExclusions } from './writing/excluded-data.ts';
import type { BackupOutput } from './writing/part-writer.ts';
import { writeBackup, type BackupContent } from './writing/write-backup.ts';

export interface BackupOptions
  extends Partial<OperationContext>, EncryptionOptions, RetentionPolicy, BackupHooks {
  /** A file, a folder, `s3://bucket/prefix` or `restic:REPOSITORY`. */
  readonly to: string;
  /** `sts/web`, `mongodb/shop`, `deploy/web`, `release/shop` or `ns/shop`. Default: everything. */
  readonly set?: string | undefined;
  /** The namespaces to leave out of the backup of a whole cluster, or patterns such as `pr-*`. */
  readonly excludeNamespace?: readonly string[] | undefined;
  /** Stop one member at a time to copy its volumes, instead of taking snapshots. */
  readonly withoutSnapshots?: boolean | undefined;
  /** Stop members only where a volume cannot have snapshots. */
  readonly allowDowntime?: boolean | undefined;
  /**
   * Environment variables, as in `process.env`. They provide the S3 endpoint and credentials, and
   * the settings of restic.
   */
  readonly environment?: Environment;
}

export interface BackupResult {
  readonly name: string;
  readonly objects: number;
  /** The compressed size of the volumes' data. */
  readonly bytes: number;
  /** The part of `bytes` that no earlier backup had. */
  readonly newBytes: number;
  readonly seconds: number;
  /** What could not be read. If this is not empty, the backup is partial. */
  readonly leftOut: readonly LeftOutItem[];
  /** The UIDs of the PVCs whose data is complete in the backup. */
  readonly claims: readonly string[];
  /** What the backup has stopped and has not become ready again, such as `pod shop/db-0`. */
  readonly down?: readonly string[];
}

/**
 * Throws OrdinalError, and then leaves nothing behind. Neither a partial backup nor a member that
 * stays down makes it throw.
 */
export async function backup(given: OpenCluster, options: BackupOptions): Promise<BackupResult> {
  if (options.set !== undefined && options.excludeNamespace?.length) {
    const message = `--exclude-namespace is for the whole cluster, and cannot be used with ${options.set}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'remove one of the two' });
  }
  const work = withoutRepeatedWarnings(operationContextOf(options));
  const cluster = withOutageRetries(given, operationContextOf(options));
  const outages: Outages = new Map();
  const result = await retryIfHelperLost(work, (attempt) =>
    backUpOnce(cluster, { ...options, outages }, attempt),
  );
  const down = [...outages.values()].map(({ title }) => title);
  return down.length > 0 ? { ...result, down } : result;
}

type Attempt = BackupOptions & { readonly outages: Outages };

async function backUpOnce(cluster: OpenCluster, options: Attempt, work: OperationContext) {
  const { to: target, set: words, environment = {} } = options;
  const set = words === undefined ? undefined : await readBackupSubject(words, cluster);
  const { place, backup: named } = await openLocation(
    target,
    environment,
    operationContextOf(options),
  );
  if (named !== undefined) {
    const action =
      'name the folder or bucket that contains it; a new backup gets a name of its own';
    throw new OrdinalError('ORD_BACKUP_NAME', `${target} is the name of a backup`, { action });
  }
  const { objects, notes, divided, excluded, ...read } = await withoutUnstorableNamespaces(
    withoutCredentials(await backupObjects(cluster, set, options.excludeNamespace), options),
    { isCluster: !set },
  );
  for (const { what, reason } of notes) work.warn(`${what}: ${reason}`);
  for (const warning of restoreHookWarnings(objects)) work.warn(warning);
  for (const warning of await readMissingClaimWarnings(cluster.client, objects)) work.warn(warning);
  warnOfExclusions(excluded, options, work);
  const startMs = monotonicMs(systemClock);
  let leftOut: LeftOutItem[] = [];
  let stored: string[] = [];
  const collect = async (output: BackupOutput, mayOmit: boolean): Promise<BackupContent> => {
    const readFacts = () =>
      set && readNamespaceFacts(cluster.client, { namespace: set.namespace, stored: objects });
    const facts = output.idleWork?.add(readFacts) ?? readFacts;
    const continuesAfterFailure = !set || set.kind === 'Namespace';
    const wanted = { objects, output, mayOmit, continuesAfterFailure, options };
    const { missing, absent, ...data } = await collectData(cluster, wanted, work);
    leftOut = [...read.leftOut, ...missing.values(), ...absent, ...output.leftOut.values()];
    const isStored = (key: string) =>
      output.measures.has(key) && !isClaimIncomplete({ leftOut }, key);
    stored = objects.filter((object) => isClaim(object) && isStored(keyOf(object))).map(uidOf);
    for (const { what, reason } of leftOut) work.warn(`left out: ${what}: ${reason}`);
    const allNotes = [...notes, ...data.notes];
    const unready = await readUnreadyScopes(cluster.client, objects);
    const details = {
      ...(unready.length > 0 && { unready }),
      ...(allNotes.length > 0 && { notes: allNotes }),
      ...(missing.size > 0 && { claimsWithoutData: [...missing.keys()] }),
      ...(excluded.length > 0 && { excluded }),
      ...(divided.length > 0 && { divided }),
      ...(set &&
        !isSetName(set) &&
        !set.custom && { setKind: set.kind, covers: coveredScopes(objects) }),
    };
    const current = await withoutOutdatedMemberRevisions(cluster.client, objects);
    const lacksDatabase = absent.length > 0;
    return { objects: current, leftOut, details, lacksDatabase, namespace: await facts() };
  };
  const wanted = { ...options, cluster, source: target, set: set && setKeyOf(set) };
  const written = await withFullSnapshotsIfNeeded(({ mayOmit }) =>
    writeBackup(place, { ...wanted, collect: (output) => collect(output, mayOmit) }, work),
  ).catch((error: unknown) => {
    throw explainFullTarget(error, target);
  });
  const seconds = (monotonicMs(systemClock) - startMs) / 1000;
  return { ...written, objects: objects.length, seconds, leftOut, claims: stored };
}

interface WantedData extends Pick<
  ClaimsBackup,
  'objects' | 'output' | 'mayOmit' | 'continuesAfterFailure'
> {
  readonly options: Attempt;
}

/** In the result, `missing` has the PVCs without data, and `absent` those without a database. */
async function collectData(
  cluster: OpenCluster,
  { options, ...wanted }: WantedData,
  work: OperationContext,
) {
  const { objects, output } = wanted;
  const subject = { objects, hooks: options, helper: output.volumes.helper };
  const databases = await examineDatabases(cluster, subject, work);
  const claims = {
    ...wanted,
    withoutSnapshots: options.withoutSnapshots === true,
    allowDowntime: options.allowDowntime === true,
    hooks: options,
    outages: options.outages,
    databases,
  };
  const missing = await backUpClaims(cluster, claims, work);
  const exclusions = describeExclusions(objects.filter(isClaim), output);
  for (const { what, reason } of exclusions.notes) work.warn(`${what}: ${reason}`);
  for (const warning of exclusions.warnings) work.warn(warning);
  const absent = databases.conclude(output.measures);
  return { missing, absent, notes: [...exclusions.notes, ...databases.notes] };
}

function warnOfExclusions(
  excluded: readonly string[],
  options: BackupOptions,
  work: OperationContext,
) {
  for (const name of excluded) work.warn(`namespace ${name} is excluded`);
  for (const name of options.excludeNamespace ?? [])
    if (!isPattern(name) && !excluded.includes(name))
      work.warn(`there is no namespace ${name} to exclude`);
}

/** Wraps `work` so that each warning is printed only once, even if the backup restarts. */
function withoutRepeatedWarnings(work: OperationContext): OperationContext {
  const printed = new Set<string>();
  const warn = (message: string) => {
    if (!printed.has(message)) work.warn(message);
    printed.add(message);
  };
  return { ...work, warn };
}
