// Computes the quota usage of one kind. Admission and the quota controller share the evaluator, so
// their totals agree.
import type { ResourceList } from '../core/resource-list.ts';
import type { ScopedResourceSelectorRequirement } from '../generated/types.ts';
import type { KubernetesObject } from '../meta/object.ts';

/** A write as quotas see it. */
export interface QuotaOperation {
  readonly operation: 'create' | 'update';
  readonly subresource: string;
}

/** How the objects of one resource are counted. */
export interface QuotaEvaluator {
  /** True if a write of this type may change the quota usage. */
  handles(write: QuotaOperation): boolean;
  /** True for names of quota entries that this kind uses. */
  tracks(name: string): boolean;
  inScope(object: KubernetesObject, scope: ScopedResourceSelectorRequirement): boolean;
  /** Reports the resources that a quota requires and the object omits: `must specify …`. */
  missing(object: KubernetesObject, names: readonly string[]): string | undefined;
  /** What the object uses at `nowMs`. */
  usage(object: KubernetesObject, nowMs: number): ResourceList;
}
