// `ordinal backup verify`: tries a backup, stores the result with it, and applies the retention.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import { apiGroupOf } from '../../../core/api/meta/group-kind.ts';
import {
  keyOf,
  nameOf,
  namespacedName,
  splitKey,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isSet } from '../../../core/api/ordinal/any-set.ts';
import { started } from '../../../core/api/ordinal/stopped-objects.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { withOutageRetries } from '../../../core/client/outage-retries.ts';
import { findCustomKind } from '../../../core/client/served-kinds.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { retryIfHelperLost } from '../../../core/volume-copy/start-again.ts';
import { knownObjectsOf } from '../../catalog/plan/data/known-objects.ts';
import { readDescription } from '../format/backup-description.ts';
import { DamagedBackup, scopeName, backupScopeOf, ignoreDamaged } from '../format/backup-format.ts';
import { recordedIdentity } from '../format/cluster-id.ts';
import {
  commandFailureOf,
  storeDamage,
  storeFailure,
  storeSuccess,
} from '../format/verifications.ts';
import { ownerOfSets } from '../objects/operated-objects.ts';
import { CLAIM_SUBJECT, parseNonSetSubject, setKeyOf, type SetName } from '../objects/set-name.ts';
import type { ReadBackup } from '../read/read-backup.ts';
import { adaptToClusterStorage } from '../restore/claims/fit-storage.ts';
import { copiedSetsOf } from '../restore/copies/copy-risks.ts';
import { selectObjects } from '../restore/objects/restore-selection.ts';
import {
  openBackup,
  warnOfLeftOut,
  type OpenBackupOptions,
} from '../restore/request/open-backup.ts';
import { missingProbeCaveat } from '../restore/waiting/await-working.ts';
import { removeExpiredBackups } from '../retention/remove-old.ts';
import { hasRules, type RetentionPolicy } from '../retention/retention.ts';
import { openLocation } from '../storage/open-location.ts';
import { limitsOfCopy, refuseJoiningCopy, withLimitsOfCopy } from './copied-members.ts';
import { emptyDatabaseText, emptyVolumesText } from './plan/empty-databases.ts';
import type { ObservedPod } from './plan/server-crash.ts';
import {
  verdictOf,
  type MemberResult,
  type Observation,
  type VerificationVerdict,
} from './plan/verdict.ts';
import { newScratchName } from './scratch-namespace.ts';
import { runTrialCopy } from './try-copy.ts';
import { verificationScopeOf } from './verification-scope.ts';

export interface VerifyOptions extends OpenBackupOptions, RetentionPolicy {
  /** A shell command that has to succeed in every pod that has restored data. */
  readonly run?: string | undefined;
  /** `deploy/web`: the command runs in the pods of this workload instead. */
  readonly runIn?: string | undefined;
  /** A scratch namespace to use instead of a temporary one. */
  readonly newNamespace?: string | undefined;
  /**
   * The storage class of the copy's PVCs. If it is given, the copy may use up empty, statically
   * provisioned volumes.
   */
  readonly storageClass?: string | undefined;
  /** The namespaces that `--all-namespaces` skips. */
  readonly excludeNamespace?: readonly string[] | undefined;
  /** Start the copy even if it might reach the original. */
  readonly withoutIsolation?: boolean | undefined;
  /** Receives each member's result as soon as it is known. */
  readonly onMember?: (result: MemberResult) => void;
  /** Receives the pods of a copy that has not passed, with their logs, before it is deleted. */
  readonly onLogs?: (pods: readonly ObservedPod[]) => void;
  /** Receives the result at the end, whichever it is. */
  readonly onResult?: (result: VerifyResult) => void;
}

export interface VerifyResult {
  /** Undefined if no backup could be opened. */
  backup?: string;
  result: VerificationVerdict['result'];
  reason?: string | undefined;
  members: readonly MemberResult[];
  /** How many volumes were restored. */
  volumes: number;
  /** Clauses that say what the result does not cover. */
  notExamined: string[];
}

/** What is known so far. An error may end the verification at any step. */
interface Findings {
  readonly report: VerifyResult;
  /** The names of the PVCs on whose data the copy has failed. */
  failedClaims: readonly string[];
}

/**
 * Throws unless the backup has passed: OrdinalError `ORD_VERIFY` or `ORD_BACKUP_DAMAGED` if it has
 * failed, and otherwise `ORD_VERIFY_INCONCLUSIVE` or the error that was in the way.
 */
export async function verifyBackup(
  cluster: OpenCluster,
  options: VerifyOptions,
): Promise<VerifyResult> {
  if (options.runIn !== undefined && options.run === undefined)
    throw new OrdinalError('ORD_VERIFY', '--run-in needs a command', { action: 'add --run' });
  const report: VerifyResult = { result: 'inconclusive', members: [], volumes: 0, notExamined: [] };
  try {
    await verifyAndStore(withOutageRetries(cluster, operationContextOf(options)), options, {
      report,
      failedClaims: [],
    });
    return report;
  } catch (error) {
    if (isDamage(error)) report.result = 'failed';
    report.reason ??= errorMessage(error);
    throw error;
  } finally {
    options.onResult?.(report);
  }
}

