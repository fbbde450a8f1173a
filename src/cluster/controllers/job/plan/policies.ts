// Evaluates a Job's pod failure policy and success policy.
import { isTerminatedByNodeShutdown } from '../../../../core/api/core/node/node-shutdown.ts';
import type {
  JobSpec,
  Pod,
  PodFailurePolicyOnExitCodesRequirement,
  PodFailurePolicyRule,
} from '../../../../core/api/generated/types.ts';
import { keyOf } from '../../../../core/api/meta/object.ts';
import { commonCount, countOf, parseIndexSet, type IndexSet } from './index-set.ts';

export interface PodFailureVerdict {
  /** True if the failure counts towards the backoff limits. */
  readonly counts: boolean;
  readonly action: string | undefined;
  /** Why the whole job fails, if it does. */
  readonly failsJob: string | undefined;
}

/**
 * Applies the first matching rule. Without one, a failure counts unless a node shutdown caused it,
 * which is routine on a laptop.
 */
export function judgeFailure(spec: JobSpec, pod: Pod): PodFailureVerdict {
  for (const [index, rule] of (spec.podFailurePolicy?.rules ?? []).entries()) {
    const match = matchOf(rule, pod);
    if (match === undefined) continue;
    const { action } = rule;
    const message = `${match} matching ${action} rule at index ${index}`;
    return {
      counts: action !== 'Ignore',
      action,
      failsJob: action === 'FailJob' ? message : undefined,
    };
  }
  return { counts: !isTerminatedByNodeShutdown(pod), action: undefined, failsJob: undefined };
}

function matchOf(rule: PodFailurePolicyRule, pod: Pod): string | undefined {
  const { onExitCodes, onPodConditions = [] } = rule;
  const { status = {} } = pod;
  if (onExitCodes) {
    const containers = [
      ...(status.containerStatuses ?? []),
      ...(status.initContainerStatuses ?? []),
    ];
    for (const { name, state } of containers) {
      const exitCode = state?.terminated?.exitCode;
      if (!exitCode || !matchesExit(onExitCodes, { name, exitCode })) continue;
      return `Container ${name} for pod ${keyOf(pod)} failed with exit code ${exitCode}`;
    }
    return undefined;
  }
  const condition = status.conditions?.find((podCondition) =>
    onPodConditions.some(({ type, status: wanted = 'True' }) => {
      return podCondition.type === type && podCondition.status === wanted;
    }),
  );
  return condition && `Pod ${keyOf(pod)} has condition ${condition.type}`;
}

function matchesExit(
  { containerName, operator, values }: PodFailurePolicyOnExitCodesRequirement,
  { name, exitCode }: { name: string; exitCode: number },
): boolean {
  if (containerName !== undefined && containerName !== name) return false;
  return values.includes(exitCode) === (operator === 'In');
}

/** Describes the success policy rule that is met, if any. */
export function metSuccessRule(spec: JobSpec, succeeded: IndexSet): string | undefined {
  const total = countOf(succeeded);
  const index = (spec.successPolicy?.rules ?? []).findIndex((rule) => {
    const { succeededIndexes, succeededCount = Infinity } = rule;
    if (succeededIndexes === undefined) return total >= succeededCount;
    const wanted = parseIndexSet(succeededIndexes, spec.completions ?? 0);
    const common = commonCount(wanted, succeeded);
    return common > 0 && (common === countOf(wanted) || common >= succeededCount);
  });
  return index < 0 || total === 0 ? undefined : `Matched rules at index ${index}`;
}
