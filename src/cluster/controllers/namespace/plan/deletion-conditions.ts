// The conditions of a terminating namespace, with upstream's reasons and messages.
import type { NamespaceCondition } from '../../../../core/api/generated/types.ts';

export interface RemainingContent {
  /**
   * The number of remaining objects by resource and group, with keys such as `pods.` and
   * `statefulsets.apps`.
   */
  readonly counts: ReadonlyMap<string, number>;
  /** The number of remaining objects that have each finalizer. */
  readonly finalizers: ReadonlyMap<string, number>;
  /** The error messages of failed deletions. */
  readonly failures: readonly string[];
  /** The group versions of extension API servers that are unavailable. */
  readonly silent: readonly string[];
}

type Verdict = Pick<NamespaceCondition, 'type' | 'status' | 'reason' | 'message'>;

const list = (entries: ReadonlyMap<string, number>, verb: string) =>
  [...entries]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, count]) => `${name} ${verb} ${count} resource instances`)
    .join(', ');

function discovery({ silent }: RemainingContent): Verdict {
  const type = 'NamespaceDeletionDiscoveryFailure';
  if (silent.length === 0) {
    const message = 'All resources successfully discovered';
    return { type, status: 'False', reason: 'ResourcesDiscovered', message };
  }
  const groups = silent.toSorted().map((name) => `${name}: stale GroupVersion discovery: ${name}`);
  const message =
    `Discovery failed for some groups, ${silent.length} failing: ` +
    `unable to retrieve the complete list of server APIs: ${groups.join(', ')}`;
  return { type, status: 'True', reason: 'DiscoveryFailed', message };
}

function failure({ failures }: RemainingContent): Verdict {
  const type = 'NamespaceDeletionContentFailure';
  if (failures.length === 0) {
    const message = 'All content successfully deleted, may be waiting on finalization';
    return { type, status: 'False', reason: 'ContentDeleted', message };
  }
  const message =
    `Failed to delete all resource types, ${failures.length} remaining: ` + failures.join(', ');
  return { type, status: 'True', reason: 'ContentDeletionFailed', message };
}

function remaining({ counts }: RemainingContent): Verdict {
  const type = 'NamespaceContentRemaining';
  if (counts.size === 0) {
    const message = 'All content successfully removed';
    return { type, status: 'False', reason: 'ContentRemoved', message };
  }
  const message = `Some resources are remaining: ${list(counts, 'has')}`;
  return { type, status: 'True', reason: 'SomeResourcesRemain', message };
}

function finalizersRemaining({ finalizers }: RemainingContent): Verdict {
  const type = 'NamespaceFinalizersRemaining';
  if (finalizers.size === 0) {
    const message = 'All content-preserving finalizers finished';
    return { type, status: 'False', reason: 'ContentHasNoFinalizers', message };
  }
  const message =
    'Some content in the namespace has finalizers remaining: ' + list(finalizers, 'in');
  return { type, status: 'True', reason: 'SomeFinalizersRemain', message };
}

/** The five conditions of a namespace in deletion, without their times. */
export function deletionConditions(content: RemainingContent): Verdict[] {
  return [
    discovery(content),
    {
      type: 'NamespaceDeletionGroupVersionParsingFailure',
      status: 'False',
      reason: 'ParsedGroupVersions',
      message: 'All legacy kube types successfully parsed',
    },
    failure(content),
    remaining(content),
    finalizersRemaining(content),
  ];
}
