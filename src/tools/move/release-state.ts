// Determines the state of the move of a Helm release or a Deployment from its parts in both
// clusters: its sets, and its group.
import { releaseNameOf } from '../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { isGroup } from '../../core/api/ordinal/move-group.ts';
import {
  annotationOf,
  hasGroup,
  isPlaceholderFor,
  MOVED_FROM,
  moveRecordOf,
  releaseRecordOf,
} from '../../core/api/ordinal/move-record.ts';
import { isRenderedBy } from '../backup/objects/helm-release.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import { readGroupState } from './group/group-state.ts';
import { carrierNameOf, isRelease } from './group/read-group.ts';
import { partOfReleaseError } from './move-messages.ts';
import { readMoveState, refusal, type MoveRequest, type MoveState } from './move-state.ts';
import { hasMembers } from './plan/release-parts.ts';
import { readSets } from './read-workloads.ts';
import { readSet } from './site.ts';

export type ReleaseSet = { readonly request: MoveRequest } & (
  | MoveState
  /** It is scaled to 0, or its members are in a third cluster. */
  | { readonly type: 'empty' }
);

export type Begun = Extract<ReleaseSet, { record: unknown }>;
export type NotBegun = Extract<ReleaseSet, { type: 'not-begun' }>;

export const isBegun = (one: ReleaseSet): one is Begun => 'record' in one;
export const isNotBegun = (one: ReleaseSet): one is NotBegun => one.type === 'not-begun';

const setNameOf = (set: AnySet): SetName => ({
  kind: set.kind,
  namespace: namespaceOf(set),
  name: nameOf(set),
});

const readBoth = ({ from, to, name }: MoveRequest) =>
  Promise.all([readSets(from, name.namespace), readSets(to, name.namespace)]);

/**
 * The `name` of the request is that of the release or the Deployment. Its group comes last. Throws
 * OrdinalError `ORD_MOVE_REFUSED`.
 */
export async function readReleaseState(release: MoveRequest): Promise<ReleaseSet[]> {
  const { from, to, name, isBack } = release;
  const [sources, targets] = isRelease(name) ? await readBoth(release) : [[], []];
  const own = [...sources, ...targets].filter((set) => isRenderedBy(set, name.name));
  const names = new Map(own.map((set) => [`${nameOf(set)} ${set.kind}`, setNameOf(set)]));
  const sets: ReleaseSet[] = [];
  for (const key of [...names.keys()].toSorted()) {
    const request = { ...release, name: names.get(key)! };
    const isIt = (set: AnySet) => `${nameOf(set)} ${set.kind}` === key;
    sets.push({ request, ...(await stateOf(request, sources.find(isIt), targets.find(isIt))) });
  }
  const group = await readGroupState(release);
  if (group) sets.push(group);
  if (sets.length === 0) {
    const where = `namespace ${name.namespace} of ${isBack ? to.name : from.name}`;
    throw refusal(
      isRelease(name)
        ? `the Helm release ${name.name} has no workload or PVC in ${where}`
        : `there is no Deployment ${name.name} in ${where} that a move has not left behind`,
      'check the name, -n and --context',
    );
  }
  const hasMoved = (one: ReleaseSet) =>
    isNotBegun(one) ? annotationOf(one.set, MOVED_FROM) !== undefined : one.type !== 'empty';
  if (isBack && !sets.some(hasMoved)) {
    throw refusal(
      `the ${name.kind} ${name.name} was not moved to ${from.name}, so there is no move to reverse`,
      `move it with --context ${from.name} --to ${to.name}`,
    );
  }
  const alone = sets.filter(isBegun).find(({ record }) => !record.release);
  const open = sets.filter(
    (one) => isBegun(one) || (isNotBegun(one) && !isGroup(one.request.name)),
  );
  if (alone && open.length > 1) {
    const { kind, name: set } = alone.request.name;
    throw refusal(
      `${set} has an unfinished move of its own, so the Helm release ${name.name} cannot move as a whole`,
      `finish the move of ${kind.toLowerCase()}/${set} first, or reverse it with --back`,
    );
  }
  return sets;
}

async function stateOf(request: MoveRequest, source?: AnySet, target?: AnySet) {
  const hasRecord = [source, target].some((set) => moveRecordOf(set) !== undefined);
  if (!hasRecord && !(source && hasMembers(source))) {
    const hasArrived =
      target && hasMembers(target) && (!source || isPlaceholderFor(source, target));
    if (!hasArrived) return { type: 'empty' } as const;
  }
  // A set that an upgrade has added at the target returns with the others.
  return await readMoveState({ ...request, isBack: !source });
}

/** A set is part of such a move also before its own record is written, and after it is removed. */
export async function refusePartOfRelease(request: MoveRequest, state: MoveState): Promise<void> {
  const name = releaseNameOf(state.type === 'under-way' ? state.sets.home : state.set);
  if (name === undefined) return;
  const carrier = carrierNameOf({ ...request.name, kind: 'Helm release', name });
  const carriers = await Promise.all(
    [request.from, request.to].map((site) => readSet(site, carrier)),
  );
  const records = [...(await readBoth(request)).flat(), ...carriers].map((set) =>
    releaseRecordOf(set, request.name.name),
  );
  const release = records.find(Boolean)?.release;
  if (release) throw partOfReleaseError(request, release);
}

/**
 * True for the unfinished move of an earlier version, or of one set. It ends with its sets, because
 * nobody has checked the group, or has agreed to its downtime.
 */
export const endsWithSets = (parts: readonly ReleaseSet[]) =>
  parts
    .filter(isBegun)
    .some(({ record }) => !hasGroup(record.release) && record.followedBy === undefined);

export const withoutWaitingGroup = (parts: readonly ReleaseSet[]) =>
  parts.filter((one) => !(isNotBegun(one) && isGroup(one.request.name)));
