// Facts for the tests of this folder, and explanations in a few words.
import { buildNode } from '../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type { Event, Pod, StatefulSet } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { ownerReferenceToSet } from '../../../statefulset/controller/plan/identity.ts';
import {
  buildMember,
  DEFAULT_OPTIONS,
  NEW_REVISION,
  NOW_MS,
  OLD_REVISION,
  type PodCondition,
} from '../../../statefulset/controller/plan/testing/set-builder.ts';
import { commandText } from '../written.ts';
import type { ClusterFacts } from './facts.ts';
import { explainSet } from './sets/explain-set.ts';

/** Nothing is forbidden, and there is nothing but two nodes. */
export function buildFacts(parts: Partial<ClusterFacts> = {}): ClusterFacts {
  return {
    nowMs: NOW_MS,
    options: DEFAULT_OPTIONS,
    pods: [],
    claims: [],
    revisions: [OLD_REVISION, NEW_REVISION].map((revision) => ({
      ...revision,
      metadata: { ...revision.metadata, labels: { app: 'web' } },
    })),
    events: [],
    quotas: [],
    budgets: [],
    nodes: [buildNode('a'), buildNode('b')],
    allPods: parts.pods ?? [],
    volumes: [],
    storageClasses: [],
    ...parts,
  };
}

/** The set as its controller has left it, in the midst of a rollout from `web-old` to `web-new`. */
export function withObservedStatus(set: StatefulSet, currentRevision = 'web-new'): StatefulSet {
  return {
    ...set,
    status: {
      replicas: 3,
      observedGeneration: 1,
      currentRevision,
      updateRevision: 'web-new',
      currentReplicas: 3,
    },
  };
}

/** A pod of the set on node `a`, owned by it. */
export function memberOf(
  set: StatefulSet,
  ordinal: number,
  { state, revision, status, spec }: MemberParts = {},
): Pod {
  const options = { ...(state ? { state } : {}), ...(revision ? { revision } : {}) };
  const pod = buildMember(set, ordinal, options);
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      creationTimestamp: formatTime(NOW_MS - 3_600_000),
      ownerReferences: [ownerReferenceToSet(set)],
    },
    spec: { containers: [{ name: 'c', image: 'nginx' }], nodeName: 'a', ...spec },
    status: { ...pod.status, ...status },
  };
}

interface MemberParts {
  readonly state?: PodCondition;
  readonly revision?: string;
  readonly status?: Partial<Pod['status']>;
  readonly spec?: Partial<Pod['spec']>;
}

export function warningAbout(object: KubernetesObject, reason: string, message: string): Event {
  const { name, uid } = object.metadata;
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: {},
    involvedObject: { kind: object.kind, ...(name ? { name } : {}), ...(uid ? { uid } : {}) },
    type: 'Warning',
    reason,
    message,
    lastTimestamp: formatTime(NOW_MS),
  };
}

/** `web-1…2 missing: EarlierSlot`, a line for each member or run of members. */
export function memberSummaryLines(set: StatefulSet, parts: Partial<ClusterFacts>): string[] {
  return explainSet(set, buildFacts(parts)).members.map(({ object, ordinals, state, waits }) => {
    const { first, last } = ordinals;
    const name = `${object.replace('Pod/', '')}${last > first ? `…${last}` : ''}`;
    return `${name} ${state}${waits.length > 0 ? `: ${waits.map(({ reason }) => reason).join(', ')}` : ''}`;
  });
}

/** The commands for a member, in order. */
export function commandsFor(
  set: StatefulSet,
  index: number,
  parts: Partial<ClusterFacts>,
): string[] {
  const member = explainSet(set, buildFacts(parts)).members[index];
  const steps = (member?.waits ?? []).flatMap(({ opens }) => opens);
  return steps.flatMap(({ commands }) => commands.map(commandText));
}
