// Restores the objects and volumes that a backup has and the cluster lacks, or creates a copy.
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import { hasKeptData } from '../../../core/api/ordinal/restore-marks.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { type OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { retryIfHelperLost } from '../../../core/volume-copy/start-again.ts';
import { missingFromNamespace } from '../objects/namespace-facts.ts';
import type { ReadBackup } from '../read/read-backup.ts';
import { markClaimsOfKilledRestore } from './claims/filled-claims.ts';
import { refuseUnmountedClaims } from './claims/unmounted-claims.ts';
import { withEarlierCopy } from './copies/earlier-copy.ts';
import { findMissingObjects } from './creation/missing-objects.ts';
import { warnOfMissingRelease } from './creation/release-hint.ts';
import { restoreObjects } from './creation/restore-objects.ts';
import type { UncheckedResult } from './creation/restore-result.ts';
import { replaceData } from './in-place/replace-data.ts';
import { missingMembers } from './in-place/restore-member.ts';
import { objectsToCreate, withIsolation } from './isolated/isolate-copy.ts';
import { objectsToRestore } from './isolated/isolated-objects.ts';
import type { ObjectToRestore } from './objects/restore-selection.ts';
import { withOriginals } from './plan/copy-record.ts';
import { isForCopy, selectionOf, type RestoreDecision } from './plan/decide-restore.ts';
import type { PreparedRestore } from './prepare/prepare-restore.ts';
import { awaitOperators, readOperatorManagedObjects } from './waiting/await-operators.ts';

export async function restoreMissing(
  cluster: OpenCluster,
  prepared: PreparedRestore,
  work: OperationContext,
): Promise<UncheckedResult> {
  const results: UncheckedResult[] = [];
  const failures: OrdinalError[] = [];
  for (const part of prepared.parts) {
    try {
      results.push(
        await retryIfHelperLost(work, (attempt) =>
          restorePart(cluster, { ...prepared, backup: part }, attempt),
        ),
      );
    } catch (error) {
      if (work.signal.aborted || !(error instanceof OrdinalError)) throw error;
      // If the PVCs already exist, the user may have chosen the wrong cluster, so nothing more is
      // created.
      if (error.code === 'ORD_RESTORE_EXISTS')
        throw await withMissingObjects(cluster, { ...prepared, backup: part }, error);
      if (failures.push(error) > 1) work.warn(error.message);
    }
  }
  const [failure] = [...failures, ...prepared.refusals];
  if (failure) throw failure;
  return results.reduce(withOlder);
}

/** The user may have wanted only an object back, and the advice to replace the data would harm. */
async function withMissingObjects({ client }: OpenCluster, part: Part, error: OrdinalError) {
  const { backup, decision } = part;
  if (isForCopy(decision)) return error;
  const wanted = objectsToRestore(backup, selectionOf(decision));
  const missing = await findMissingObjects(client, part, wanted);
  if (!missing) return error;
  return new OrdinalError(
    error.code,
    `${error.message}; these objects are missing: ${missing.names}`,
    {
      action: `${missing.advice}. Otherwise, ${error.action}`,
    },
  );
}

const withOlder = (sum: UncheckedResult, older: UncheckedResult): UncheckedResult => ({
  ...sum,
  made: sum.made + older.made,
  kept: sum.kept + older.kept,
  volumes: sum.volumes + older.volumes,
  hasWritten: sum.hasWritten || older.hasWritten,
  claims: [...sum.claims, ...older.claims],
  olderBackups: [...(sum.olderBackups ?? []), older.backup],
});

interface Part extends Pick<PreparedRestore, 'backup' | 'decision' | 'options'> {
  readonly adviceToReplace?: string | undefined;
}

async function restorePart(cluster: OpenCluster, part: Part, work: OperationContext) {
  const { backup, decision, options } = part;
  if (!decision.target) return await createMissing(cluster, part, work);
  const { namespace } = decision.to;
  const wanted = objectsToRestore(backup, selectionOf(decision));
  const create = (source: ReadBackup, adviceToReplace: string | undefined) =>
    createMissing(cluster, { ...part, backup: source, adviceToReplace }, work);
  return await withEarlierCopy(cluster.client, { ...part, wanted }, (advice) => {
    if (!decision.isolated || namespace === undefined) return create(backup, advice);
    const copy = { backup, wanted, namespace, mayReachOriginal: options.mayReachOriginal };
    return withIsolation(cluster, { copy, work }, (source) => create(source, advice));
  });
}

function withRecord(wanted: ObjectToRestore, { originals }: RestoreDecision): ObjectToRestore {
  const { object, volume } = wanted;
  const record = volume && originals.get(keyOf(object));
  return record ? { ...wanted, object: withOriginals(object, record) } : wanted;
}

async function createMissing(
  cluster: OpenCluster,
  { backup, decision, options, adviceToReplace }: Part,
  work: OperationContext,
): Promise<UncheckedResult> {
  const selected = (await objectsToCreate(cluster.client, backup, decision)).map((object) =>
    withRecord(object, decision),
  );
  const isCopy = isForCopy(decision);
  const withData = selected.flatMap(({ object, volume }) => (volume ? object : []));
  await markClaimsOfKilledRestore(cluster.client, withData, backup.name);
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
          { backup, decision, members, suspend, ignorePlacement, kept: kept.map(nameOf) },
          work,
        )
      : [];
  // A GitOps tool may have applied another manifest while the volumes were filled.
  await refuseUnmountedClaims(
    cluster.client,
    { wanted: selected, isCopy },
    'the restored data is not in use',
  );
  const filled = created.filter((claim) => !hasKeptData(claim)).length;
  if (kept.length > 0) {
    const names = members.map(({ member }) => member.name).join(', ');
    work.warn(`only the missing PVCs of ${names} were restored; the other PVCs keep their data`);
  }
  if (!isCopy && (decision.from.subject ?? backup.info.set)) {
    await warnOfMissingRelease(cluster.client, { backup, restored: objects }, work);
  }
  const volumes = counts.volumes + filled;
  const hasWritten = counts.hasWritten || members.length > 0;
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
