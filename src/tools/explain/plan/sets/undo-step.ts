// Advises a rollback, but only to a template whose Secrets and ConfigMaps still exist. The apply
// that began the rollout may have pruned them.
import { podReferences } from '../../../../core/api/core/pod/pod-references.ts';
import type { PodTemplateSpec, ControllerRevision } from '../../../../core/api/generated/types.ts';
import { helmReleaseOf } from '../../../../core/api/meta/helm-release.ts';
import { namespaceOf, isControlledBy, nameOf } from '../../../../core/api/meta/object.ts';
import { podTemplateOfRevision } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { sortRevisions } from '../../../../core/workload/plan/revision-data.ts';
import { rolloutCommand } from '../command.ts';
import { neededObjectKey, type ClusterFacts, type NeededObject } from '../facts.ts';
import { truncatedListText, type Step } from '../reason.ts';

const referencesOf = ({ spec }: PodTemplateSpec = {}) =>
  podReferences({ apiVersion: 'v1', kind: 'Pod', metadata: {}, spec });

type History = Pick<ClusterFacts, 'revisions' | 'pods'>;

/**
 * The revision before the last edit. After several edits, that one may be as broken as the last.
 * Unless a member works with it, the target is then the revision with which others still work.
 */
function targetOfUndo(set: AnySet, { revisions = [], pods }: History) {
  const { currentRevision, updateRevision } = set.status ?? {};
  const earlier = sortRevisions(revisions).filter(
    (revision) => isControlledBy(revision, set) && nameOf(revision) !== updateRevision,
  );
  const works = (revision: ControllerRevision) =>
    pods.some((pod) => revisionOf(pod) === nameOf(revision) && isRunningReady(pod));
  const previous = earlier.at(-1);
  const current = earlier.find((revision) => nameOf(revision) === currentRevision);
  return previous && current && !works(previous) && works(current)
    ? { target: current, isPrevious: false }
    : { target: previous, isPrevious: true };
}

/** The objects that only the previous template of an unfinished rollout refers to. */
export function objectsNeededForUndo(set: AnySet, history: History): NeededObject[] {
  // `helm rollback` creates the objects of its revision again.
  if (set.status?.currentRevision === set.status?.updateRevision || helmReleaseOf(set)) return [];
  const { target } = targetOfUndo(set, history);
  if (!target) return [];
  const old = referencesOf(podTemplateOfRevision(target));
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
  const { target, isPrevious } = targetOfUndo(set, facts);
  const template = isPrevious ? 'the previous template' : 'the template of the ready members';
  const choice = isPrevious ? [] : [`--to-revision=${target?.revision}`];
  return {
    how: `or roll back to ${template}${unknown && `, if the cluster still has ${unknown}`}:`,
    commands: [rolloutCommand('undo', set, ...choice)],
  };
}
