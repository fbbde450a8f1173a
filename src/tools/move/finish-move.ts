// Ends a move once all members are in one cluster. That cluster's set gets its original spec back.
// The other set remains without members, and its PVCs are kept. Each step is idempotent, and the
// record is removed last.
import { nameOf, namespacedName, namespaceOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { originMark } from '../../core/api/ordinal/data-origin.ts';
import { firstUidOf } from '../../core/api/ordinal/first-uid.ts';
import {
  annotationOf,
  claimNamesOf,
  COPY_OF_ANNOTATION,
  hasMovedGate,
  membersOf,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  MOVED_FROM,
  PLACEHOLDER_FOR_ANNOTATION,
  placeholderReferenceTo,
  type MoveRecord,
  type MoveSide,
} from '../../core/api/ordinal/move-record.ts';
import { persistentVolumeClaims, podDisruptionBudgets } from '../../core/api/resources.ts';
import { deleteSparePod } from '../stops/stop-gate.ts';
import { releaseClaims } from './keep-claims.ts';
import { drainBudgetNameOf } from './plan/budgets.ts';
import { ownersAfterMove } from './plan/held-owners.ts';
import { COPIED_FROM_ANNOTATION } from './plan/new-objects.ts';
import { schedulingGatePatch } from './plan/placeholders.ts';
import { overriddenFieldsPatch, specForRunning } from './plan/shape.ts';
import type { SideView, MoveView } from './plan/view.ts';
import { changeSet, type MoveCluster } from './site.ts';

/**
 * Finishes the move. It may return before it is done, in which case the caller reads both sets
 * again.
 */
export async function finishMove(
  sites: Readonly<Record<MoveSide, MoveCluster>>,
  view: MoveView,
): Promise<void> {
  const { home, away, record } = view;
  const left = record.atHome > 0 ? 'away' : 'home';
  const { set: empty } = view[left];
  // The scheduling gate replaces the placeholders. `ordinals.start` is moved past the last member
  // again, so that applying the old manifest cannot attach the remaining PVCs to new pods.
  if (!hasMovedGate(empty.spec?.template.spec)) {
    const shape = overriddenFieldsPatch(empty, specForRunning(empty.kind, record.own, []));
    const spec = { ...shape, ...schedulingGatePatch(empty, true) };
    await changeSet(sites[left], empty, { spec });
    return;
  }
  await release(sites.away, away, record);
  if (left === 'away') {
    await changeSet(sites.away, away.set, { annotations: { [MOVE_OWNER_ANNOTATION]: null } });
    return await finishMoveAtSource(sites.home, home, record);
  }
  await markClaims(sites.away, away, { record, copyOf: null, sources: home.claims });
  await markClaims(sites.home, home, { record, copyOf: firstUidOf(away.set) });
  await release(sites.home, home, record);
  let arrived = away.set;
  if (annotationOf(arrived, PLACEHOLDER_FOR_ANNOTATION) !== undefined) {
    const annotations = {
      [MOVE_OWNER_ANNOTATION]: null,
      [PLACEHOLDER_FOR_ANNOTATION]: null,
      [MOVED_FROM]: sites.home.name,
    };
    const spec = overriddenFieldsPatch(arrived, record.own);
    arrived = await changeSet(sites.away, arrived, { annotations, spec });
  }
  const managedFields = ownersAfterMove(arrived, home.set, record.heldOwners ?? []);
  await changeSet(sites.away, arrived, { managedFields });
  const annotations = {
    [MOVE_ANNOTATION]: null,
    [MOVE_OWNER_ANNOTATION]: null,
    [PLACEHOLDER_FOR_ANNOTATION]: placeholderReferenceTo(arrived),
  };
  await changeSet(sites.home, home.set, { annotations });
}

/** Finishes the move in the original cluster, without access to the other one. */
export async function finishMoveAtSource(
  site: MoveCluster,
  home: SideView,
  record: MoveRecord,
): Promise<void> {
  const { set } = home;
  await release(site, home, record);
  const restored = await changeSet(site, set, { spec: overriddenFieldsPatch(set, record.own) });
  // The field managers are restored in a separate write, because a write that changes a field also
  // takes over its ownership.
  const managedFields = ownersAfterMove(restored, restored, record.heldOwners ?? []);
  await changeSet(site, restored, {
    annotations: { [MOVE_ANNOTATION]: null, [MOVE_OWNER_ANNOTATION]: null },
    managedFields,
  });
}

async function release(site: MoveCluster, side: SideView, record: MoveRecord): Promise<void> {
  await releaseBudgetAndClaims(site, side, record);
  for (const pod of side.placeholders) await deleteSparePod(site.client, pod);
}

/** Removes the PodDisruptionBudget of the move, and its owner references on PVCs. */
export async function releaseBudgetAndClaims(
  site: MoveCluster,
  side: SideView,
  record: MoveRecord,
): Promise<void> {
  const { set } = side;
  await releaseClaims(site, side, record);
  const name = { namespace: namespaceOf(set), name: drainBudgetNameOf(set) };
  await site.client.resource(podDisruptionBudgets).delete(name).catch(ignoring(isNotFound));
}

interface ClaimMarks {
  readonly record: MoveRecord;
  readonly copyOf: string | null;
  /** The PVCs of the other cluster, whose data has arrived here. */
  readonly sources?: SideView['claims'];
}

export async function markClaims(
  { client }: MoveCluster,
  { set, claims }: SideView,
  { record, copyOf, sources = [] }: ClaimMarks,
): Promise<void> {
  const names = new Set(membersOf(record).flatMap((member) => claimNamesOf(set, member, record)));
  for (const claim of claims) {
    if (!names.has(nameOf(claim)) || (annotationOf(claim, COPY_OF_ANNOTATION) ?? null) === copyOf)
      continue;
    const name = namespacedName(claim);
    // The annotation decides whether a move may overwrite the data. The patch has preconditions, so
    // that a delayed request cannot alter a PVC that has changed since.
    const { uid, resourceVersion } = claim.metadata;
    const source = sources.find((pvc) => nameOf(pvc) === nameOf(claim));
    const origin = source && originMark(source, claim.spec?.volumeName ?? '');
    const annotations = { [COPY_OF_ANNOTATION]: copyOf, [COPIED_FROM_ANNOTATION]: null, ...origin };
    const body = { metadata: { uid, resourceVersion, annotations } };
    await client
      .resource(persistentVolumeClaims)
      .patch(name, { type: 'merge', body })
      .catch(ignoring(isNotFound));
  }
}
