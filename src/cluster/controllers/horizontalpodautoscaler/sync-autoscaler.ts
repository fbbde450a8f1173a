// Syncs one autoscaler: reads its target's scale and the pods' usage, and rescales.
import type {
  CustomResourceDefinition,
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerCondition,
  HorizontalPodAutoscalerStatus,
  MetricSpec,
  Pod,
  Scale,
} from '../../../core/api/generated/types.ts';
import { setCondition } from '../../../core/api/meta/conditions.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { matches, parseLabelSelector, type Selector } from '../../../core/api/meta/labels.ts';
import { keyOf, namespaceOf, splitKey } from '../../../core/api/meta/object.ts';
import { quantityToNumber, parseQuantity } from '../../../core/api/meta/quantity.ts';
import { horizontalPodAutoscalers } from '../../../core/api/other-resources.ts';
import { resourcePath } from '../../../core/api/resource-definition.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { ControllerContext, EventRecorder } from '../../../core/client/controller-context.ts';
import type { Lister } from '../../../core/client/informer.ts';
import { scaledResource } from '../../../core/workload/scaled-resource.ts';
import { combineMetrics, type MetricProposal } from './plan/combine-metrics.ts';
import { replicasForUsage } from './plan/pod-usage.ts';
import { limitReplicas, pruneScalingHistory, type ScalingHistory } from './plan/scaling-limits.ts';
import { readUsage } from './read-usage.ts';

const TOLERANCE = 0.1;

export interface AutoscalerContext extends Pick<ControllerContext, 'client' | 'clock'> {
  readonly recorder: EventRecorder;
  readonly pods: Lister<Pod>;
  readonly definitions: Lister<CustomResourceDefinition>;
  readonly histories: Map<string, ScalingHistory>;
  /** The pod selectors of all HPA targets. */
  readonly selectors: Map<string, Selector>;
}

type Condition = Omit<HorizontalPodAutoscalerCondition, 'lastTransitionTime'>;

/** The result of a sync: the status, and the target's new size. */
interface Look {
  readonly conditions: readonly Condition[];
  readonly status: Partial<HorizontalPodAutoscalerStatus>;
  readonly rescale?: { readonly to: number; readonly reason: string } | undefined;
}

export async function syncAutoscaler(
  scaler: HorizontalPodAutoscaler,
  context: AutoscalerContext,
): Promise<void> {
  const target = await readTarget(scaler, context);
  if ('look' in target) return await writeStatus(scaler, target.look, context);
  const { path, scale } = target;
  const look = await lookAt(scaler, scale, context);
  const { rescale } = look;
  if (!rescale) return await writeStatus(scaler, look, context);
  const scaled = await resize(scaler, { path, scale, rescale }, context);
  const conditions = [...look.conditions, scaled.condition];
  const status = scaled.isDone
    ? { ...look.status, lastScaleTime: formatTime(context.clock.now()) }
    : { ...look.status, desiredReplicas: scaler.status?.desiredReplicas ?? 0 };
  await writeStatus(scaler, { conditions, status }, context);
}

type Target = { readonly path: string; readonly scale: Scale } | { readonly look: Look };

async function readTarget(
  scaler: HorizontalPodAutoscaler,
  { client, definitions, recorder }: AutoscalerContext,
): Promise<Target> {
  const { apiVersion = 'v1', kind, name } = scaler.spec?.scaleTargetRef ?? { kind: '', name: '' };
  try {
    const resource = scaledResource({ apiVersion, kind }, definitions.list());
    const path = resourcePath(resource, {
      namespace: namespaceOf(scaler),
      name,
      subresource: 'scale',
    });
    const scale = (await client.transport.request({ method: 'GET', path })) as unknown as Scale;
    return { path, scale };
  } catch (error) {
    const reason = 'FailedGetScale';
    recorder.event(scaler, 'Warning', { reason, message: errorMessage(error) });
    const what = "the HPA controller was unable to get the target's current scale";
    const message = `${what}: ${errorMessage(error)}`;
    return {
      look: { conditions: [{ type: 'AbleToScale', status: 'False', reason, message }], status: {} },
    };
  }
}

const GOT_SCALE: Condition = {
  type: 'AbleToScale',
  status: 'True',
  reason: 'SucceededGetScale',
  message: "the HPA controller was able to get the target's current scale",
};

