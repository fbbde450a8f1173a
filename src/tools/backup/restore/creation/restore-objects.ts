// Creates the selected objects of a backup. PVCs come first, with their data; what uses them is
// created when they are complete.
import type {
  OwnerReference,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { groupKindOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  titleOf,
  nameOf,
  namespacedName,
  namespaceOf,
  type KubernetesObject,
  keyOf,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isNotFound, StatusError } from '../../../../core/api/meta/status-error.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { RESTORING_ANNOTATION } from '../../../../core/api/ordinal/restore-marks.ts';
import { namespaces, persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { OrdinalError, errorMessage } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { emptinessIfUnbound } from '../../../../core/volume-guard/plan/reason.ts';
import { byNamespace } from '../../objects/claim-users.ts';
import { storedLabels } from '../../objects/namespace-facts.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import { namedVolumeOf } from '../../objects/plan/own-volume.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { BlockerOptions } from '../blockers/blockers.ts';
import { createClaimFromBackup } from '../claims/new-volumes.ts';
import { withExistingClasses, bindingOf } from '../claims/restore-class.ts';
import { claimFacts, existingClaimsError } from '../live/claim-facts.ts';
import { objectCreator, type ObjectCreator } from '../objects/create-objects.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { prepareForOperators } from '../operators/for-operators.ts';
import { treatmentOf, claimState } from '../plan/claim-state.ts';
import { restoreData } from './restore-data.ts';
import { restoreSteps } from './restore-order.ts';
import { RestoreQueue } from './restore-queue.ts';

export interface ObjectsRestore extends BlockerOptions {
  readonly backup: ReadBackup;
  readonly wanted: readonly ObjectToRestore[];
  readonly ignorePlacement: boolean;
  /** Owners that the objects name and that already exist in the cluster. */
  readonly owners?: readonly OwnerReference[];
  /**
   * True if the objects keep their original names. A live object with the name of their original
   * owner then counts as that owner.
   */
  readonly isOriginal?: boolean;
  /** For a copy: how to replace the data of PVCs that were restored before. */
  readonly adviceToReplace?: string | undefined;
  /** No PVC may take a volume that exists already. */
  readonly provisionsAll?: boolean;
}

interface RestoredObjects {
  readonly made: number;
  readonly kept: number;
  readonly volumes: number;
  readonly hasWritten: boolean;
  /** The live PVCs that have data, for the final check. */
  readonly claims: readonly PersistentVolumeClaim[];
}

/** Throws OrdinalError if any object is left, after it has restored all the others. */
export async function restoreObjects(
  cluster: OpenCluster,
  restore: ObjectsRestore,
  work: OperationContext,
): Promise<RestoredObjects> {
  const { backup, wanted: selected, owners = [], isOriginal } = restore;
  const { client } = cluster;
  const conflicts = await conflictsOf(cluster, selected, backup.name);
  if (conflicts.size > 0) throw existingClaimsError([...conflicts.values()]);
  const all = await withExistingClasses(client, prepareForOperators(selected), work);
  const wanted = all.filter(({ skipped }) => !skipped);
  work.signal.throwIfAborted();
  const maker = objectCreator(client, {
    backup: backup.name,
    owners,
    ...(isOriginal && { warn: work.warn }),
  });
  const queue = new RestoreQueue({ client, maker }, all, work);
  for (const { object, obstacle } of wanted) {
    const exists = !!obstacle && isClaim(object) && !!(await liveClaim(cluster, object));
    if (obstacle && !exists) queue.giveUp(object, obstacle);
  }
  const objects = wanted.filter(({ obstacle }) => !obstacle).map(({ object }) => object);
  const { before, claims, after } = restoreSteps(objects);
  await createNamespaces(cluster, { backup, objects }, work);
  await queue.create(before);
  await bindWithoutData(cluster, { wanted, queue, backup }, work);
  const volumeUse = restore.provisionsAll ? 'none' : isOriginal ? 'own-data' : 'empty';
  const { filled, failures, restored } = await restoreData(
    cluster,
    { ...restore, all, queue, volumeUse },
    work,
  );
  await queue.create([...claims, ...after]);
  await queue.finish();
  reportSkippedObjects(all, maker, work);
  const { left } = queue;
  const made = [...new Set([...maker.created, ...filled])].filter(
    (object) => !left.has(object),
  ).length;
  const hasWritten = maker.hasWritten || filled.size > 0;
  if (left.size === 0)
    return { made, kept: wanted.length - made, volumes: filled.size, hasWritten, claims: restored };
  for (const [object, reason] of left) work.warn(`not restored: ${titleOf(object)}: ${reason}`);
  throw incomplete(left, { total: wanted.length, cause: [...failures.values()][0] });
}

/**
 * Creates the PVCs that name a volume but have no data in the backup. Like PVCs with data, they
 * have to be bound to their own volume if possible.
 */
async function bindWithoutData(
  cluster: OpenCluster,
  {
    wanted,
    queue,
    backup,
  }: { wanted: readonly ObjectToRestore[]; queue: RestoreQueue; backup: ReadBackup },
  work: OperationContext,
): Promise<void> {
  const { client } = cluster;
  for (const { object, volume, obstacle } of wanted) {
    if (
      volume ||
      obstacle ||
      !isClaim(object) ||
      !namedVolumeOf(object) ||
      !emptinessIfUnbound(object)
    )
      continue;
    try {
      if (await liveClaim(cluster, object)) continue;
      const marks = { [RESTORING_ANNOTATION]: backup.name };
      await createClaimFromBackup(client, object, {
        ...(await bindingOf(client, object, work)),
        marks,
      });
    } catch (error) {
      work.signal.throwIfAborted();
      queue.giveUp(object, errorMessage(error));
    }
  }
}

/**
 * Maps each PVC of the backup to the live PVC of that name, if the live one may hold data. Such
 * data is never overwritten.
 */
export async function conflictsOf(
  { client }: OpenCluster,
  wanted: readonly ObjectToRestore[],
  backup: string,
): Promise<Map<KubernetesObject, PersistentVolumeClaim>> {
  const conflicts = new Map<KubernetesObject, PersistentVolumeClaim>();
  const withData = wanted.filter(({ volume, skipped }) => volume && !skipped);
  for (const claims of byNamespace(withData.map(({ object }) => object))) {
    const view = await viewNamespace(client, namespaceOf(claims[0]!));
    for (const claim of claims) {
      const facts = claimFacts(nameOf(claim), view);
      const { step } = treatmentOf(claimState(facts, backup));
      if (facts.live && step === 'refuse') conflicts.set(claim, facts.live);
    }
  }
  return conflicts;
}

async function liveClaim({ client }: OpenCluster, object: KubernetesObject) {
  const name = namespacedName(object);
  return await client.resource(persistentVolumeClaims).get(name).catch(ignoring(isNotFound));
}

/**
 * Creates the namespaces that are not in the backup. If one is refused, so are its objects, which
 * are reported.
 */
async function createNamespaces(
  { client }: OpenCluster,
  { backup, objects }: { backup: ReadBackup; objects: readonly KubernetesObject[] },
  { warn }: OperationContext,
) {
  const known = objects.filter((object) => groupKindOf(object) === '/Namespace').map(nameOf);
  for (const name of new Set(objects.map(namespaceOf))) {
    if (name === '' || known.includes(name)) continue;
    const isStored = backup.objects.some((object) => namespaceOf(object) === name);
    const labels = isStored ? storedLabelsOf(backup, name) : undefined;
    // On OpenShift, the namespace's annotations specify the user IDs that own the restored files.
    const { annotations } = storedNamespace(backup, name)?.metadata ?? {};
    const object = {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, ...(labels && { labels, annotations }) },
    };
    const isRefusal = (error: unknown) => error instanceof StatusError && error.code !== 401;
    const created = await client.resource(namespaces).create(object).catch(ignoring(isRefusal));
    if (created && isStored && !labels) {
      warn(
        `the namespace ${name} was created without labels, which this backup does not have`,
        `apply its Pod Security labels, quotas and backup schedule again`,
      );
    }
  }
}

const storedNamespace = ({ objects }: ReadBackup, name: string) =>
  objects.find((object) => groupKindOf(object) === '/Namespace' && nameOf(object) === name);

function storedLabelsOf(backup: ReadBackup, name: string) {
  const stored = storedNamespace(backup, name);
  return stored ? storedLabels(stored.metadata.labels ?? {}) : backup.namespace?.labels;
}

function reportSkippedObjects(
  all: readonly ObjectToRestore[],
  { created, differing }: ObjectCreator,
  { warn }: OperationContext,
): void {
  for (const { object, skipped, caveat } of all) {
    if (caveat && created.has(object)) warn(`${titleOf(object)} was created, but ${caveat}`);
    if (skipped?.by === 'machine') continue;
    if (skipped && (skipped.by !== 'operator' || object.kind === 'Job')) {
      warn(`${titleOf(object)} is not created here: ${skipped.reason}`);
    } else if (!skipped && isSet(object) && object.spec?.clusters) {
      warn(`${titleOf(object)}: its members in other clusters start when their PVCs are restored`);
    }
  }
  const ofMachines = all
    .filter(({ skipped }) => skipped?.by === 'machine')
    .map(({ object }) => object);
  for (const kind of new Set(ofMachines.map((object) => object.kind))) {
    const keys = abbreviatedList(ofMachines.filter((object) => object.kind === kind).map(keyOf));
    warn(
      `left out, because they belong to nodes, pods or disks of the original cluster: ${kind} ${keys}`,
    );
  }
  if (differing.size === 0) return;
  const names = [...differing].map(titleOf).join(', ');
  warn(
    `these objects exist with other contents than in the backup, and were not changed: ${names}`,
  );
}

/**
 * The error for a partial restore. If `cause` is the OrdinalError of a failed volume, its code and
 * its advice are kept.
 */
function incomplete(
  left: ReadonlyMap<KubernetesObject, string>,
  { total, cause }: { total: number; cause: unknown },
): OrdinalError {
  const [object, reason] = [...left][0]!;
  const message = `${left.size} of ${total} objects were not restored; ${titleOf(object)}: ${reason}`;
  const known = cause instanceof OrdinalError ? cause : undefined;
  const action = known?.action ?? 'remove the causes, and run the same command again';
  return new OrdinalError(known?.code ?? 'ORD_RESTORE', message, { action, cause });
}
