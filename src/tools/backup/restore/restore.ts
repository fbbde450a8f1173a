// Restores what a backup has and the cluster lacks, or the data of a running set or of one member.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { hasKeptData } from '../../../core/api/ordinal/restore-marks.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { withOutageRetries } from '../../../core/client/outage-retries.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { isClaim } from '../objects/stored-objects.ts';
import { missingFromNamespace } from '../objects/namespace-facts.ts';
import { warnOfFewerMembers } from './fewer-members.ts';
import { openBackup, warnOfLeftOut } from './open-backup.ts';
import { objectWithDependents } from '../objects/operated-objects.ts';
import type { ReplaceOptions } from './in-place/previous-data.ts';
import type { ReadBackup } from '../format/read-backup.ts';
import { warnOfMissingRelease } from './objects/release-hint.ts';
import { replaceData } from './in-place/replace-data.ts';
import { assertClaimsStillExist } from './claims/claim-identity.ts';
import { reportOwners } from './report-owners.ts';
import { adaptToClusterStorage } from './claims/fit-storage.ts';
import { isOnlyOperatedMember } from './in-place/operated-sets.ts';
import { restoreInPlace } from './in-place/restore-in-place.ts';
import { missingMembers, restoreMember } from './in-place/restore-member.ts';
import { restoreObjects } from './objects/restore-objects.ts';
import { objectsToRestore } from './isolated/isolated-objects.ts';
import type { SetName } from '../objects/set-name.ts';
import { isSet } from '../objects/set-objects.ts';
import { memberClaimParts } from '../../../core/api/ordinal/members.ts';
import { retryIfHelperLost } from '../../../core/volume-copy/start-again.ts';
import { awaitOperators, readOperatorManagedObjects } from './operators/await-operators.ts';
import { withoutExcluded, type Exclusions } from './objects/excluded-objects.ts';
import { finishedJobsOf } from '../objects/stored-jobs.ts';
import { refuseInvalidOptions } from './invalid-options.ts';
import { withIsolation, type CopyIsolation } from './isolated/isolate-copy.ts';
import { takePrecautions, type PrecautionOptions } from './precautions/take-precautions.ts';
import { refuseUnmountedClaims } from './claims/unmounted-claims.ts';
import { withEarlierCopy } from './copies/earlier-copy.ts';
import { openRefresh } from './copies/open-refresh.ts';

export interface RestoreOptions extends ReplaceOptions, Exclusions, PrecautionOptions {
  readonly newName?: string | undefined;
  readonly newNamespace?: string | undefined;
  /** For the PVCs and claim templates that are created: `OLD=NEW`, or a class for all others. */
  readonly storageClass?: string | readonly string[] | undefined;
  /** Replace the data of the running application, or with `newNamespace` that of its copy there. */
  readonly inPlace?: boolean | undefined;
}

export interface RestoreResult {
  /** The name of the backup. */
  readonly backup: string;
  /** The members whose data was restored in place, separated by commas. */
  readonly member?: string;
  /** How many objects were created. */
  readonly made: number;
  /** How many objects already existed. */
  readonly kept: number;
  /** How many of the created PVCs were filled with data. */
  readonly volumes: number;
  /** False if the cluster already had everything, so that no data and no object was written. */
  readonly hasWritten: boolean;
  /** What the namespace had and the backup does not contain, such as `CronJob/backup`. */
  readonly toApplyAgain: readonly string[];
  /** In the restore of a cluster, the older backups from which some namespaces have come. */
  readonly olderBackups?: readonly string[];
  /** If nothing was written to an existing copy: how to give it the data of the backup. */
  readonly toRefresh?: string;
  /** Present for an isolated copy. */
  readonly isolation?: CopyIsolation;
}

/**
 * Restores all that it can. If anything is left, it reports each object to `warn` and throws
 * OrdinalError. Calling it again continues with what is missing.
 */
export async function restore(given: OpenCluster, options: RestoreOptions): Promise<RestoreResult> {
  const work = operationContextOf(options);
  const cluster = withOutageRetries(given, work);
  const opened = await openForRestore(cluster, options);
  const { claims, ...result } = await restoreAsAsked(cluster, opened, work);
  await assertClaimsStillExist(cluster.client, claims, result.member && result.backup);
  for (const warning of opened.afterwards) work.warn(warning);
  return result;
}

/**
 * A result before its final check. `claims` has the live PVCs to check, whether they were written
 * or kept.
 */
type Unchecked = RestoreResult & { readonly claims: readonly PersistentVolumeClaim[] };

