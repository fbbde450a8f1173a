// Pairs the applications of two revisions, and decides which of them can be judged.
import { jsonEqual } from '../../../api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../api/meta/object.ts';
import { operatedStoreOf } from '../../../catalog/plan/operated-store.ts';
import { append, applicationOf } from '../application.ts';
import { identityOf, labelOf } from '../object-names.ts';
import type { RenderedApplication, Revisions } from './rendered-application.ts';
import { withoutUnreadableFields } from './unknown-values.ts';

export interface Pair {
  /** The latest version that there is. */
  readonly application: RenderedApplication;
  /** Absent: the application is new. */
  readonly old: RenderedApplication | undefined;
  /** Absent: the application is removed. */
  readonly next: RenderedApplication | undefined;
  /** The change affects it, or there is no base. */
  readonly isChanged: boolean;
  /** Why it is not examined. Then it counts as unchanged, so that nothing seems to be removed. */
  readonly failure?: string;
}

export const isJudged = ({ isChanged, failure }: Pair) => isChanged && failure === undefined;

type ById = ReadonlyMap<string, RenderedApplication>;

/** Without a previous revision, each application is paired with itself. */
export function pairsOf({ previous, current }: Revisions): Pair[] {
  const byId = (list: readonly RenderedApplication[]): ById =>
    new Map(list.map((one) => [one.id, readable(one)]));
  const news = byId(current);
  const olds = previous ? byId(previous) : news;
  return [...new Map([...olds, ...news])].map(([id, application]): Pair => {
    const [old, next] = [olds.get(id), news.get(id)];
    const isChanged = [old, next].some((one) => one && one.isContext !== true);
    const failure =
      next?.failure ??
      (old?.failure === undefined ? undefined : `In the base revision: ${old.failure}`) ??
      (next ? undefined : hiddenBy(application, olds, news)) ??
      (old ? undefined : hiddenBy(application, news, olds));
    if (isChanged && failure === undefined) return { application, old, next, isChanged };
    const same = isChanged ? old : application;
    const known = same?.failure === undefined ? same : undefined;
    // Its parent may have changed all the same.
    const former = known && { ...known, parent: (old ?? known).parent };
    return { application, old: former, next: known, isChanged, ...(failure && { failure }) };
  });
}

function readable(given: RenderedApplication): RenderedApplication {
  const application = withoutUnreadableFields(given);
  const lists = [application.objects, application.chart?.upgraded ?? []];
  const [malformed] = lists.flatMap((objects) => [...applicationOf(objects).malformed]);
  if (!malformed || given.failure !== undefined) return application;
  // An unchanged application is only searched for PVCs and their users.
  if (given.isContext) return application;
  return { ...application, failure: `${labelOf(malformed[0])} is not valid: ${malformed[1]}` };
}

/** An application only seems to be missing where one that declares it could not be rendered. */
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
export const upgradedObjects = ({ old, next }: Pair) =>
  (old && next?.chart?.upgraded) ?? next?.objects ?? [];

/**
 * The applications that are judged together: those of one cluster. Two that give the same PVC or
 * workload different manifests, as overlays do, cannot be in one cluster, and are kept apart.
 */
export function groupsOf(pairs: readonly Pair[]): Pair[][] {
  type Group = { pairs: Pair[]; objects: Map<string, KubernetesObject> };
  const byCluster = new Map<string, Group[]>();
  for (const pair of pairs.toSorted((left, right) => +isJudged(right) - +isJudged(left))) {
    const cluster = pair.application.cluster ?? '';
    const own = [pair.old, pair.next].flatMap((one, side) =>
      (one?.objects ?? [])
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
  return [...byCluster.values()]
    .flat()
    .map((group) => group.pairs)
    .filter((group) => group.some(isJudged));
}

const isStateful = (object: KubernetesObject) =>
  /^(PersistentVolumeClaim|StatefulSet|OrdinalSet|Deployment)$/.test(object.kind) ||
  operatedStoreOf(object) !== undefined;
