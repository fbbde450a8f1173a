// What a deployment writes on its replica sets: revision numbers, by which `kubectl rollout undo`
// finds the way back, and the sizes by which proportions are kept.
import type { Deployment, ReplicaSet } from '../../../../core/api/generated/types.ts';
import { maxSurge, replicasOf } from './fenceposts.ts';
import { REVISION, revisionOf } from './replica-sets.ts';

const HISTORY = 'deployment.kubernetes.io/revision-history';
export const DESIRED_REPLICAS = 'deployment.kubernetes.io/desired-replicas';
export const MAX_REPLICAS = 'deployment.kubernetes.io/max-replicas';

/** The reference's bound; the oldest numbers go. */
const HISTORY_LENGTH_MAX = 2000;

/** Of the deployment alone: not copied to its replica sets. */
const OWN: ReadonlySet<string> = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  REVISION,
  HISTORY,
  DESIRED_REPLICAS,
  MAX_REPLICAS,
  'deprecated.deployment.rollback.to',
]);

type Annotations = Readonly<Record<string, string>>;

/** The set itself where nothing changes. */
function withAnnotations(set: ReplicaSet, wanted: Annotations): ReplicaSet {
  const present = set.metadata.annotations ?? {};
  if (Object.entries(wanted).every(([name, value]) => present[name] === value)) return set;
  return { ...set, metadata: { ...set.metadata, annotations: { ...present, ...wanted } } };
}

/** Remembers for which size of the deployment the set has its size. */
export function withSizes(set: ReplicaSet, deployment: Deployment): ReplicaSet {
  const replicas = replicasOf(deployment);
  return withAnnotations(set, {
    [DESIRED_REPLICAS]: String(replicas),
    [MAX_REPLICAS]: String(replicas + maxSurge(deployment)),
  });
}

/** The set of the present template, as the one that comes after all others. */
export function asNewest(
  set: ReplicaSet,
  { deployment, revision }: { deployment: Deployment; revision: bigint },
): ReplicaSet {
  const given = Object.entries(deployment.metadata.annotations ?? {});
  const copied = Object.fromEntries(given.filter(([name]) => !OWN.has(name)));
  const before = revisionOf(set);
  const isRaised = before !== undefined && before < revision;
  return withAnnotations(set, {
    ...copied,
    ...(isRaised ? { [REVISION]: String(revision), ...historyOf(set) } : {}),
  });
}

/** The numbers that the set had before, with the one that it is about to lose. */
function historyOf({ metadata }: ReplicaSet): Annotations {
  const last = metadata.annotations?.[REVISION];
  if (last === undefined) return {};
  const earlier = (metadata.annotations?.[HISTORY] ?? '').split(',').filter((one) => one !== '');
  const numbers = [...earlier, last];
  while (numbers.length > 1 && numbers.join(',').length > HISTORY_LENGTH_MAX) numbers.shift();
  return { [HISTORY]: numbers.join(',') };
}

/** A number that is not negative; undefined where none is written. */
export function sizeAnnotation({ metadata }: ReplicaSet, name: string): number | undefined {
  const text = metadata.annotations?.[name] ?? '';
  return /^[0-9]+$/.test(text) ? Number(text) : undefined;
}
