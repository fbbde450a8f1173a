// metrics.k8s.io/v1beta1, which `kubectl top` and autoscalers read. The metrics are measured on
// request and never stored. They are served only if there are kubelets to ask.
import { defineBuiltinResource } from '../define-resource.ts';
import type { KubernetesObject } from '../meta/object.ts';
import type { ResourceDefinition } from '../resource-definition.ts';

/** Quantities: cpu in cores (`250u`), memory in bytes (`12Ki`). */
export interface ResourceUsage {
  readonly cpu: string;
  readonly memory: string;
}

/** The time of a measurement, and the window over which its CPU usage is averaged. */
interface Measured extends KubernetesObject {
  readonly timestamp: string;
  /** A duration as Go writes it: `10.5s`. */
  readonly window: string;
}

export interface NodeMetrics extends Measured {
  readonly usage: ResourceUsage;
}

export interface PodMetrics extends Measured {
  readonly containers: readonly { readonly name: string; readonly usage: ResourceUsage }[];
}

const METRICS = 'metrics.k8s.io/v1beta1';

export const nodeMetrics = defineBuiltinResource<NodeMetrics>(METRICS, ['nodes', 'NodeMetrics'], {
  cluster: true,
  singular: '',
  verbs: ['get', 'list'],
});
export const podMetrics = defineBuiltinResource<PodMetrics>(METRICS, ['pods', 'PodMetrics'], {
  singular: '',
  verbs: ['get', 'list'],
});

/** The metrics resources. They appear in no other resource table, because they are not stored. */
export const metricsResources: readonly ResourceDefinition[] = [nodeMetrics, podMetrics];
