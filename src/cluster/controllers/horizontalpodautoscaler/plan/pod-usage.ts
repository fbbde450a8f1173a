// Computes the desired replicas from resource usage. As upstream, amounts are in milli-units.
import type { MetricTarget, MetricValueStatus, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import {
  formatQuantity,
  milliQuantity,
  parseQuantity,
  quantityMillis,
} from '../../../../core/api/meta/quantity.ts';
import { isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';

/**
 * How long a new pod counts as initializing. Its usage samples are unreliable during this period,
 * because starting pods use more.
 */
const STARTING_MS = 300_000;
/** A pod that became unready this soon after its start counts as never having been ready. */
const FIRST_READY_MS = 30_000;

/** A pod's measured usage. */
export interface UsageSample {
  readonly millis: number;
  readonly atMs: number;
  /** The window over which the sample is averaged. */
  readonly windowMs: number;
}

export interface UsageInput {
  readonly resource: string;
  /** The container whose usage counts in each pod. If absent, all containers count. */
  readonly container?: string | undefined;
  readonly target: MetricTarget;
  readonly pods: readonly Pod[];
  readonly samples: ReadonlyMap<string, UsageSample>;
  readonly replicas: number;
  /**
   * How far the usage may differ from the target without causing any scaling, as a fraction of the
   * target.
   */
  readonly tolerances: { readonly down: number; readonly up: number };
  readonly nowMs: number;
}

export interface UsageProposal {
  readonly replicas: number;
  readonly current: MetricValueStatus;
}

/**
 * Computes the desired replica count. Throws an Error that names the missing input, if there is
 * any.
 */
export function replicasForUsage(question: UsageInput): UsageProposal {
  const { pods, replicas } = question;
  if (pods.length === 0) {
    throw new Error('no pods returned by selector while calculating replica count');
  }
  const groups = groupPods(question);
  if (groups.measured.size === 0) {
    throw new Error('did not receive metrics for targeted pods (pods might be unready)');
  }
  const measure = measureOf(question);
  const { ratio, current } = measure(groups.measured);
  const isWithin = (amount: number) =>
    1 - question.tolerances.down <= amount && amount <= 1 + question.tolerances.up;
  const growsUnready = groups.unready.length > 0 && ratio > 1;
  if (!growsUnready && groups.missing.length === 0) {
    const wanted = isWithin(ratio) ? replicas : Math.ceil(ratio * groups.measured.size);
    return { replicas: wanted, current };
  }
  // Dampen the change: pods without metrics count as busy for a scale-down, and as idle for a
  // scale-up.
  const assumed = new Map(groups.measured);
  if (ratio !== 1) {
    for (const pod of groups.missing) assumed.set(pod, ratio < 1 ? measure.full(pod) : 0);
  }
  if (growsUnready) for (const pod of groups.unready) assumed.set(pod, 0);
  const careful = measure(assumed).ratio;
  const wanted = Math.ceil(careful * assumed.size);
  const turns = (ratio < 1 && careful > 1) || (ratio > 1 && careful < 1);
  const isWrong = (careful < 1 && wanted > replicas) || (careful > 1 && wanted < replicas);
  return { replicas: isWithin(careful) || turns || isWrong ? replicas : wanted, current };
}

interface Groups {
  readonly measured: ReadonlyMap<Pod, number>;
  readonly unready: readonly Pod[];
  readonly missing: readonly Pod[];
}

function groupPods(question: UsageInput): Groups {
  const measured = new Map<Pod, number>();
  const unready: Pod[] = [];
  const missing: Pod[] = [];
  for (const pod of question.pods) {
    if (isTerminating(pod) || pod.status?.phase === 'Failed') continue;
    const sample = question.samples.get(nameOf(pod));
    if (pod.status?.phase === 'Pending') unready.push(pod);
    else if (!sample) missing.push(pod);
    else if (question.resource === 'cpu' && isStarting(pod, sample, question.nowMs)) {
      unready.push(pod);
    } else measured.set(pod, sample.millis);
  }
  return { measured, unready, missing };
}

function isStarting({ status }: Pod, { atMs, windowMs }: UsageSample, nowMs: number): boolean {
  const ready = findCondition(status?.conditions, 'Ready');
  const startMs = parseTime(status?.startTime);
  if (!ready || startMs === undefined) return true;
  const changedMs = parseTime(ready.lastTransitionTime) ?? 0;
  const isUnready = ready.status === 'False';
  if (startMs + STARTING_MS > nowMs && !isFutureTime(startMs, nowMs))
    return isUnready || atMs < changedMs + windowMs;
  return isUnready && startMs + FIRST_READY_MS > changedMs;
}

interface Measure {
  (usage: ReadonlyMap<Pod, number>): { ratio: number; current: MetricValueStatus };
  /** The usage that is assumed for a busy pod without metrics. */
  readonly full: (pod: Pod) => number;
}

function measureOf(question: UsageInput): Measure {
  const { averageValue, averageUtilization } = question.target;
  if (averageValue !== undefined) return byValue(question, quantityInMilliUnits(averageValue));
  if (averageUtilization !== undefined) return byShare(question, averageUtilization);
  throw new Error(
    'invalid resource metric source: neither an average utilization target nor an average value ' +
      '(usage) target was set',
  );
}

const sumOf = (usage: ReadonlyMap<Pod, number>) =>
  [...usage.values()].reduce((sum, amount) => sum + amount, 0);

function byValue({ resource }: UsageInput, wanted: number): Measure {
  const measure = (usage: ReadonlyMap<Pod, number>) => {
    const average = Math.floor(sumOf(usage) / usage.size);
    return { ratio: average / wanted, current: { averageValue: formatUsage(average, resource) } };
  };
  return Object.assign(measure, { full: () => wanted });
}

function byShare(question: UsageInput, wanted: number): Measure {
  const requests = new Map(question.pods.map((pod) => [pod, requestOf(pod, question)]));
  const measure = (usage: ReadonlyMap<Pod, number>) => {
    const requested = [...usage.keys()].reduce((sum, pod) => sum + (requests.get(pod) ?? 0), 0);
    if (requested === 0) throw new Error('no metrics returned matched known pods');
    const averageUtilization = Math.floor((sumOf(usage) * 100) / requested);
    const averageValue = formatUsage(Math.floor(sumOf(usage) / usage.size), question.resource);
    return { ratio: averageUtilization / wanted, current: { averageUtilization, averageValue } };
  };
  const full = (pod: Pod) => ((requests.get(pod) ?? 0) * Math.max(100, wanted)) / 100;
  return Object.assign(measure, { full });
}

function requestOf(pod: Pod, { resource, container }: UsageInput): number {
  const { spec } = pod;
  const whole = spec?.resources?.requests?.[resource];
  if (whole !== undefined && container === undefined) return quantityInMilliUnits(whole);
  const sidecars = (spec?.initContainers ?? []).filter(
    (initContainer) => initContainer.restartPolicy === 'Always',
  );
  const all = [...(spec?.containers ?? []), ...sidecars];
  const wanted = container === undefined ? all : all.filter(({ name }) => name === container);
  if (wanted.length === 0)
    throw new Error(`container ${container} not found in Pod ${nameOf(pod)}`);
  return wanted.reduce((sum, { name, resources }) => {
    const request = resources?.requests?.[resource];
    if (request !== undefined) return sum + quantityInMilliUnits(request);
    const where = `container ${name} of Pod ${nameOf(pod)}`;
    throw new Error(`missing request for ${resource} in ${where}`);
  }, 0);
}

export function quantityInMilliUnits(quantity: string | number): number {
  return Number(quantityMillis(parseQuantity(quantity)));
}

function formatUsage(millis: number, resource: string): string {
  const format = resource === 'memory' ? 'BinarySI' : 'DecimalSI';
  return formatQuantity({ ...milliQuantity(millis), format });
}
