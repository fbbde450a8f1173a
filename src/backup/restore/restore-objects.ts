// Creates the selected objects of a backup. PVCs come first, with their data; what uses them is
// created when they are complete.
import type { OwnerReference, PersistentVolumeClaim } from '../../api/generated/types.ts';
import { controllerOf, keyOf, nameOf, namespaceOf, uidOf } from '../../api/meta/object.ts';
import type { KubernetesObject } from '../../api/meta/object.ts';
import { ignoring, isNotFound, StatusError } from '../../api/meta/status-error.ts';
import { namespaces, persistentVolumeClaims } from '../../api/resources.ts';
import { errorMessage, OrdinalError } from '../../base/errors.ts';
import type { OpenCluster } from '../../client/open-cluster.ts';
import type { Work } from '../../volume-copy/work.ts';
import { byNamespace, claimUsers } from '../objects/claim-users.ts';
import { groupKindOf, isClaim, titleOf } from '../objects/stored-objects.ts';
import { objectMaker } from './create-objects.ts';
import { storedLabels } from '../objects/namespace-facts.ts';
import type { ReadBackup } from '../format/read-backup.ts';
import { RESTORED_FROM } from '../../api/ordinal/restore-marks.ts';
import { restoreClaims, type NamespaceRestore } from './restore-claims.ts';
import { withExistingClasses } from './restore-class.ts';
import { restoreSteps } from './restore-order.ts';
import { RestoreQueue } from './restore-queue.ts';
import type { Wanted } from './restore-selection.ts';
import { isSet } from '../objects/set-objects.ts';

export interface ObjectsRestore {
  readonly backup: ReadBackup;
  readonly wanted: readonly Wanted[];
  readonly ignorePlacement: boolean;
  /** Owners that the objects name and that already exist in the cluster. */
  readonly owners?: readonly OwnerReference[];
}

/** Throws OrdinalError if any object is left, after it has restored all the others. */
export async function restoreObjects(
  cluster: OpenCluster,
  { backup, wanted: selected, ignorePlacement, owners = [] }: ObjectsRestore,
  work: Work,
): Promise<{ made: number; kept: number; volumes: number; hasWritten: boolean }> {
  const { client } = cluster;
  refuseConflicts(
    await conflictsOf(
      cluster,
      selected.filter(({ skipped }) => !skipped),
      backup.name,
    ),
  );
  const all = await withExistingClasses(client, selected, work);
  const wanted = all.filter(({ skipped }) => !skipped);
  work.signal.throwIfAborted();
  const maker = objectMaker(client, { backup: backup.name, owners });
  const queue = new RestoreQueue({ client, maker }, all, work);
  for (const { object, obstacle } of wanted) {
    const exists = !!obstacle && isClaim(object) && !!(await liveClaim(cluster, object));
    if (obstacle && !exists) queue.giveUp(object, obstacle);
  }
  const objects = wanted.filter(({ obstacle }) => !obstacle).map(({ object }) => object);
  const { before, claims, after } = restoreSteps(objects);
  await createNamespaces(cluster, { backup, objects }, work);
  await queue.create(before);
  const volumes = new Map(
    wanted.flatMap(({ object, volume, obstacle }) =>
      volume && !obstacle && isClaim(object) ? [[object, volume] as const] : [],
    ),
  );
  const common = { objects: all.map(({ object }) => object), backup, volumes, ignorePlacement };
  const { filled, failures } = await fillClaims(cluster, common, work);
  for (const [claim, error] of failures) queue.giveUp(claim, errorMessage(error));
  await queue.create([...claims, ...after]);
  await queue.finish();
  reportOmissions(all, maker.differing, work);
  const { left } = queue;
  const made = [...new Set([...maker.created, ...filled])].filter((one) => !left.has(one)).length;
  const hasWritten = maker.hasWritten || filled.size > 0;
  if (left.size === 0)
    return { made, kept: wanted.length - made, volumes: filled.size, hasWritten };
  for (const [object, reason] of left) work.warn(`not restored: ${titleOf(object)}: ${reason}`);
  throw incomplete(left, { total: wanted.length, cause: [...failures.values()][0] });
}

/**
 * Data is never overwritten. PVCs that an earlier run has restored from this backup are complete.
 */
export async function conflictsOf(
  cluster: OpenCluster,
  wanted: readonly Wanted[],
  backup: string,
): Promise<Map<KubernetesObject, string | undefined>> {
  const conflicts = new Map<KubernetesObject, string | undefined>();
  for (const { object, volume } of wanted) {
    const claim = volume && (await liveClaim(cluster, object));
    const other = claim?.metadata.annotations?.[RESTORED_FROM];
    if (claim && other !== backup) conflicts.set(object, other);
  }
  return conflicts;
}

