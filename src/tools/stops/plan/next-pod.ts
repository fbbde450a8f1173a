// The reasons against a stop that concern the pod which would replace the running one.
import {
  matchesNodeSelector,
  matchesPodAffinityToNode,
} from '../../../core/api/core/node/node-affinity.ts';
import { tolerates } from '../../../core/api/core/node/taint.ts';
import { requiredObjects } from '../../../core/api/core/pod/required-objects.ts';
import type { Node, PersistentVolume, Pod, PodSpec } from '../../../core/api/generated/types.ts';
import { isControlledBy, keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import {
  containerStatusesOf,
  isUp,
  readyLongEnoughAtMs,
} from '../../../core/workload/plan/working-pods.ts';
import { staysUnready } from './other-members.ts';
import type { StopObjection, StopCheck, StopFacts } from './stop-facts.ts';

/** For a command whose next pod always gets the set's template. */
export const outdatedTemplate: StopCheck = ({ pod, set }) => {
  if (!set || revisionOf(pod) === (set.status?.updateRevision ?? '')) return undefined;
  return {
    message: `${nameOf(pod)} is not up to date, and would start with the new template`,
    remedy: 'finish the rollout, or undo it',
  };
};

/** A member that works would return with another template, which is not known to work. */
export const unprovenTemplate: StopCheck = (facts) => {
  const { pod, set, next, pods = [], nowMs = 0 } = facts;
  if (!set || !next || revisionOf(next) === revisionOf(pod) || !works(pod, nowMs)) return undefined;
  const tried = pods.filter(
    (candidate) => isControlledBy(candidate, set) && revisionOf(candidate) === revisionOf(next),
  );
  const failing = tried.filter((candidate) => !works(candidate, nowMs));
  // A rolling update has no updated pod if the cluster refuses to create one.
  const isUnproven =
    tried.length > 0 ? failing.length > 0 : set.spec?.updateStrategy?.type !== 'OnDelete';
  if (!isUnproven) return undefined;
  return {
    message: `the rollout of ${set.kind} ${keyOf(set)} has not finished, and the healthy ${nameOf(pod)} would return with a template that does not work so far`,
    remedy: isRollback(facts) ? 'let the rollback finish first' : rollbackAdvice(set, facts),
    isTransient: !failing.some((candidate) => staysUnready(candidate, nowMs)),
  };
};

/** The next pod has the template that the set had before its rollout. */
export const isRollback = ({ set, next }: StopFacts) =>
  next !== undefined && revisionOf(next) === set?.status?.currentRevision;

/** A container without a probe is ready for a moment between its crashes. */
const works = (pod: Pod, nowMs: number) =>
  containerStatusesOf(pod).some(({ restartCount }) => restartCount > 0)
    ? readyLongEnoughAtMs(pod) <= nowMs
    : isUp(pod);

function rollbackAdvice(set: AnySet, { pod, revisions }: StopFacts): string {
  const working = revisions?.find((revision) => nameOf(revision) === revisionOf(pod));
  const undo = quotedCommand(
    set.kind === 'StatefulSet' ? 'kubectl' : 'ordinal',
    'rollout',
    'undo',
    `${set.kind.toLowerCase()}/${nameOf(set)}`,
    ...(working ? [`--to-revision=${working.revision}`] : []),
    '-n',
    namespaceOf(set),
  );
  return `roll back first, with ${undo} or in the tool that manages the set`;
}

const cannotStart = (pod: Pod, { message, remedy }: StopObjection): StopObjection => ({
  message: `${nameOf(pod)} could not start again if it were stopped: ${message}`,
  remedy,
});

/** Each required Secret, ConfigMap or key that is known to be missing. */
export function configLacksOf(
  spec: PodSpec | undefined,
  configs: StopFacts['configs'],
): StopObjection[] {
  return requiredObjects(spec).flatMap(({ kind, name, keys }) => {
    const found = configs?.get(`${kind}/${name}`);
    if (found === undefined) return [];
    if (found === null) {
      const message = `it needs ${kind} ${name}, which does not exist`;
      return { message, remedy: `create that ${kind} first` };
    }
    return keys
      .filter((key) => !Object.hasOwn({ ...found.data, ...found.binaryData }, key))
      .map((key) => ({
        message: `${kind} ${name} lacks the key ${key}`,
        remedy: 'add that key first',
      }));
  });
}

export const missingConfig: StopCheck = ({ pod, next, configs }) => {
  const [lack] = configLacksOf(next?.spec, configs);
  return lack && cannotStart(pod, lack);
};

export const notAdmitted: StopCheck = ({ pod, refusal }) =>
  refusal === undefined
    ? undefined
    : cannotStart(pod, {
        message: `the API server would not admit its next pod: ${refusal}`,
        remedy: 'correct that in the namespace or in the pod template first',
      });

export const noNode: StopCheck = ({ pod, nodes = [], volumes }) => {
  const own = nodes.find((node) => nameOf(node) === pod.spec?.nodeName);
  const obstacle = own && nodeObstacle(pod, own);
  if (!obstacle) return undefined;
  let open = nodes.filter(
    (node) => !nodeObstacle(pod, node) && matchesPodAffinityToNode(pod, node),
  );
  for (const [claim, volume] of volumes ?? []) {
    if (!volume.spec?.nodeAffinity?.required) continue;
    open = open.filter((node) => canReach(node, volume));
    const message = `its PVC ${claim} is tied to ${obstacle.message}`;
    if (open.length === 0) return cannotStart(pod, { ...obstacle, message });
  }
  const message = `no other node takes it, and it runs on ${obstacle.message}`;
  return open.length === 0 ? cannotStart(pod, { ...obstacle, message }) : undefined;
};

const CORDON = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' } as const;

/** Why the scheduler would not put a pod like this one on the node. */
export function nodeObstacle({ spec }: Pod, node: Node): StopObjection | undefined {
  const taints = [...(node.spec?.taints ?? [])];
  // The taint follows a cordon only after a moment.
  if (node.spec?.unschedulable) taints.unshift(CORDON);
  const taint = taints
    .filter(({ effect }) => effect !== 'PreferNoSchedule')
    .find(
      (candidate) => !spec?.tolerations?.some((toleration) => tolerates(toleration, candidate)),
    );
  if (!taint) return undefined;
  const name = nameOf(node);
  return taint.key === CORDON.key
    ? {
        message: `node ${name}, which is cordoned`,
        remedy: `run ${quotedCommand('kubectl', 'uncordon', name)} first`,
      }
    : {
        message: `node ${name}, whose taint ${taint.key} it does not tolerate`,
        remedy: 'wait until that taint is gone, or remove it',
      };
}

const canReach = (node: Node, { spec }: PersistentVolume) =>
  !spec?.nodeAffinity?.required || matchesNodeSelector(spec.nodeAffinity.required, node);
