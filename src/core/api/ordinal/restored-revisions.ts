// The annotation with which a restore tells the controller which revision each member of an
// OrdinalSet had (OS-334). Only the controller may write that to `status.rollout`.
import type { AnySet, AnySetStatus } from './any-set.ts';
import { listedOrdinals } from './ordinal-ranges.ts';

/** Its value looks like `db-5f4b46c5cc=0-1 update=2`. */
export const RESTORED_REVISIONS = 'apps.ordinal.dev/restored-revisions';
/** Stands for the revision of the set's template, whose name the restore does not know yet. */
export const UPDATE_REVISION = 'update';

/** Each entry has a revision and the ordinals of its members, such as `0-1,3`. */
export const formatRestoredRevisions = (entries: readonly (readonly [string, string])[]) =>
  entries.flatMap(([revision, members]) => (members ? `${revision}=${members}` : [])).join(' ');

/** `status.rollout`, or what a restore has given in its place to a set that has no pods yet. */
export function recordedRollout({ metadata, status }: AnySet): Partial<AnySetStatus['rollout']> {
  const text = metadata.annotations?.[RESTORED_REVISIONS];
  if (text === undefined || status?.rollout || status?.replicas) return status?.rollout;
  const entries = text.split(' ').map((entry) => {
    const [revision = '', members = ''] = entry.split('=');
    return { revision, members };
  });
  const previous = entries.filter(({ revision }) => revision !== UPDATE_REVISION);
  return {
    updated: entries.find(({ revision }) => revision === UPDATE_REVISION)?.members ?? '',
    // These members keep their revisions until the updated ones work.
    working: previous.map(({ members }) => members).join(),
    previous,
  };
}

/** Each member's last revision in `status.rollout`, which outlives its pod (OS-334). */
export function recordedRevisions(
  { revision, updated, previous = [] }: Partial<NonNullable<AnySetStatus['rollout']>>,
  update: string,
): Map<number, string> {
  const revisions = new Map<number, string>();
  for (const entry of [...previous, { revision: revision ?? update, members: updated }]) {
    for (const ordinal of listedOrdinals(entry.members)) revisions.set(ordinal, entry.revision);
  }
  return revisions;
}