function refuseConflicts(conflicts: ReadonlyMap<KubernetesObject, string | undefined>): void {
  if (conflicts.size === 0) return;
  const names = [...conflicts].map(
    ([claim, from]) => keyOf(claim) + (from === undefined ? '' : ` (restored from ${from})`),
  );
  const action =
    'replace the data of the set with --in-place, that of a lost member with --ordinal, or restore a copy with --new-name or --new-namespace';
  const message = `these PVCs already exist: ${names.join(', ')}`;
  throw new OrdinalError('ORD_RESTORE_EXISTS', message, { action });
}

async function liveClaim({ client }: OpenCluster, object: KubernetesObject) {
  const name = { namespace: namespaceOf(object), name: nameOf(object) };
  return await client.resource(persistentVolumeClaims).get(name).catch(ignoring(isNotFound));
}

/** Those that are not in the backup. If one is refused, so are its objects, which are reported. */
async function createNamespaces(
  { client }: OpenCluster,
  { backup, objects }: { backup: ReadBackup; objects: readonly KubernetesObject[] },
  { warn }: Work,
) {
  const known = objects.filter((object) => groupKindOf(object) === '/Namespace').map(nameOf);
  for (const name of new Set(objects.map(namespaceOf))) {
    if (name === '' || known.includes(name)) continue;
    const isOriginal = backup.objects.some((object) => namespaceOf(object) === name);
    const labels = isOriginal ? storedLabelsOf(backup, name) : undefined;
    const object = {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, ...(labels && { labels }) },
    };
    const isRefusal = (error: unknown) => error instanceof StatusError && error.code !== 401;
    const created = await client.resource(namespaces).create(object).catch(ignoring(isRefusal));
    if (created && isOriginal && !labels) {
      warn(
        `the namespace ${name} was created without labels, which this backup does not have; apply its Pod Security labels, quotas and backup schedule again`,
      );
    }
  }
}

function storedLabelsOf({ objects, namespace }: ReadBackup, name: string) {
  const stored = objects.find((one) => groupKindOf(one) === '/Namespace' && nameOf(one) === name);
  return stored ? storedLabels(stored.metadata.labels ?? {}) : namespace?.labels;
}

/** If the PVCs of a namespace cannot be filled together, each application is tried by itself. */
async function fillClaims(
  cluster: OpenCluster,
  restore: Omit<NamespaceRestore, 'claims' | 'filled' | 'failed'>,
  work: Work,
) {
  const filled = new Set<PersistentVolumeClaim>();
  const failures = new Map<PersistentVolumeClaim, unknown>();
  const fill = async (claims: readonly PersistentVolumeClaim[]): Promise<void> => {
    const failed = new Map<PersistentVolumeClaim, unknown>();
    try {
      await restoreClaims(cluster, { ...restore, claims, filled, failed }, work);
    } catch (error) {
      work.signal.throwIfAborted();
      if (!(error instanceof OrdinalError || error instanceof StatusError)) throw error;
      const applications = byApplication(claims, restore.objects);
      const isLeft = (claim: PersistentVolumeClaim) => !filled.has(claim);
      if (applications.length === 1) {
        const [first] = failed.keys();
        for (const [claim, cause] of failed) failures.set(claim, cause);
        const others = claims.filter((claim) => isLeft(claim) && !failed.has(claim));
        for (const claim of others) failures.set(claim, first ? stoppedAt(first) : error);
      } else for (const own of applications) if (own.some(isLeft)) await fill(own);
    }
  };
  for (const claims of byNamespace([...restore.volumes.keys()])) await fill(claims);
  return { filled, failures };
}

const stoppedAt = (claim: PersistentVolumeClaim) =>
  new Error(`the restore of its application stopped at PVC ${keyOf(claim)}`);

/** The sets of one operator's object count as one application. */
function byApplication(
  claims: readonly PersistentVolumeClaim[],
  objects: readonly KubernetesObject[],
): PersistentVolumeClaim[][] {
  const groups = new Map<string, PersistentVolumeClaim[]>();
  for (const { set, member, claims: own } of claimUsers(claims, { objects, pods: [] })) {
    const key = set ? (controllerOf(set)?.uid ?? uidOf(set)) : member.name;
    groups.set(key, [...(groups.get(key) ?? []), ...own]);
  }
  return [...groups.values()];
}

function reportOmissions(
  all: readonly Wanted[],
  differing: ReadonlySet<KubernetesObject>,
  { warn }: Work,
): void {
  for (const { object, skipped } of all) {
    if (skipped && skipped.by !== 'operator') {
      warn(`${titleOf(object)} is not created here: ${skipped.reason}`);
    } else if (!skipped && isSet(object) && object.spec?.clusters) {
      warn(`${titleOf(object)}: its members in other clusters start when their PVCs are restored`);
    }
  }
  if (differing.size === 0) return;
  const names = [...differing].map(titleOf).join(', ');
  warn(
    `these objects exist with other contents than in the backup, and were not changed: ${names}`,
  );
}

/** The failure of a volume keeps its code and its advice. */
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
