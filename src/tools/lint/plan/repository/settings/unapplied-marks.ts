// Finds new protections against deletion that Flux does not apply to the cluster.
import { jsonEqual } from '../../../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../../../core/api/meta/object.ts';
import { fieldOf } from '../../effect/fields.ts';
import { isNeverUpdated, isSuspended } from '../../effect/flux.ts';
import { kindAndNameOf, listText } from '../../object-names.ts';
import type { RenderedApplicationPair } from '../pairs.ts';
import { declarationLocation, documentOf } from '../places.ts';
import { applyingToolOf, declarationTitleOf } from '../tools.ts';
import { newlyProtectedObjects, unprotectedText } from './newly-kept.ts';
import type { SettingCheck } from './setting-check.ts';

export const unappliedProtectionCheck: SettingCheck = (pair) => {
  const { old, next } = pair;
  if (!old || next?.deployer !== 'flux') return undefined;
  const marked = [...newlyProtectedObjects(old, next), ...newlyOrphaning(pair)];
  const [first] = marked;
  const suspended = suspendedAbove(pair)?.application;
  const finding = { rule: 'upgrade-rejected', severity: 'error' } as const;
  if (first && suspended) {
    return {
      ...finding,
      object: first,
      message: `Flux does not apply this change, because ${declarationTitleOf(suspended)} is suspended. ${unprotectedText(marked)}`,
      how: 'Remove spec.suspend in this change. Or make the same edit in the cluster with kubectl, and accept this finding.',
      place: declarationLocation(suspended),
    };
  }
  const skipped = marked.filter((candidate) => isNeverUpdated(candidate, next.declaration));
  const [object] = skipped;
  if (!object || applyingToolOf(next) === 'helm') return undefined;
  return {
    ...finding,
    object,
    message: `Flux does not update an object with the mark ssa: IfNotPresent, ssa: Ignore or reconcile: disabled. ${unprotectedText(skipped)}`,
    how: `Make the same edit to ${listText(skipped.map(kindAndNameOf))} in the cluster with kubectl, and accept this finding.`,
    place: documentOf(object, next),
  };
};

/**
 * Returns the declaration if it gains `deletionPolicy: Orphan` while its parent is suspended, so
 * that Flux does not apply the new policy.
 */
function newlyOrphaning({ old, next, parent }: RenderedApplicationPair): KubernetesObject[] {
  const [did, does] = [old, next].map(
    (application) => fieldOf(application?.declaration, 'spec.deletionPolicy') === 'Orphan',
  );
  const isHeldBack = !did && does && isSuspended(parent?.next?.declaration);
  return isHeldBack && next?.declaration ? [next.declaration] : [];
}

/**
 * Returns the suspended application or parent that holds the change back. A suspended parent holds
 * back only changes to the child's declaration.
 */
function suspendedAbove(pair: RenderedApplicationPair): RenderedApplicationPair | undefined {
  const { old, next, parent } = pair;
  if (isSuspended(next?.declaration)) return pair;
  const isDeclared = !jsonEqual(old?.declaration, next?.declaration);
  return isDeclared && isSuspended(parent?.next?.declaration) ? parent : undefined;
}