async function restoreAsAsked(
  cluster: OpenCluster,
  { backup, set, parts, refusals, options }: Awaited<ReturnType<typeof openForRestore>>,
  work: OperationContext,
): Promise<Unchecked> {
  const { ordinal } = options;
  const inPlace = {
    backup: backup.name,
    made: 0,
    kept: 0,
    volumes: 0,
    hasWritten: true,
    toApplyAgain: [],
  };
  if (set && options.inPlace) {
    const { members, made, claims } = await restoreInPlace(
      cluster,
      { backup, subject: set, options },
      work,
    );
    return { ...inPlace, made, claims, member: members.join(', ') };
  }
  if (set && ordinal !== undefined) {
    const own = setOfMember(backup, set, ordinal);
    const { name, claims } = await retryIfHelperLost(work, (attempt) =>
      restoreMember(cluster, { backup, set: own, ordinal, options }, attempt),
    );
    return { ...inPlace, claims, member: name };
  }
  const results: Unchecked[] = [];
  const failures: OrdinalError[] = [];
  for (const part of parts) {
    try {
      results.push(
        await retryIfHelperLost(work, (attempt) =>
          restorePart(cluster, { backup: part, set, options }, attempt),
        ),
      );
    } catch (error) {
      if (work.signal.aborted || !(error instanceof OrdinalError)) throw error;
      // If the PVCs already exist, the user may have chosen the wrong cluster, so nothing more is
      // created.
      if (error.code === 'ORD_RESTORE_EXISTS') throw error;
      if (failures.push(error) > 1) work.warn(error.message);
    }
  }
  const [failure] = [...failures, ...refusals];
  if (failure) throw failure;
  return results.reduce(withOlder);
}

const withOlder = (sum: Unchecked, older: Unchecked): Unchecked => ({
  ...sum,
  made: sum.made + older.made,
  kept: sum.kept + older.kept,
  volumes: sum.volumes + older.volumes,
  hasWritten: sum.hasWritten || older.hasWritten,
  claims: [...sum.claims, ...older.claims],
  olderBackups: [...(sum.olderBackups ?? []), older.backup],
});

/**
 * Checks the options, and reports what the user should know before anything is changed. Returns the
 * options to carry out.
 */
export async function openForRestore(cluster: OpenCluster, options: RestoreOptions) {
  refuseInvalidOptions(options);
  let isSmaller = false;
  const opened = await openParts(cluster, options, () => (isSmaller = true));
  const afterwards = await takePrecautions(
    cluster.client,
    { ...opened, isSmaller },
    operationContextOf(options),
  );
  return { ...opened, afterwards };
}

async function openParts(cluster: OpenCluster, options: RestoreOptions, onSmaller: () => void) {
  const work = operationContextOf(options);
  const isOriginal = options.newName === undefined && options.newNamespace === undefined;
  const refreshed = options.inPlace ? options.newNamespace : undefined;
  const {
    backup: whole,
    set,
    split = (one: ReadBackup) => [one],
    refusals = [],
  } = await openBackup(cluster, {
    ...options,
    mayContinue: isOriginal || !!refreshed,
    refreshed,
    onSmaller,
  });
  const backup = { ...whole, objects: withoutExcluded(whole.objects, options, work.warn) };
  for (const part of split(backup)) warnOfLeftOut(part, set, work);
  if (set && refreshed) {
    const copy = await openRefresh(cluster, { backup, set, namespace: refreshed, options }, work);
    await reportOwners(cluster.client, copy, work);
    await warnOfFewerMembers(cluster.client, { ...copy, subject: copy.set }, work);
    return { ...copy, parts: [copy.backup], refusals };
  }
  if (isOriginal) await reportOwners(cluster.client, { backup, set }, work);
  if (isOriginal && options.ordinal === undefined)
    await warnOfFewerMembers(cluster.client, { backup, subject: set, options }, work);
  const replacing = { set, backup, parts: [backup], refusals };
  const { ordinal } = options;
  // An operator rejects one member with another identity, unless its records are restored too.
  if (
    set &&
    ordinal !== undefined &&
    (await isOnlyOperatedMember(cluster.client, setOfMember(backup, set, ordinal), ordinal))
  ) {
    work.warn('this is the only member of its database, so it is restored as with --in-place');
    return { ...replacing, options: { ...options, ordinal: undefined, inPlace: true } };
  }
  if (options.inPlace || ordinal !== undefined) return { ...replacing, options };
  const parts = split(
    await adaptToClusterStorage(cluster.client, backup, { ...options, set, ...work }),
  );
  for (const part of parts) warnOfFinishedJobs(part, set, work);
  return { set, backup, parts, refusals, options };
}

function warnOfFinishedJobs(
  { info, objects }: ReadBackup,
  set: SetName | undefined,
  work: OperationContext,
) {
  const near = new Set((set ? [set.namespace] : objects.map(namespaceOf)).map(finishedJobsOf));
  for (const { what, reason } of info.notes ?? [])
    if (near.has(what)) work.warn(`${what}: ${reason}`);
}

