// Finds the Secrets and ConfigMaps whose absence keeps pods from starting.
import { requiredObjects } from '../../../../core/api/core/pod/required-objects.ts';
import type { Pod, PodSpec } from '../../../../core/api/generated/types.ts';
import { isControlledBy, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { parseRanges } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { memberTemplate } from '../../../../core/api/ordinal/overrides.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { templateAtRevision } from '../../../../statefulset/controller/plan/revisions.ts';
import { hasStarted } from '../../../../statefulset/controller/plan/rollout/pod-health.ts';
import { neededObjectKey, type ClusterFacts, type NeededObject } from '../facts.ts';
import { missingConfigReason } from '../pods/explain-containers.ts';
import { explainPod } from '../pods/explain-pod.ts';
import { overdue } from '../pods/first-minutes.ts';
import type { Reason } from '../reason.ts';

const neededBy = (spec: PodSpec | undefined, namespace: string): NeededObject[] =>
  requiredObjects(spec).map(({ kind, name }) => ({ kind, namespace, name }));

/** What the set's present and future pods need. */
export function objectsNeededBy(set: AnySet, facts: ClusterFacts): NeededObject[] {
  const ofOverrides = (set.spec?.overrides ?? []).flatMap(({ ordinals }) =>
    parseRanges(ordinals).map(({ first }) => memberTemplate(set, first, set.spec?.template ?? {})),
  );
  // The members of a stopped set have no pods, and return with their earlier revisions.
  const earlier = (set.status?.stop ? (facts.revisions ?? []) : [])
    .filter((revision) => isControlledBy(revision, set))
    .map((revision) => templateAtRevision(set, revision));
  const all = [set.spec?.template, ...ofOverrides, ...earlier, ...memberPodsOf(set, facts.pods)];
  return all.flatMap((template) => neededBy(template?.spec, namespaceOf(set)));
}

/** An object that could not be read counts as present. */
export function missingConfigOf(pod: Pod, { exists }: ClusterFacts): Reason | undefined {
  const missing = neededBy(pod.spec, namespaceOf(pod)).find(
    (object) => exists?.get(neededObjectKey(object)) === false,
  );
  return missing && missingConfigReason(pod, missing);
}

/** The kubelet mounts the volumes before it looks at the variables of a container. */
export function lacksVolume(pod: Pod, facts: ClusterFacts): boolean {
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const mounts = [...initContainers, ...containers].map(({ name, volumeMounts }) => ({
    name,
    volumeMounts,
  }));
  return (
    missingConfigOf(
      { ...pod, spec: { ...pod.spec, initContainers: [], containers: mounts } },
      facts,
    ) !== undefined
  );
}

/** Whether an existing pod stays unready until its template is changed. */
export function isBrokenByTemplate(pod: Pod, facts: ClusterFacts): boolean {
  if (!hasStarted(pod) && missingConfigOf(pod, facts)) return true;
  // The object may come with the same manifests.
  const hasAll = neededBy(pod.spec, namespaceOf(pod)).every((object) =>
    facts.exists?.get(neededObjectKey(object)),
  );
  return explainPod(pod, overdue(facts)).some(
    ({ reason, ofTemplate, byItself }) =>
      ofTemplate && !byItself && !(reason === 'ConfigMissing' && hasAll),
  );
}
