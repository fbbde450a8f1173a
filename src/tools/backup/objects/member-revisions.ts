// Which revision each member of an OrdinalSet has during a rollout. A backup records that in
// annotations on the ControllerRevisions that it stores, which earlier versions ignore. Pure.
import type { ControllerRevision, Pod } from '../../../core/api/generated/types.ts';
import { controllerOf, isControlledBy, nameOf } from '../../../core/api/meta/object.ts';
import { isDividedSet, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  formatOrdinals,
  parseOrdinals,
  rangeContaining,
} from '../../../core/api/ordinal/ordinal-ranges.ts';
import { revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import { recordedRevisions } from '../../../core/api/ordinal/restored-revisions.ts';
import { ordinalInName } from './set-objects.ts';

/** On each stored revision: the members that have it. */
const MEMBERS = 'ordinal.dev/members';
/** On the set's current revision, which is stored first: the members with the set's template. */
const UPDATED_MEMBERS = 'ordinal.dev/updated-members';

/** Lists of ordinals, such as `0-1,3`. */
export interface MemberRevisions {
  readonly updated: string;
  /** For each stored revision, in their order. */
  readonly earlier: readonly string[];
}

const includes = (list: string | undefined, ordinal: number) =>
  rangeContaining(parseOrdinals(list), ordinal) !== undefined;

/** True for the sets whose controller can give each restored member its own revision. */
export const canKeepRevisions = (set: AnySet) =>
  set.kind === 'OrdinalSet' &&
  !controllerOf(set) &&
  !isDividedSet(set) &&
  (set.spec?.updateStrategy?.type ?? 'RollingUpdate') === 'RollingUpdate';

/** The name of each member's revision. The status knows it for the members that have no pod. */
export function revisionsByOrdinal(set: AnySet, pods: readonly Pod[]): Map<number, string> {
  const revisions = recordedRevisions(set.status?.rollout ?? {}, '');
  for (const pod of pods.filter((candidate) => isControlledBy(candidate, set))) {
    const ordinal = ordinalInName(nameOf(pod), nameOf(set));
    const name = revisionOf(pod);
    if (ordinal && name) revisions.set(Number(ordinal), name);
  }
  return revisions;
}

/** The members that have none of the stored revisions count as updated. */
export function withMemberRevisions(
  stored: readonly ControllerRevision[],
  revisions: ReadonlyMap<number, string>,
): ControllerRevision[] {
  const those = (test: (name: string) => boolean) =>
    formatOrdinals([...revisions].flatMap(([ordinal, name]) => (test(name) ? ordinal : [])));
  const updated = those((name) => !stored.map(nameOf).includes(name));
  return stored.map((revision, index) => {
    const annotations = {
      [MEMBERS]: those((name) => name === nameOf(revision)),
      ...(index === 0 && { [UPDATED_MEMBERS]: updated }),
    };
    return { ...revision, metadata: { ...revision.metadata, annotations } };
  });
}

/** Undefined if the stored revisions of a set do not record their members. */
export function memberRevisionsIn(
  stored: readonly ControllerRevision[],
): MemberRevisions | undefined {
  const updated = stored[0]?.metadata.annotations?.[UPDATED_MEMBERS];
  const earlier = stored.map(({ metadata }) => metadata.annotations?.[MEMBERS] ?? '');
  return updated === undefined ? undefined : { updated, earlier };
}

/** Whether a pod of the restored set `live` has the revision that is recorded for its member. */
export function hasRecordedRevision(pod: Pod, live: AnySet, members: MemberRevisions): boolean {
  const ordinal = Number(ordinalInName(nameOf(pod), nameOf(live)));
  const { currentRevision, updateRevision, rollout } = live.status ?? {};
  const name = revisionOf(pod);
  if (includes(members.updated, ordinal)) return name === updateRevision;
  if (includes(members.earlier[0], ordinal)) return !!rollout && name === currentRevision;
  return name !== currentRevision && name !== updateRevision;
}
