// The annotations of a Deployment's ReplicaSets: revisions for `kubectl rollout undo`, and sizes
// for proportional scaling.
import type { Deployment, ReplicaSet } from '../../../../core/api/generated/types.ts';
import { maxSurge, replicasOf } from './fenceposts.ts';
import { REVISION, replicaSetRevisionOf } from './replica-sets.ts';

const HISTORY = 'deployment.kubernetes.io/revision-history';
export const DESIRED_REPLICAS = 'deployment.kubernetes.io/desired-replicas';
export const MAX_REPLICAS = 'deployment.kubernetes.io/max-replicas';

/**
 * Upstream's length limit for the revision history annotation. Beyond it, the oldest revisions are
 * dropped.
 */
const HISTORY_LENGTH_MAX = 2000;

/** Deployment annotations that are not copied to its ReplicaSets. */
const OWN: ReadonlySet<string> = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  REVISION,
  HISTORY,
  DESIRED_REPLICAS,
  MAX_REPLICAS,
  'deprecated.deployment.rollback.to',
]);

type Annotations = Readonly<Record<string, string>>;

/** Returns the same object if nothing changes. */
function withAnnotations(set: ReplicaSet, wanted: Annotations): ReplicaSet {
  const present = set.metadata.annotations ?? {};
  if (Object.entries(wanted).every(([name, value]) => present[name] === value)) return set;
  return { ...set, metadata: { ...set.metadata, annotations: { ...present, ...wanted } } };
}

/** Records the Deployment's replicas that the ReplicaSet was sized for. */
export function withReplicaAnnotations(set: ReplicaSet, deployment: Deployment): ReplicaSet {
  const replicas = replicasOf(deployment);
  return withAnnotations(set, {
    [DESIRED_REPLICAS]: String(replicas),
    [MAX_REPLICAS]: String(replicas + maxSurge(deployment)),
  });
}

/** Gives the ReplicaSet the Deployment's annotations and the newest revision. */
export function asNewestRevision(
  set: ReplicaSet,
  { deployment, revision }: { deployment: Deployment; revision: bigint },
): ReplicaSet {
  const given = Object.entries(deployment.metadata.annotations ?? {});
  const copied = Object.fromEntries(given.filter(([name]) => !OWN.has(name)));
  const before = replicaSetRevisionOf(set);
  const isRaised = before !== undefined && before < revision;
  return withAnnotations(set, {
    ...copied,
    ...(isRaised ? { [REVISION]: String(revision), ...historyOf(set) } : {}),
  });
}

/** Appends the ReplicaSet's current revision to its revision history. */
function historyOf({ metadata }: ReplicaSet): Annotations {
  const last = metadata.annotations?.[REVISION];
  if (last === undefined) return {};
  const earlier = (metadata.annotations?.[HISTORY] ?? '').split(',').filter((part) => part !== '');
  const numbers = [...earlier, last];
  while (numbers.length > 1 && numbers.join(',').length > HISTORY_LENGTH_MAX) numbers.shift();
  return { [HISTORY]: numbers.join(',') };
}

/** Reads an annotation as a non-negative integer; undefined if it is missing or invalid. */
export function sizeAnnotation({ metadata }: ReplicaSet, name: string): number | undefined {
  const text = metadata.annotations?.[name] ?? '';
  return /^[0-9]+$/.test(text) ? Number(text) : undefined;
}
