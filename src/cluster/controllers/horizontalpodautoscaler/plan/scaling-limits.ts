// How fast an autoscaler may follow what the metrics ask for.
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerCondition,
  HPAScalingRules,
} from '../../../../core/api/generated/types.ts';

const DOWN_WINDOW_SECONDS = 300;

/** What an autoscaler remembers between syncs. */
export interface ScalingHistory {
  readonly proposals: readonly { readonly atMs: number; readonly replicas: number }[];
  /** The recent changes of the replica count. `by` is negative for a scale-down. */
  readonly changes: readonly { readonly atMs: number; readonly by: number }[];
}

export interface ScalingLimitInput {
  readonly scaler: HorizontalPodAutoscaler;
  readonly current: number;
  /** The replica count that the metrics propose. */
  readonly proposed: number;
  readonly history: ScalingHistory;
  readonly nowMs: number;
}

type Condition = Omit<HorizontalPodAutoscalerCondition, 'lastTransitionTime'>;

export interface LimitedReplicas {
  readonly replicas: number;
  readonly conditions: readonly Condition[];
}

export function limitReplicas(question: ScalingLimitInput): LimitedReplicas {
  const { proposed } = question;
  const stable = stabilized(question);
  const { replicas, reason, message } = withinRange(question, stable);
  const isLimited = replicas !== stable;
  return {
    replicas,
    conditions: [
      stable === proposed
        ? ableToScale('ReadyForNewScale', 'recommended size matches current size')
        : stabilization(question),
      { type: 'ScalingLimited', status: isLimited ? 'True' : 'False', reason, message },
    ],
  };
}

const ableToScale = (reason: string, message: string): Condition => {
  return { type: 'AbleToScale', status: 'True', reason, message };
};

function stabilization({ scaler, proposed, current }: ScalingLimitInput): Condition {
  const isUp = scaler.spec?.behavior !== undefined && proposed >= current;
  const [reason, was, which] = isUp
    ? ['ScaleUpStabilized', 'lower', 'lowest']
    : ['ScaleDownStabilized', 'higher', 'highest'];
  const message = `recent recommendations were ${was} than current one, applying the ${which} recent recommendation`;
  return ableToScale(reason, message);
}

/**
 * Applies the stabilization windows. A scale-down stops at the highest recent proposal, and a
 * scale-up at the lowest.
 */
function stabilized({ scaler, current, proposed, history, nowMs }: ScalingLimitInput): number {
  const { behavior } = scaler.spec ?? {};
  const within = (seconds: number) => [
    proposed,
    ...history.proposals
      .filter(({ atMs }) => atMs > nowMs - seconds * 1000)
      .map(({ replicas }) => replicas),
  ];
  const down = Math.max(
    ...within(behavior?.scaleDown?.stabilizationWindowSeconds ?? DOWN_WINDOW_SECONDS),
  );
  if (!behavior) return down;
  const up = Math.min(...within(behavior.scaleUp?.stabilizationWindowSeconds ?? 0));
  return Math.min(Math.max(current, up), down);
}

interface Range {
  readonly replicas: number;
  readonly reason: string;
  readonly message: string;
}

const WITHIN: Omit<Range, 'replicas'> = {
  reason: 'DesiredWithinRange',
  message: 'the desired count is within the acceptable range',
};

function withinRange(question: ScalingLimitInput, wanted: number): Range {
  const { scaler, current } = question;
  const minReplicas = scaler.spec?.minReplicas ?? 1;
  const maxReplicas = scaler.spec?.maxReplicas ?? wanted;
  const fastest = wanted > current ? growthLimit(question) : Infinity;
  const slowest = wanted < current ? shrinkLimit(question) : -Infinity;
  const most = Math.min(maxReplicas, fastest);
  const least = Math.max(minReplicas, slowest);
  if (wanted > most) {
    const isFast = fastest < maxReplicas;
    return {
      replicas: most,
      reason: isFast ? 'ScaleUpLimit' : 'TooManyReplicas',
      message: isFast
        ? 'the desired replica count is increasing faster than the maximum scale rate'
        : 'the desired replica count is more than the maximum replica count',
    };
  }
  if (wanted >= least) return { replicas: wanted, ...WITHIN };
  const isFast = slowest > minReplicas;
  return {
    replicas: least,
    reason: isFast ? 'ScaleDownLimit' : 'TooFewReplicas',
    message: isFast
      ? 'the desired replica count is decreasing faster than the maximum scale rate'
      : 'the desired replica count is less than the minimum replica count',
  };
}

function growthLimit(question: ScalingLimitInput): number {
  const { scaler, current } = question;
  const rules = scaler.spec?.behavior?.scaleUp;
  if (!rules) return Math.max(2 * current, 4);
  const limits = limitsOf(question, rules, (start, value, isShare) =>
    isShare ? Math.ceil(start * (1 + value / 100)) : start + value,
  );
  const limit = rules.selectPolicy === 'Min' ? Math.min(...limits) : Math.max(...limits);
  return rules.selectPolicy === 'Disabled' ? current : Math.max(limit, current);
}

function shrinkLimit(question: ScalingLimitInput): number {
  const { scaler, current } = question;
  const rules = scaler.spec?.behavior?.scaleDown;
  if (!rules) return -Infinity;
  const limits = limitsOf(question, rules, (start, value, isShare) =>
    isShare ? Math.trunc(start * (1 - value / 100)) : start - value,
  );
  const limit = rules.selectPolicy === 'Min' ? Math.max(...limits) : Math.min(...limits);
  return rules.selectPolicy === 'Disabled' ? current : Math.min(limit, current);
}

/**
 * The replica limit that each scaling policy allows, based on the number of replicas at the start
 * of the policy's period.
 */
function limitsOf(
  { current, history, nowMs }: ScalingLimitInput,
  { policies = [] }: HPAScalingRules,
  limitFrom: (start: number, value: number, isShare: boolean) => number,
): number[] {
  return policies.map(({ type, value, periodSeconds }) => {
    const recent = history.changes.filter(({ atMs }) => atMs > nowMs - periodSeconds * 1000);
    const start = current - recent.reduce((sum, { by }) => sum + by, 0);
    return limitFrom(start, value, type === 'Percent');
  });
}

/**
 * How long the history is kept. No stabilization window or policy period is longer than an hour.
 */
const HISTORY_MS = 3_600_000;

/** Drops the entries that are older than any window. */
export function pruneScalingHistory(history: ScalingHistory, nowMs: number): ScalingHistory {
  const isRecent = ({ atMs }: { readonly atMs: number }) => atMs > nowMs - HISTORY_MS;
  return {
    proposals: history.proposals.filter(isRecent),
    changes: history.changes.filter(isRecent),
  };
}
