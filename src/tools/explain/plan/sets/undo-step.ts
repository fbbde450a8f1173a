// Advises a rollback, but only to a template whose Secrets and ConfigMaps still exist. The apply
// that began the rollout may have pruned them.
import { podReferences } from '../../../../core/api/core/pod/pod-references.ts';
import type { PodTemplateSpec } from '../../../../core/api/generated/types.ts';
import { helmReleaseOf } from '../../../../core/api/meta/helm-release.ts';
import { namespaceOf, isControlledBy, nameOf } from '../../../../core/api/meta/object.ts';
import { podTemplateOfRevision } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { sortRevisions } from '../../../../core/workload/plan/revision-data.ts';
import { rolloutCommand } from '../command.ts';
import { neededObjectKey, type ClusterFacts, type NeededObject } from '../facts.ts';
import { truncatedListText, type Step } from '../reason.ts';

const referencesOf = ({ spec }: PodTemplateSpec = {}) =>
  podReferences({ apiVersion: 'v1', kind: 'Pod', metadata: {}, spec });

/** The objects that only the previous template of an unfinished rollout refers to. */
export function objectsNeededForUndo(
  set: AnySet,
  { revisions = [] }: Pick<ClusterFacts, 'revisions'>,
): NeededObject[] {
  // `helm rollback` creates the objects of its revision again.
  if (set.status?.currentRevision === set.status?.updateRevision || helmReleaseOf(set)) return [];
  const previous = sortRevisions(revisions).findLast(
    (revision) => isControlledBy(revision, set) && nameOf(revision) !== set.status?.updateRevision,
  );
  if (!previous) return [];
  const old = referencesOf(podTemplateOfRevision(previous));
  const now = referencesOf(set.spec?.template);
  const dropped = (kind: NeededObject['kind'], list: 'secrets' | 'configMaps') =>
    [...old[list]]
      .filter((name) => !now[list].has(name))
      .map((name) => ({ kind, namespace: namespaceOf(set), name }));
  return [...dropped('Secret', 'secrets'), ...dropped('ConfigMap', 'configMaps')];
}

/** The step has no command if the previous template cannot start any more. */
export function undoStep(set: AnySet, facts: ClusterFacts): Step {
  const needed = objectsNeededForUndo(set, facts);
  const named = (exists: false | undefined) =>
    truncatedListText(
      needed
        .filter((object) => facts.exists?.get(neededObjectKey(object)) === exists)
        .map(({ kind, name }) => `${kind} ${name}`),
    );
  const missing = named(false);
  const unknown = named(undefined);
  if (missing) {
    return {
      how: `a rollback would not help until you recreate ${missing}, which the previous template needs`,
      commands: [],
    };
  }
  return {
    how: `or roll back to the previous template${unknown && `, if the cluster still has ${unknown}`}:`,
    commands: [rolloutCommand('undo', set)],
  };
}