async function lookAt(
  scaler: HorizontalPodAutoscaler,
  scale: Scale,
  context: AutoscalerContext,
): Promise<Look> {
  const minReplicas = scaler.spec?.minReplicas ?? 1;
  const maxReplicas = scaler.spec?.maxReplicas ?? 1;
  const current = scale.spec?.replicas ?? 0;
  const to = (replicas: number, which: string): Look => ({
    conditions: [GOT_SCALE],
    status: { currentReplicas: current, desiredReplicas: replicas },
    rescale: { to: replicas, reason: `Current number of replicas ${which}` },
  });
  if (current === 0 && minReplicas !== 0)
    return { conditions: [GOT_SCALE, DISABLED], status: NONE };
  if (current > maxReplicas) return to(maxReplicas, 'above Spec.MaxReplicas');
  if (current < minReplicas) return to(minReplicas, 'below Spec.MinReplicas');
  return await lookAtMetrics(scaler, scale, context);
}

const NONE = { currentReplicas: 0, desiredReplicas: 0 };
const DISABLED: Condition = {
  type: 'ScalingActive',
  status: 'False',
  reason: 'ScalingDisabled',
  message: 'scaling is disabled since the replica count of the target is zero',
};

async function lookAtMetrics(
  scaler: HorizontalPodAutoscaler,
  scale: Scale,
  context: AutoscalerContext,
): Promise<Look> {
  const { clock, histories, recorder } = context;
  const current = scale.spec?.replicas ?? 0;
  const answers = await askMetrics(scaler, scale, context);
  const { proposal, statuses, failure } = combineMetrics(answers, current);
  const known = { currentReplicas: current, currentMetrics: [...statuses] };
  if (failure) {
    const { message } = failure;
    recorder.event(scaler, 'Warning', { reason: 'FailedComputeMetricsReplicas', message });
  }
  if (!proposal) {
    const { reason = '', message: why = '' } = failure ?? {};
    const message = `the HPA was unable to compute the replica count: ${why}`;
    const condition = { type: 'ScalingActive', status: 'False', reason, message };
    const desiredReplicas = scaler.status?.desiredReplicas ?? 0;
    return { conditions: [GOT_SCALE, condition], status: { ...known, desiredReplicas } };
  }
  const nowMs = monotonicMs(clock);
  const key = keyOf(scaler);
  const first = { proposals: [{ atMs: nowMs, replicas: current }], changes: [] };
  const history = histories.get(key) ?? first;
  const question = { scaler, current, proposed: proposal.replicas, history, nowMs };
  const { replicas, conditions } = limitReplicas(question);
  const proposals = [...history.proposals, { atMs: nowMs, replicas: proposal.replicas }];
  histories.set(key, pruneScalingHistory({ ...history, proposals }, nowMs));
  const found = `the HPA was able to successfully calculate a replica count from ${proposal.name}`;
  const reason = replicas > current ? `${proposal.name} above target` : 'All metrics below target';
  return {
    conditions: [
      ...conditions,
      { type: 'ScalingActive', status: 'True', reason: 'ValidMetricFound', message: found },
    ],
    status: { ...known, desiredReplicas: replicas },
    rescale: replicas === current ? undefined : { to: replicas, reason },
  };
}

async function askMetrics(
  scaler: HorizontalPodAutoscaler,
  scale: Scale,
  context: AutoscalerContext,
): Promise<MetricProposal[]> {
  const metrics = scaler.spec?.metrics ?? [];
  const text = scale.status?.selector ?? '';
  try {
    const pods = selectedPods(scaler, text, context);
    return await Promise.all(
      metrics.map((metric) => ask(scaler, { metric, scale, pods }, context)),
    );
  } catch (error) {
    return metrics.map(() => ({ reason: 'InvalidSelector', error: errorMessage(error) }));
  }
}

/**
 * Returns the pods of the autoscaler's target. Throws if another autoscaler selects any of them,
 * because the two would work against each other.
 */
function selectedPods(
  scaler: HorizontalPodAutoscaler,
  text: string,
  { pods, selectors }: AutoscalerContext,
): Pod[] {
  if (text === '') throw new Error('selector is required');
  const selector = parseLabelSelector(text);
  selectors.set(keyOf(scaler), selector);
  const namespace = namespaceOf(scaler);
  const selected = pods
    .list(namespace)
    .filter(({ metadata }) => matches(selector, metadata.labels));
  const rivals = [...selectors].filter(
    ([key, other]) =>
      splitKey(key).namespace === namespace &&
      selected.some(({ metadata }) => matches(other, metadata.labels)),
  );
  if (rivals.length <= 1) return selected;
  const names = rivals.map(([key]) => key).join(' ');
  throw new Error(`pods by selector ${text} are controlled by multiple HPAs: [${names}]`);
}