interface Part {
  readonly backup: ReadBackup;
  readonly set: SetName | undefined;
  readonly options: RestoreOptions;
  readonly adviceToReplace?: string | undefined;
}

async function restorePart(cluster: OpenCluster, part: Part, work: OperationContext) {
  const { backup, set, options } = part;
  const { isolated, newNamespace: namespace, mayReachOriginal } = options;
  if (options.newName === undefined && namespace === undefined)
    return await restoreMissing(cluster, part, work);
  const wanted = objectsToRestore(backup, { ...options, set });
  const create = (source: ReadBackup, adviceToReplace: string | undefined) =>
    restoreMissing(cluster, { ...part, backup: source, adviceToReplace }, work);
  return await withEarlierCopy(cluster.client, { backup, wanted, options }, (advice) => {
    if (!isolated || namespace === undefined) return create(backup, advice);
    const copy = { backup, wanted, namespace, mayReachOriginal };
    return withIsolation(cluster, { copy, work }, (source) => create(source, advice));
  });
}

async function restoreMissing(
  cluster: OpenCluster,
  { backup, set, options, adviceToReplace }: Part,
  work: OperationContext,
): Promise<Unchecked> {
  const selected = objectsToRestore(backup, { ...options, set });
  const isCopy = options.newName !== undefined || options.newNamespace !== undefined;
  const { members, claims, kept } = await missingMembers(cluster, {
    backup,
    wanted: isCopy ? [] : selected,
  });
  const wanted = selected.filter(({ object }) => !isClaim(object) || !claims.has(keyOf(object)));
  const ignorePlacement = options.ignorePlacement === true;
  const { suspend } = options;
  const objects = selected.flatMap(({ object, skipped }) =>
    skipped?.by === 'isolation' ? [] : object,
  );
  const before = await readOperatorManagedObjects(cluster.client, objects);
  const counts = await restoreObjects(
    cluster,
    { backup, wanted, ignorePlacement, suspend, adviceToReplace, isOriginal: !isCopy },
    work,
  );
  const created =
    members.length > 0
      ? await replaceData(
          cluster,
          { backup, members, suspend, ignorePlacement, kept: kept.map(nameOf) },
          work,
        )
      : [];
  // A GitOps tool may have applied another manifest while the volumes were filled.
  await refuseUnmountedClaims(cluster.client, selected, 'the restored data is not in use');
  const filled = created.filter((claim) => !hasKeptData(claim)).length;
  if (kept.length > 0) {
    const names = members.map(({ member }) => member.name).join(', ');
    work.warn(`only the missing PVCs of ${names} were restored; the other PVCs keep their data`);
  }
  if (!isCopy && (set ?? backup.info.set)) {
    await warnOfMissingRelease(cluster.client, { backup, restored: objects }, work);
  }
  const [volumes, hasWritten] = [counts.volumes + filled, counts.hasWritten || members.length > 0];
  // If no data was written, a healthy status from before the restore is still valid.
  const operated = { objects, before: volumes > 0 ? before : undefined };
  if (hasWritten) await awaitOperators(cluster.client, operated, work);
  const [namespace] = backup.info.set?.split('/') ?? [];
  const facts = isCopy ? undefined : backup.namespace;
  return {
    backup: backup.name,
    made: counts.made + created.length,
    kept: counts.kept + kept.length,
    claims: [...counts.claims, ...created, ...kept],
    volumes,
    hasWritten,
    ...(!hasWritten && adviceToReplace && { toRefresh: adviceToReplace }),
    toApplyAgain:
      namespace && facts ? await missingFromNamespace(cluster.client, namespace, facts) : [],
  };
}

/**
 * Returns the set that has the member with this ordinal. For an operator's object, it searches that
 * object's sets.
 */
export function setOfMember(backup: ReadBackup, named: SetName, ordinal: number): SetName {
  if (!named.custom) return named;
  const objects = objectWithDependents(backup.objects, named);
  const claims = objects.filter(isClaim).map(nameOf);
  const sets = objects
    .filter(isSet)
    .filter((set) => claims.some((one) => memberClaimParts(one, set)?.ordinal === `${ordinal}`));
  const [only] = sets;
  if (only && sets.length === 1) {
    return { kind: only.kind, namespace: named.namespace, name: nameOf(only) };
  }
  const what = `${named.kind} ${named.namespace}/${named.name}`;
  if (!only) {
    const message = `the backup ${backup.name} has no data of a member ${ordinal} of ${what}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message);
  }
  const names = sets.map((set) => `${set.kind.toLowerCase()}/${nameOf(set)}`).join(', ');
  const message = `several sets of ${what} have a member ${ordinal}`;
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action: `name one of them: ${names}` });
}
