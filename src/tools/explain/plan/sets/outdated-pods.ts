// Pods that differ from their set in a way that no rolling update corrects.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { desiredOrdinals, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isInUpdateRange, revisionForNewPod } from '../../../../core/api/ordinal/update-reach.ts';
import { storageMatches } from '../../../../statefulset/controller/plan/claims.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { patchCommand, objectArguments } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason, type Step } from '../reason.ts';
import { updatePaceText, restartAdviser } from './restarts.ts';

type Members = Pick<Snapshot, 'set' | 'pods'>;

/**
 * Returns reasons by ordinal. They replace the planner's waits, which assume that its actions
 * succeed.
 */
export function explainOutdated(snapshot: Snapshot, facts: ClusterFacts): Map<number, Reason> {
  return new Map([
    ...explainOldNames(snapshot, facts),
    ...explainTemplateReverts(snapshot),
    ...explainFailedUpdates(snapshot),
  ]);
}

/** In ascending order, each pod that the set wants and that passes the test. */
function membersWith({ set, pods }: Members, test: (pod: Pod) => boolean): Pod[] {
  const { indexOf } = desiredOrdinals(set);
  return pods
    .filter((pod) => indexOf(ordinalOf(pod)) >= 0 && test(pod))
    .toSorted((left, right) => ordinalOf(left) - ordinalOf(right));
}

/**
 * Returns the pods of a StatefulSet that lack the volume of a claim template. The controller tries
 * to add that volume to the running pod. The API server refuses, and the sync ends there, so no
 * higher ordinal makes progress.
 */
export function podsLackingVolumes(members: Members): Pod[] {
  const { set } = members;
  if (set.kind !== 'StatefulSet') return [];
  return membersWith(members, (pod) => !storageMatches(set, pod, ordinalOf(pod)));
}

function explainFailedUpdates(snapshot: Snapshot): [number, Reason][] {
  const { set, pods } = snapshot;
  const lacking = podsLackingVolumes(snapshot).filter((pod) => !isTerminating(pod));
  const [first] = lacking;
  if (!first) return [];
  const present = new Set(pods.map(ordinalOf));
  const { count, ordinalAt } = desiredOrdinals(set);
  const blocked = Array.from({ length: count }, (_, index) => ordinalAt(index)).filter(
    (ordinal) => ordinal > ordinalOf(first) && !present.has(ordinal),
  );
  const adoption: Step = {
    how: 'or convert the set to an OrdinalSet, which replaces such pods itself, one at a time:',
    commands: [{ program: 'ordinal', args: ['adopt', ...objectArguments(set)] }],
  };
  const restart = restartAdviser(snapshot, first);
  const ofPod = (pod: Pod): Reason => {
    const message =
      'it lacks the volume of a new claim template, and the set keeps failing to add that to the running pod (FailedUpdate)';
    if (pod !== first) {
      const opens = `restart it after ${nameOf(first)}, because the set recreates no pod above that one`;
      return makeReason('FailedUpdate', { message, opens });
    }
    const remedy =
      blocked[0] === undefined ? restart(pod) : withoutOutage(podNameOf(set, blocked[0]));
    const reason = makeReason('FailedUpdate', { message, ...remedy });
    return { ...reason, opens: [...reason.opens, adoption] };
  };
  const behind = makeReason('FailedUpdate', {
    message: `it is not created while the set fails to update ${nameOf(first)}`,
    opens: `see ${nameOf(first)}`,
    waitsFor: `Pod/${nameOf(first)}`,
  });
  return [
    ...lacking.map((pod): [number, Reason] => [ordinalOf(pod), ofPod(pod)]),
    ...blocked.map((ordinal): [number, Reason] => [ordinal, behind]),
  ];
}

const withoutOutage = (missing: string) => ({
  opens: `deleting the pod solves that, but ${missing} is down too. To avoid that, first recreate the set with its previous claim templates, until all members are ready`,
});

/**
 * Finds pods that would revert to an older template when they restart. Below the partition, a pod
 * is recreated from `currentRevision`, which an update with `OnDelete` does not advance.
 */
export function explainTemplateReverts(snapshot: Snapshot): [number, Reason][] {
  const { set, revisions } = snapshot;
  const { type, rollingUpdate: { partition = 0 } = {} } = set.spec?.updateStrategy ?? {};
  if (type !== 'RollingUpdate' || partition === 0 || set.spec?.paused) return [];
  const numberOf = (name: string) =>
    revisions.known?.find((revision) => nameOf(revision) === name)?.revision ?? 0;
  const reverts = (pod: Pod) =>
    !isInUpdateRange(set, ordinalOf(pod)) && numberOf(revisionOf(pod)) > revisions.current.revision;
  const reason = makeReason('RevertsOnRestart', {
    message: `at its next restart, partition ${partition} takes it back to the older template of revision ${revisions.current.revision}, which the set still has as its currentRevision`,
    opens: `unless you want that, lower the partition, and the set updates the pods ${updatePaceText(set)}:`,
    commands: [
      patchCommand(set, { spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } }),
    ],
  });
  return membersWith(snapshot, reverts).map((pod) => [ordinalOf(pod), reason]);
}

function explainOldNames(snapshot: Snapshot, { services = [] }: ClusterFacts): [number, Reason][] {
  const { set, revisions } = snapshot;
  const wanted = set.spec?.serviceName;
  if (!services.some((service) => nameOf(service) === wanted)) return [];
  const isLeftAlone = (pod: Pod) =>
    !isTerminating(pod) &&
    revisionOf(pod) === nameOf(revisionForNewPod(set, ordinalOf(pod), revisions));
  const old = membersWith(snapshot, (pod) => pod.spec?.subdomain !== wanted && isLeftAlone(pod));
  if (old.length === 0) return [];
  const restart = restartAdviser(snapshot, old[0]);
  const message = `it has no DNS name under the Service ${wanted} until it restarts, because it was created with another serviceName`;
  return old.map((pod) => [
    ordinalOf(pod),
    makeReason('OldServiceName', { message, ...restart(pod) }),
  ]);
}
