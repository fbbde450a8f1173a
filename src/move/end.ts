// When all members are on one side: that set is as it was before the move. The other one stays,
// without members, and so do its claims. Each part may be done again; the record goes last.
import { nameOf, namespaceOf, uidOf } from '../api/meta/object.ts';
import { ignoring, isNotFound } from '../api/meta/status-error.ts';
import type { AnySet } from '../api/ordinal/any-set.ts';
import { persistentVolumeClaims, podDisruptionBudgets } from '../api/resources.ts';
import { holdNameOf } from './plan/budgets.ts';
import type { SideView, View } from './plan/next-step.ts';
import { annotationOf, claimNamesOf, COPY_OF, membersOf, MOVE, MOVER } from './plan/record.ts';
import { MOVED_FROM, STANDS_FOR, standsFor, type MoveRecord, type Side } from './plan/record.ts';
import { patchTo } from './plan/shape.ts';
import { changeSet, type Site } from './site.ts';

export async function end(sites: Readonly<Record<Side, Site>>, view: View): Promise<void> {
  const { home, away, record } = view;
  if (record.atHome > 0) {
    await dropHold(sites.away, away.set);
    await changeSet(sites.away, away.set, { annotations: { [MOVER]: null } });
    return await endAtHome(sites.home, home.set, record);
  }
  await markClaims(sites.away, away, { record, copyOf: null });
  await markClaims(sites.home, home, { record, copyOf: uidOf(away.set) });
  await dropHold(sites.away, away.set);
  await dropHold(sites.home, home.set);
  if (annotationOf(away.set, STANDS_FOR) !== undefined) {
    const annotations = { [MOVER]: null, [STANDS_FOR]: null, [MOVED_FROM]: sites.home.name };
    await changeSet(sites.away, away.set, { annotations, spec: patchTo(away.set, record.own) });
  }
  const annotations = { [MOVE]: null, [MOVER]: null, [STANDS_FOR]: standsFor(away.set) };
  await changeSet(sites.home, home.set, { annotations });
}

/** Needs nothing of the other cluster. */
export async function endAtHome(site: Site, set: AnySet, { own }: MoveRecord): Promise<void> {
  await dropHold(site, set);
  const annotations = { [MOVE]: null, [MOVER]: null };
  await changeSet(site, set, { annotations, spec: patchTo(set, own) });
}

async function dropHold({ client }: Site, set: AnySet): Promise<void> {
  const name = { namespace: namespaceOf(set), name: holdNameOf(set) };
  await client.resource(podDisruptionBudgets).delete(name).catch(ignoring(isNotFound));
}

async function markClaims(
  { client }: Site,
  { set, claims }: SideView,
  { record, copyOf }: { record: MoveRecord; copyOf: string | null },
): Promise<void> {
  const names = new Set(membersOf(record).flatMap((one) => claimNamesOf(set, one, record)));
  for (const claim of claims) {
    if (!names.has(nameOf(claim)) || (annotationOf(claim, COPY_OF) ?? null) === copyOf) continue;
    const name = { namespace: namespaceOf(claim), name: nameOf(claim) };
    const body = { metadata: { uid: uidOf(claim), annotations: { [COPY_OF]: copyOf } } };
    await client.resource(persistentVolumeClaims).patch(name, { type: 'merge', body });
  }
}
