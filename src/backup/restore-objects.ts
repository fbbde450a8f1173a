// Creates the selected objects of a backup. PVCs come first, with their data; what uses them is
// created when they are complete.
import type { OwnerReference, PersistentVolumeClaim } from '../api/generated/types.ts';
import { controllerOf, keyOf, nameOf, namespaceOf, uidOf } from '../api/meta/object.ts';
import type { KubernetesObject } from '../api/meta/object.ts';
import { ignoring, isNotFound, StatusError } from '../api/meta/status-error.ts';
import { namespaces, persistentVolumeClaims } from '../api/resources.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import type { Work } from '../volume-copy/work.ts';
import { byNamespace, claimUsers } from './claim-users.ts';
import { groupKindOf, isClaim, titleOf } from './kept-objects.ts';
import { objectMaker } from './make-objects.ts';
import type { ReadBackup } from './read-backup.ts';
import { RESTORED_FROM, restoreClaims, type NamespaceRestore } from './restore-claims.ts';
import { restoreSteps } from './restore-order.ts';
import { RestoreQueue } from './restore-queue.ts';
import type { Wanted } from './restore-selection.ts';
import { isSet } from './set-objects.ts';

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
  { backup, wanted: all, ignorePlacement, owners = [] }: ObjectsRestore,
  work: Work,
): Promise<{ made: number; kept: number; volumes: number }> {
  const { client } = cluster;
  const wanted = all.filter(({ skipped }) => !skipped);
  refuseConflicts(await conflictsOf(cluster, wanted, backup.name));
  work.signal.throwIfAborted();
  const maker = objectMaker(client, { backup: backup.name, owners });
  const queue = new RestoreQueue({ client, maker }, all, work);
  for (const { object, obstacle } of wanted) {
    const exists = !!obstacle && isClaim(object) && !!(await liveClaim(cluster, object));
    if (obstacle && !exists) queue.giveUp(object, obstacle);
  }
  const objects = wanted.filter(({ obstacle }) => !obstacle).map(({ object }) => object);
  const { before, claims, after } = restoreSteps(objects);
  await createNamespaces(cluster, objects);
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
  if (left.size === 0) return { made, kept: wanted.length - made, volumes: [...filled].length };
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
    'restore one member in place with --ordinal, or a copy with --new-name or --new-namespace';
  const message = `these PVCs already exist: ${names.join(', ')}`;
  throw new OrdinalError('ORD_RESTORE_EXISTS', message, { action });
}

async function liveClaim({ client }: OpenCluster, object: KubernetesObject) {
  const name = { namespace: namespaceOf(object), name: nameOf(object) };
  return await client.resource(persistentVolumeClaims).get(name).catch(ignoring(isNotFound));
}

/** Those that are not in the backup. If one is refused, so are its objects, which are reported. */
async function createNamespaces({ client }: OpenCluster, objects: readonly KubernetesObject[]) {
  const known = objects.filter((object) => groupKindOf(object) === '/Namespace').map(nameOf);
  for (const name of new Set(objects.map(namespaceOf))) {
    if (name === '' || known.includes(name)) continue;
    const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    const isRefusal = (error: unknown) => error instanceof StatusError && error.code !== 401;
    await client.resource(namespaces).create(object).catch(ignoring(isRefusal));
  }
}

/** If the PVCs of a namespace cannot be filled together, each application is tried by itself. */
async function fillClaims(
  cluster: OpenCluster,
  restore: Omit<NamespaceRestore, 'claims' | 'filled' | 'writing'>,
  work: Work,
) {
  const filled = new Set<PersistentVolumeClaim>();
  const failures = new Map<PersistentVolumeClaim, unknown>();
  const fill = async (claims: readonly PersistentVolumeClaim[]): Promise<void> => {
    const writing = new Set<PersistentVolumeClaim>();
    try {
      await restoreClaims(cluster, { ...restore, claims, filled, writing }, work);
    } catch (error) {
      work.signal.throwIfAborted();
      if (!(error instanceof OrdinalError || error instanceof StatusError)) throw error;
      const applications = byApplication(claims, restore.objects);
      const isLeft = (claim: PersistentVolumeClaim) => !filled.has(claim);
      if (applications.length === 1) {
        const [failed] = writing;
        if (failed) failures.set(failed, error);
        const others = claims.filter((claim) => isLeft(claim) && claim !== failed);
        for (const claim of others) failures.set(claim, failed ? stoppedAt(failed) : error);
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