const isDamage = (error: unknown): error is OrdinalError =>
  error instanceof OrdinalError && error.code === 'ORD_BACKUP_DAMAGED';

async function verifyAndStore(cluster: OpenCluster, options: VerifyOptions, findings: Findings) {
  const work = operationContextOf(options);
  const { report } = findings;
  const source = { ...options, allowFailed: true, isRehearsal: true };
  const opened = await openBackup(cluster, source).catch(async (error: unknown) => {
    if (!(error instanceof DamagedBackup)) throw error;
    report.backup = error.backup;
    throw await storeUnreadable(error, options);
  });
  const { backup, place } = opened;
  const { name, info } = backup;
  report.backup = name;
  const set = opened.set ?? (await subjectOf(cluster, backup));
  checkSubject(set, backup, options);
  warnOfLeftOut(backup, set, work);
  const subject = { place, backup: name, scope: scopeName(setKeyOf(set)) };
  const affecting = (claims: readonly string[]) => {
    const keys = claims.map((claim) => `${set.namespace}/${claim}`);
    const records = info.volumes?.filter(({ claim }) => keys.includes(claim));
    const isCovered = (scope: string) =>
      !info.set || [backupScopeOf(name), ...(info.covers ?? [])].includes(scope);
    const affected = records?.flatMap(({ scopes }) => scopes).filter(isCovered) ?? info.covers;
    return { ...subject, affected };
  };
  const attempt = (own: OperationContext) =>
    examine(cluster, { ...options, backup, original: set, findings }, own);
  await retryIfHelperLost(work, attempt).catch(async (error: unknown) => {
    if (isDamage(error)) {
      const { file = '' } =
        [error, error.cause].find((cause) => cause instanceof DamagedBackup) ?? {};
      const claims = backup.volumes
        .filter(({ files }) => files.includes(file))
        .map(({ claim }) => claim);
      throw await storeDamage({ ...affecting(claims), namespace: set.namespace }, error, work);
    }
    if (report.result !== 'failed') throw error;
    throw await storeFailure(affecting(findings.failedClaims), report.reason!, errorOf(report));
  });
  const earlier = options.run === undefined && (await commandFailureOf(subject));
  if (earlier) {
    const reason = `${earlier.reason} earlier, and only a pass with --run takes that back`;
    Object.assign(report, { result: 'failed', reason });
    throw await storeFailure({ ...subject, ...earlier }, earlier.reason, errorOf(report));
  }
  report.result = 'passed';
  await storeSuccess(subject, work);
  await removeExpiredBackups(
    place,
    {
      name,
      info,
      here: recordedIdentity(info),
      policy: options,
      client: cluster.client,
      source: options.from.replace(`/${name}`, ''),
    },
    work,
  );
}

/** Throws unless the copy has passed. */
async function examine(
  cluster: OpenCluster,
  options: VerifyOptions & { backup: ReadBackup; original: SetName; findings: Findings },
  work: OperationContext,
): Promise<void> {
  const { backup, original, findings, newNamespace: namespace = newScratchName() } = options;
  const { report } = findings;
  const inClass =
    options.storageClass === undefined
      ? backup
      : await adaptToClusterStorage(cluster.client, backup, {
          storageClass: options.storageClass,
          set: original,
          warn: () => {},
        });
  // The copy of a stopped set is started, or nothing would look at its data.
  const startable = { ...inClass, objects: inClass.objects.map(started) };
  const selected = selectObjects(startable, { set: original, newNamespace: namespace });
  const parts = verificationScopeOf(selected, original, options.runIn);
  const sets = copiedSetsOf(parts.wanted, backup.objects);
  if (options.withoutIsolation)
    await refuseJoiningCopy(cluster.client, { sets, backup, wanted: parts.wanted }, work);
  report.notExamined =
    parts.notStarted.length > 0 ? [`not started: ${parts.notStarted.join(', ')}`] : [];
  for (const { object, volume } of parts.unused) {
    await backup.reader.check(volume!, work);
    report.notExamined.push(
      `no pod of the copy uses PVC ${nameOf(object)}, so only its checksums were checked`,
    );
  }
  const { doubts, emptyVolumes } = emptyDataOf(backup, parts.workloads, original.namespace);
  report.notExamined.push(...emptyVolumes);
  const onSeen = (seen: Observation) => {
    const verdict = withLimitsOfCopy(verdictOf(seen, doubts), { sets, seen }, options.run);
    const { result, reason, culprits = [] } = verdict;
    Object.assign(report, { reason, members: seen.members, volumes: seen.claims.length });
    if (result === 'passed') {
      report.notExamined.push(...limitsOfCopy(sets));
      const weakness = missingProbeCaveat(seen.working.filter((pod) => claimNames(pod).length > 0));
      if (weakness && options.run === undefined)
        report.notExamined.push(`${weakness}; add --run with a command that reads it`);
      return;
    }
    report.result = result;
    const failing = seen.pods.filter(({ pod }) => culprits.includes(nameOf(pod)));
    const claims = failing.flatMap(({ pod }) => claimNames(pod));
    // If the command failed in a pod without PVCs, it is unknown whose data is wrong, so all PVCs
    // count as failed.
    findings.failedClaims = claims.length > 0 ? claims : seen.claims;
    options.onLogs?.(failing.length > 0 ? failing : seen.pods);
    throw errorOf(report);
  };
  const onCaveat = (clause: string) => void report.notExamined.push(clause);
  await runTrialCopy(cluster, { ...options, ...parts, namespace, onSeen, onCaveat }, work);
}

