// Caches the comparison of a set's template with its revisions. Without the cache, every sync would
// serialize the template, and sometimes merge and default it too (SS-522).
import type { ControllerRevision } from '../../../core/api/generated/types.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { specVersionOf } from '../plan/acceptance/stalled-set.ts';
import type { decideUpdateRevision } from '../plan/revisions.ts';

/** Upstream's cache size (SS-522). An entry takes about 100 bytes. */
const ANSWERS_MAX = 10_000;

/**
 * Wraps `decide` in an LRU cache that remembers the sets whose template matches their newest
 * revision. The cache key is the set's UID and generation and the revision's resourceVersion.
 */
export function cacheRevisionDecisions(
  decide: typeof decideUpdateRevision,
): typeof decideUpdateRevision {
  const answers = new Set<string>(); // most recently used last
  return (set, sorted, collisionCount) => {
    const newest = sorted.at(-1);
    const key = newest && keyOf(set, newest);
    if (key !== undefined && answers.delete(key)) {
      answers.add(key);
      return { type: 'use', revision: newest as ControllerRevision };
    }
    const decision = decide(set, sorted, collisionCount);
    if (key === undefined || decision.type !== 'use') return decision;
    answers.add(key);
    const [oldest] = answers;
    if (answers.size > ANSWERS_MAX && oldest !== undefined) answers.delete(oldest);
    return decision;
  };
}

function keyOf(set: AnySet, revision: ControllerRevision): string {
  return `${uidOf(set)}/${specVersionOf(set)}/${revision.metadata.resourceVersion}`;
}
