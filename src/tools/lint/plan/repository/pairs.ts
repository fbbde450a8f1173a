// Pairs the applications of two revisions, and decides which of them can be judged.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { operatedStoreOf } from '../../../catalog/plan/operated-store.ts';
import { applicationOf } from '../application.ts';
import { invalidManifest } from '../invalid-manifest.ts';
import { writtenObjectsIn, fieldLocation } from '../manifest-lines.ts';
import { identityOf } from '../object-names.ts';
import type { RenderedApplication, ApplicationsByRevision } from './rendered-application.ts';
import { withoutUnreadableFields } from './unknown-values.ts';

export interface RenderedApplicationPair {
  /** The new version of the application, or the old one if it is removed. */
  readonly application: RenderedApplication;
  /** Absent: the application is new. */
  readonly old: RenderedApplication | undefined;
  /** Absent: the application is removed. */
  readonly next: RenderedApplication | undefined;
  /** The application that declares it. */
  parent?: RenderedApplicationPair | undefined;
  /** The change affects it, or there is no base. */
  readonly isChanged: boolean;
  /**
   * Why the application is not examined. It then counts as unchanged, so that its objects do not
   * appear to be removed.
   */
  readonly failure?: string;
}

export const isChangedAndRendered = ({ isChanged, failure }: RenderedApplicationPair) =>
  isChanged && failure === undefined;

export const unexaminedReasonOf = ({ old, next }: Pick<RenderedApplicationPair, 'old' | 'next'>) =>
  next?.gap ?? old?.gap;

type ById = ReadonlyMap<string, RenderedApplication>;

/** Without a previous revision, each application is paired with itself. */
export function pairsOf({ previous, current }: ApplicationsByRevision): RenderedApplicationPair[] {
  const byId = (list: readonly RenderedApplication[]): ById =>
    new Map(list.map((application) => [application.id, withoutUnreadableFields(application)]));
  const news = byId(current);
  const olds = previous ? byId(previous) : news;
  const pairs = [...new Map([...olds, ...news])].map(
    ([id, application]): RenderedApplicationPair => {
      const old = olds.get(id);
      const next = news.get(id);
      const isChanged = [old, next].some(
        (renderedApplication) => renderedApplication && renderedApplication.isContext !== true,
      );
      const failureOf = (one?: RenderedApplication, other?: RenderedApplication) =>
        one?.failure ?? (one && isChanged ? invalidObject(one, previous && other) : undefined);
      const former = failureOf(old, next);
      const failure =
        // If the base is broken, that is reported instead of a chart that neither revision can
        // download.
        (old?.isBroken ? undefined : failureOf(next, old)) ??
        (former && (next ? inBase(former, old) : former)) ??
        (next ? undefined : hiddenBy(application, olds, news)) ??
        (old ? undefined : hiddenBy(application, news, olds));
      if (isChanged && failure === undefined) return { application, old, next, isChanged };
      const same = isChanged ? old : application;
      const known = same?.failure === undefined ? same : undefined;
      // The application counts as unchanged, but keeps its old parent, because that may have
      // changed.
      const earlier = known && { ...known, parent: (old ?? known).parent };
      return { application, old: earlier, next: known, isChanged, ...(failure && { failure }) };
    },
  );
  const pairOf = new Map(pairs.map((pair) => [pair.application.id, pair]));
  for (const pair of pairs) pair.parent = pairOf.get(pair.application.parent ?? '');
  return pairs;
}

function inBase(failure: string, old: RenderedApplication | undefined): string {
  const text = `In the base revision: ${failure.replace(/\.$/, '')}`;
  // Earlier commits do not help if the base is deployable and only `lint` cannot render it, for
  // example because a download failed.
  if (old?.cannotBeBuilt === false) return text;
  return `${text}. It was not compared with an earlier commit either. If the clone is shallow, fetch its history. Otherwise review the change by hand, and accept it`;
}

/**
 * The IDs of the applications that the base cannot deploy, and that the change repairs or removes.
 */