async function ask(
  scaler: HorizontalPodAutoscaler,
  { metric, scale, pods }: { metric: MetricSpec; scale: Scale; pods: readonly Pod[] },
  { client, clock }: AutoscalerContext,
): Promise<MetricProposal> {
  const source = metric.resource ?? metric.containerResource;
  if (!source) {
    const reason = `FailedGet${metric.type}Metric`;
    const error = `unable to get ${metric.type} metrics: no API for other metrics than cpu and memory is served`;
    return { reason, error };
  }
  const container = metric.containerResource?.container;
  const { name: resource, target } = source;
  const { scaleDown, scaleUp } = scaler.spec?.behavior ?? {};
  const tolerance = (text: string | undefined) =>
    text === undefined ? TOLERANCE : quantityToNumber(parseQuantity(text));
  try {
    const namespace = namespaceOf(scaler);
    const labelSelector = scale.status?.selector ?? '';
    const samples = await readUsage(client, { namespace, labelSelector, resource, container });
    const { replicas, current } = replicasForUsage({
      resource,
      container,
      target,
      pods,
      samples,
      replicas: scale.spec?.replicas ?? 0,
      tolerances: { down: tolerance(scaleDown?.tolerance), up: tolerance(scaleUp?.tolerance) },
      nowMs: clock.now(),
    });
    const what = container === undefined ? 'resource' : 'container resource';
    const isShare = target.averageUtilization !== undefined;
    return {
      replicas,
      name: `${resource} ${what}${isShare ? ' utilization (percentage of request)' : ''}`,
      status: metric.containerResource
        ? {
            type: metric.type,
            containerResource: { name: resource, container: container ?? '', current },
          }
        : { type: metric.type, resource: { name: resource, current } },
    };
  } catch (error) {
    const which = metric.type === 'Resource' ? 'Resource' : 'ContainerResource';
    const kind = target.averageUtilization === undefined ? 'usage' : 'utilization';
    const why = `failed to get ${resource} ${kind}: ${errorMessage(error)}`;
    return { reason: `FailedGet${which}Metric`, error: why };
  }
}

async function resize(
  scaler: HorizontalPodAutoscaler,
  { path, scale, rescale }: { path: string; scale: Scale; rescale: NonNullable<Look['rescale']> },
  { client, clock, recorder, histories }: AutoscalerContext,
): Promise<{ isDone: boolean; condition: Condition }> {
  const { to, reason: why } = rescale;
  const from = scale.spec?.replicas ?? 0;
  const type = 'AbleToScale';
  try {
    const body = { ...scale, spec: { ...scale.spec, replicas: to } };
    await client.transport.request({ method: 'PUT', path, body });
  } catch (error) {
    const text = errorMessage(error);
    const message = `New size: ${to}; reason: ${why}; error: ${text}`;
    recorder.event(scaler, 'Warning', { reason: 'FailedRescale', message });
    const what = `the HPA controller was unable to update the target scale: ${text}`;
    const condition = { type, status: 'False', reason: 'FailedUpdateScale', message: what };
    return { isDone: false, condition };
  }
  const event = { reason: 'SuccessfulRescale', message: `New size: ${to}; reason: ${why}` };
  recorder.event(scaler, 'Normal', event);
  const key = keyOf(scaler);
  const history = histories.get(key) ?? { proposals: [], changes: [] };
  const changes = [...history.changes, { atMs: monotonicMs(clock), by: to - from }];
  histories.set(key, { ...history, changes });
  const message = `the HPA controller was able to update the target scale to ${to}`;
  return { isDone: true, condition: { type, status: 'True', reason: 'SucceededRescale', message } };
}

async function writeStatus(
  scaler: HorizontalPodAutoscaler,
  look: Look,
  { client, clock }: AutoscalerContext,
): Promise<void> {
  const now = formatTime(clock.now());
  let conditions: readonly HorizontalPodAutoscalerCondition[] = scaler.status?.conditions ?? [];
  for (const condition of look.conditions) conditions = setCondition(conditions, condition, now);
  const base = { desiredReplicas: 0, ...scaler.status, ...look.status };
  const status = { ...base, conditions: [...conditions] };
  if (jsonEqual(scaler.status, status)) return;
  await client.resource(horizontalPodAutoscalers).updateStatus({ ...scaler, status });
}
