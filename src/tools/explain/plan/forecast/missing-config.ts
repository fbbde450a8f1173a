// Finds the Secrets and ConfigMaps whose absence keeps pods from starting.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isControlledBy, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { parseRanges } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { memberTemplate } from '../../../../core/api/ordinal/overrides.ts';
import { hasStarted } from '../../../../core/workload/plan/pod-health.ts';
import { templateAtRevision } from '../../../../core/workload/plan/revision-data.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { neededObjectKey, type ClusterFacts, type NeededObject } from '../facts.ts';
import { missingConfigReason } from '../pods/explain-containers.ts';
import { explainPod } from '../pods/explain-pod.ts';
import { overdue } from '../pods/first-minutes.ts';
import { lacksAmong, lackText, neededBy, type Lack } from '../pods/lacking-config.ts';
import { isHeldByRunningPod, restoreCommands } from '../pods/next-start.ts';
import { makeReason, type Reason } from '../reason.ts';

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

const lacksOf = (pod: Pod, facts: ClusterFacts) =>
  lacksAmong(neededBy(pod.spec, namespaceOf(pod)), facts);

/** Names all that the pod lacks. An object that could not be read counts as present. */
export function missingConfigOf(pod: Pod, facts: ClusterFacts): Reason | undefined {
  const lacks = lacksOf(pod, facts);
  if (lacks.length === 0) return undefined;
  const held = lacks.filter((lack) => isHeldByRunningPod(lack, facts));
  const others = lacks.filter((lack) => !held.includes(lack)).map((lack) => reasonFor(pod, lack));
  const [only] = others;
  if (only && lacks.length === 1) return only;
  const keep = {
    how: 'do not apply this or restart a pod until you have restored what the running pods still use, with the same values',
    commands: held.flatMap(restoreCommands),
  };
  const add = {
    how: `correct the ${held.length > 0 ? 'other ' : ''}names and keys in the template, or add what is missing`,
    commands: others.flatMap(({ opens }) => opens.flatMap(({ commands }) => commands)),
  };
  const message = lacks.map(lackText).join(', and ');
  return {
    ...makeReason('ConfigMissing', { message, ofTemplate: true, opens: add.how }),
    opens: [...(held.length > 0 ? [keep] : []), ...(only ? [add] : [])],
  };
}

function reasonFor(pod: Pod, lack: Lack): Reason {
  if (lack.key === undefined) return missingConfigReason(pod, lack);
  return makeReason('ConfigMissing', {
    message: lackText(lack),
    opens: `correct the key in the template, or add it to the ${lack.kind}`,
    ofTemplate: true,
  });
}

/** The kubelet mounts the volumes before it looks at the variables of a container. */
export function lacksVolume(pod: Pod, facts: ClusterFacts): boolean {
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const mounts = [...initContainers, ...containers].map(({ name, volumeMounts }) => ({
    name,
    volumeMounts,
  }));
  const spec = { ...pod.spec, initContainers: [], containers: mounts };
  return lacksOf({ ...pod, spec }, facts).length > 0;
}

/** Whether an existing pod stays unready until its template is changed. */
export function isBrokenByTemplate(pod: Pod, facts: ClusterFacts): boolean {
  if (!hasStarted(pod) && lacksOf(pod, facts).length > 0) return true;
  // The object may come with the same manifests.
  const hasAll = neededBy(pod.spec, namespaceOf(pod)).every((object) =>
    facts.exists?.get(neededObjectKey(object)),
  );
  return explainPod(pod, overdue(facts)).some(
    ({ reason, ofTemplate, byItself }) =>
      ofTemplate && !byItself && !(reason === 'ConfigMissing' && hasAll),
  );
}