export function repairedApplicationIds({
  previous = [],
  current,
}: ApplicationsByRevision): string[] {
  const news = new Map(current.map((application) => [application.id, application]));
  const isRepaired = (old: RenderedApplication) => {
    const next = news.get(old.id);
    if (next?.failure !== undefined && !old.isBroken) return false;
    if (old.failure !== undefined) return old.cannotBeBuilt === true;
    if (applicationOf(old.objects).malformed.size === 0) return false;
    const before = withoutUnreadableFields(old);
    const after = next && withoutUnreadableFields(next);
    return invalidObject(before, after) !== undefined && !(after && invalidObject(after, before));
  };
  return previous.filter((old) => !old.isContext && isRepaired(old)).map(({ id }) => id);
}

/**
 * Describes the first invalid object of the application. Unchanged objects are ignored, because
 * they hide nothing about the change.
 */
function invalidObject(application: RenderedApplication, other?: RenderedApplication) {
  const { objects, chart } = application;
  const isUnchanged = (object: KubernetesObject) =>
    other !== undefined &&
    jsonEqual(applicationOf(other.objects).manifests.get(identityOf(object)), object);
  const [found] = [objects, chart?.upgraded ?? []]
    .flatMap((list) => [...applicationOf(list).malformed])
    .filter(([object]) => !isUnchanged(object));
  if (!found) return undefined;
  const invalid = invalidManifest(...found);
  const place = fieldLocation(invalid, (application.files?.() ?? []).flatMap(writtenObjectsIn));
  return place ? `${invalid.message} (${place.file}:${place.line})` : invalid.message;
}

/**
 * Returns a failure if an ancestor could not be rendered in the other revision, because the
 * application then only seems to be missing there.
 */
function hiddenBy(application: RenderedApplication, own: ById, other: ById): string | undefined {
  const ancestors = new Set([application.parent]);
  for (const id of ancestors) {
    const failed = other.get(id ?? '');
    if (failed?.failure !== undefined)
      return `It belongs to ${failed.name}, which was not examined.`;
    ancestors.add(own.get(id ?? '')?.parent);
  }
  return undefined;
}

/** The objects that the deployer gets when it upgrades the application. */
export const upgradedObjects = ({ old, next }: RenderedApplicationPair) =>
  (old && next?.chart?.upgraded) ?? next?.objects ?? [];

/**
 * Groups the applications by cluster, so that each group is judged together. Two applications with
 * different manifests for the same PVC or workload, such as two overlays, cannot share a cluster
 * and go into separate groups.
 */
export function groupPairsByCluster(
  pairs: readonly RenderedApplicationPair[],
): RenderedApplicationPair[][] {
  type Group = { pairs: RenderedApplicationPair[]; objects: Map<string, KubernetesObject> };
  const byCluster = new Map<string, Group[]>();
  for (const pair of pairs.toSorted(
    (left, right) => +isChangedAndRendered(right) - +isChangedAndRendered(left),
  )) {
    const cluster = pair.application.cluster ?? '';
    const own = [pair.old, pair.next].flatMap((application, side) =>
      (application?.objects ?? [])
        .filter(isStateful)
        .map((object) => [`${side} ${identityOf(object)}`, object] as const),
    );
    const fits = ({ objects }: Group) =>
      own.every(([key, object]) => jsonEqual(objects.get(key) ?? object, object));
    const found = byCluster.get(cluster)?.find(fits);
    const group: Group = found ?? { pairs: [], objects: new Map() };
    if (!found) append(byCluster, cluster, group);
    group.pairs.push(pair);
    for (const [key, object] of own) group.objects.set(key, object);
  }
  return [...byCluster.values()].flat().map((group) => group.pairs);
}

const isStateful = (object: KubernetesObject) =>
  /^(PersistentVolumeClaim|StatefulSet|OrdinalSet|Deployment)$/.test(object.kind) ||
  operatedStoreOf(object) !== undefined;
