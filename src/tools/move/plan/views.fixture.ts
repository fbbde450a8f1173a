// A StatefulSet `web` and what is around it, for tests of the rules of a move.
import type {
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../../core/api/generated/types.ts';
import type { AnySet, AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import type { SideView } from './view.ts';

const labels = { app: 'web' };

export function setWith(spec: Partial<AnySetSpec>, metadata: AnySet['metadata'] = {}): AnySet {
  const replicas = spec.replicas ?? 3;
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'web', namespace: 'default', uid: 'set', generation: 1, ...metadata },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [] } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim('').spec ?? {} }],
      ...spec,
    },
    status: { replicas, availableReplicas: replicas, observedGeneration: 1, updateRevision: 'new' },
  };
}

export function pod(member: number | string, isReady = true, revision = 'new'): Pod {
  const name = typeof member === 'number' ? `web-${member}` : member;
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'set' };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      labels: { ...labels, 'controller-revision-hash': revision },
      ownerReferences: [{ ...owner, controller: true }],
    },
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
    },
  };
}

export function claim(
  name: string,
  spec: PersistentVolumeClaim['spec'] = {},
): PersistentVolumeClaim {
  const resources = { requests: { storage: '1Gi' } };
  const type = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
  return { ...type, metadata: { name }, spec: { resources, ...spec }, status: { phase: 'Bound' } };
}

export function budget(spec: PodDisruptionBudget['spec'], name = 'budget'): PodDisruptionBudget {
  const type = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget' };
  return { ...type, metadata: { name }, spec: { selector: { matchLabels: labels }, ...spec } };
}

export const sideOf = (set: AnySet, rest: Partial<SideView> = {}): SideView => ({
  set,
  pods: [],
  placeholders: [],
  claims: [],
  budgets: [],
  nodes: [],
  ...rest,
});
