// Reads the current usage of pods from the resource metrics API.
import { nameOf } from '../../../core/api/meta/object.ts';
import { podMetrics, type PodMetrics } from '../../../core/api/metrics/metrics-resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import type { Client } from '../../../core/client/client.ts';
import { quantityInMilliUnits, type UsageSample } from './plan/pod-usage.ts';

export interface UsageSelection {
  readonly namespace: string;
  readonly labelSelector: string;
  readonly resource: string;
  /** If absent, all containers count. */
  readonly container: string | undefined;
}

/** Returns the usage of each pod, keyed by pod name. Pods with incomplete metrics are left out. */
export async function readUsage(
  client: Client,
  { namespace, labelSelector, resource, container }: UsageSelection,
): Promise<ReadonlyMap<string, UsageSample>> {
  const list = async () => {
    try {
      return (await client.resource(podMetrics).list({ namespace, labelSelector })).items;
    } catch (error) {
      const why = `unable to fetch metrics from resource metrics API: ${errorMessage(error)}`;
      throw new Error(why, { cause: error });
    }
  };
  const items = await list();
  if (items.length === 0) throw new Error('no metrics returned from resource metrics API');
  const samples = new Map<string, UsageSample>();
  for (const item of items) {
    const millis = usageOf(item, resource, container);
    if (millis === undefined) continue;
    const atMs = parseTime(item.timestamp) ?? 0;
    samples.set(nameOf(item), { millis, atMs, windowMs: parseFloat(item.window) * 1000 });
  }
  return samples;
}

function usageOf(
  { containers }: PodMetrics,
  resource: string,
  container: string | undefined,
): number | undefined {
  const wanted = containers.filter(({ name }) => container === undefined || name === container);
  const values = wanted.map(({ usage }) => Reflect.get(usage, resource) as string | undefined);
  if (values.length === 0 || values.includes(undefined)) return undefined;
  return values.reduce((sum, value = '0') => sum + quantityInMilliUnits(value), 0);
}
