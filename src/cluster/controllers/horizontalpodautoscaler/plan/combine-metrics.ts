// Combines several metrics by taking the largest replica count that any proposes.
import type { MetricStatus } from '../../../../core/api/generated/types.ts';

/** The replica count that one metric proposes, or its error. */
export type MetricProposal =
  | { readonly replicas: number; readonly name: string; readonly status: MetricStatus }
  | { readonly reason: string; readonly error: string };

export interface CombinedMetrics {
  /**
   * The winning replica count and the name of its metric. Undefined if the target must not be
   * scaled.
   */
  readonly proposal: { readonly replicas: number; readonly name: string } | undefined;
  readonly statuses: readonly MetricStatus[];
  /** The first metric that cannot be computed. */
  readonly failure: { readonly reason: string; readonly message: string } | undefined;
}

/** Metrics that cannot be computed prevent scaling down, but not scaling up. */
export function combineMetrics(
  answers: readonly MetricProposal[],
  replicas: number,
): CombinedMetrics {
  const known = answers.flatMap((answer) => ('error' in answer ? [] : [answer]));
  const failures = answers.flatMap((answer) => ('error' in answer ? [answer] : []));
  const [first] = failures;
  const [best] = known.toSorted((left, right) => right.replicas - left.replicas);
  const count = `${failures.length} invalid out of ${answers.length}`;
  const isHeld = first !== undefined && (best?.replicas ?? 0) < replicas;
  return {
    proposal: isHeld ? undefined : best,
    statuses: known.map(({ status }) => status),
    failure: first && {
      reason: first.reason,
      message: `invalid metrics (${count}), first error is: ${first.error}`,
    },
  };
}
