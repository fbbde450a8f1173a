// Objects of any kind for the tests of this folder, and their explanations as text.
import type { ContainerStatus, Pod } from '../../../core/api/generated/types.ts';
import { controllerReference, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { NOW_MS } from '../../../statefulset/controller/plan/testing/set-builder.ts';
import { explanationText } from '../explanation-text.ts';
import { writeExplanation, writeStep } from '../written.ts';
import { explainObject } from './explain-any.ts';
import { buildFacts } from './facts.fixture.ts';
import type { ClusterFacts } from './facts.ts';

export const secondsAgo = (seconds: number): string => formatTime(NOW_MS - seconds * 1000);

interface Parts {
  readonly metadata?: object;
  readonly spec?: object;
  readonly status?: object;
}

/** In the namespace `shop`, an hour old; it has only what the test says. */
export function build<T extends KubernetesObject>(
  kind: T['kind'],
  name: string,
  parts: Parts = {},
): T {
  const own = { name, namespace: 'shop', uid: `uid-${name}`, creationTimestamp: secondsAgo(3600) };
  const object: KubernetesObject = {
    apiVersion: 'v1',
    kind,
    ...parts,
    metadata: { ...own, ...parts.metadata },
  };
  return object as T;
}

interface PodParts {
  readonly owner?: KubernetesObject;
  readonly labels?: Record<string, string>;
  readonly container?: object;
  readonly spec?: object;
  /** Absent: it runs and is ready. */
  readonly status?: Partial<ContainerStatus>;
  readonly phase?: string;
}

/** On node `a`, with the container `c`. */
export function podNamed(name: string, parts: PodParts = {}): Pod {
  const { owner, labels = {}, container, spec, status, phase = 'Running' } = parts;
  const isOfDeployment = owner?.kind === 'Deployment';
  const direct = isOfDeployment ? build('ReplicaSet', `${owner.metadata.name}-5c7`) : owner;
  const ready = status === undefined || status.ready === true;
  const state = { running: { startedAt: secondsAgo(600) } };
  return build<Pod>('Pod', name, {
    metadata: {
      labels: { ...labels, ...(isOfDeployment ? { 'pod-template-hash': '5c7' } : {}) },
      ownerReferences: direct ? [controllerReference(direct)] : [],
    },
    spec: { nodeName: 'a', containers: [{ name: 'c', image: 'app', ...container }], ...spec },
    status: {
      phase,
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
      containerStatuses: [{ name: 'c', ready, restartCount: 0, state, ...status }],
    },
  });
}

export const CRASHED = { state: { terminated: { exitCode: 7 } } };

function explanationOf(object: KubernetesObject, parts: Partial<ClusterFacts>) {
  const explained = explainObject(object, buildFacts(parts));
  if (!explained) throw new Error(`${object.kind} is not explained`);
  return writeExplanation({ ...explained, unread: [] }, writeStep);
}

export function textAbout(object: KubernetesObject, parts: Partial<ClusterFacts> = {}): string {
  return explanationText([explanationOf(object, parts)], NOW_MS);
}

/** `down: NoSuchPort, PolicyStops`. */
export function verdictOn(object: KubernetesObject, parts: Partial<ClusterFacts> = {}): string {
  const { severity, waits } = explanationOf(object, parts);
  return waits.length === 0
    ? severity
    : `${severity}: ${waits.map(({ reason }) => reason).join(', ')}`;
}