/** `workloads` are those of the copy, and `namespace` is that of the original. */
function emptyDataOf(
  { objects, info }: ReadBackup,
  workloads: readonly KubernetesObject[],
  namespace: string,
): { doubts: string[]; emptyVolumes: string[] } {
  const records = (info.volumes ?? []).filter(({ claim }) => claim.startsWith(`${namespace}/`));
  const stored = {
    known: knownObjectsOf(objects),
    fileCounts: new Map(
      records.map(({ claim, measure }) => [splitKey(claim).name, measure?.files]),
    ),
  };
  const doubts: string[] = [];
  const emptyVolumes: string[] = [];
  for (const workload of workloads) {
    const original = { ...workload, metadata: { ...workload.metadata, namespace } };
    const doubt = emptyDatabaseText(original, stored);
    const remark = emptyVolumesText(original, stored);
    if (doubt) doubts.push(doubt);
    else if (remark) emptyVolumes.push(remark);
  }
  return { doubts, emptyVolumes };
}

function errorOf({ backup, result, reason }: VerifyResult): OrdinalError {
  if (result === 'failed')
    return new OrdinalError(
      'ORD_VERIFY',
      `the backup ${backup} failed its verification: ${reason}`,
    );
  const action =
    'remove the cause and verify again; if the application needs other workloads, back up and verify its release or namespace';
  const message = `the backup ${backup} could not be verified: ${reason}`;
  return new OrdinalError('ORD_VERIFY_INCONCLUSIVE', message, { action });
}

/**
 * Records a failed verification for the whole backup, because nothing can be restored if its
 * objects are damaged.
 */
async function storeUnreadable(error: DamagedBackup, options: VerifyOptions) {
  const { backup } = error;
  const work = operationContextOf(options);
  const { place } = await openLocation(options.from, options.environment ?? {}, work);
  const { info } = (await readDescription(place, backup).catch(ignoreDamaged)) ?? {};
  const affected = info?.set ? info.covers : info?.volumes?.flatMap(({ scopes }) => scopes);
  const subject = { place, backup, scope: backupScopeOf(backup), affected };
  return await storeDamage({ ...subject, namespace: undefined }, error, work);
}

function checkSubject(set: SetName, { name, info }: ReadBackup, policy: RetentionPolicy): void {
  if (set.kind === CLAIM_SUBJECT) {
    const action = `name the workload that uses it: ${quotedCommand('ordinal', 'backup', 'verify', 'SOURCE', 'sts/web')}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', 'a PVC cannot be verified by itself', { action });
  }
  // A success for one set says nothing about the other sets in the same backup.
  if (hasRules(policy) && setKeyOf(set) !== info.set) {
    const message = `--keep needs a verification of the whole backup, and ${name} covers ${info.set ?? 'the whole cluster'}`;
    const action = 'omit --keep, or verify the set or database that was backed up';
    throw new OrdinalError('ORD_VERIFY', message, { action });
  }
}

/** What was backed up, or the only set in the backup of a cluster. */
async function subjectOf({ client }: OpenCluster, backup: ReadBackup): Promise<SetName> {
  const [namespace = '', word = ''] = backup.info.set?.split('/') ?? [];
  const other = backup.info.covers && parseNonSetSubject(word.replace('.', '/'), namespace);
  if (other) return other;
  const sets = backup.objects.filter(isSet);
  const owner = ownerOfSets(backup.objects);
  const object = owner ?? (sets.length === 1 ? sets[0] : undefined);
  const custom = owner && (await findCustomKind(client, `${owner.kind}.${apiGroupOf(owner)}`));
  if (object && (custom || !owner)) {
    const place = namespacedName(object);
    return { kind: object.kind, ...place, ...(custom && { custom }) };
  }
  const message = owner
    ? `this cluster does not serve the kind of ${owner.kind} ${keyOf(owner)}`
    : `backup verify checks one application, and the backup ${backup.name} contains ${sets.length} sets`;
  const action = owner
    ? 'install its operator'
    : `name one: ${quotedCommand('ordinal', 'backup', 'verify', 'SOURCE', 'sts/web')}`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}
