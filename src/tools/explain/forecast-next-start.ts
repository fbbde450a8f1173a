// Warns of workloads whose pods lack a Secret, a ConfigMap or a key for their next start, also if
// the manifests restart none of them.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { asWarning } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import { workloadOf } from '../catalog/plan/data/workload.ts';
import type { SetForecast } from './plan/forecast/forecast-set.ts';
import { lacksAmong, lackText, neededBy } from './plan/pods/lacking-config.ts';
import { readNeededObjects } from './read-needed-objects.ts';

interface ObjectForecast extends Partial<SetForecast<string>> {
  readonly object: string;
  readonly namespace?: string;
  readonly change: string;
}

interface Applied {
  readonly manifests: readonly KubernetesObject[];
  /** For each forecast, its object as the server would store it. A manifest may have nulls. */
  readonly stored: readonly (KubernetesObject | undefined)[];
}

export async function withNextStartWarnings<T extends ObjectForecast>(
  client: Client,
  forecasts: readonly T[],
  { manifests, stored }: Applied,
): Promise<T[]> {
  const needs = forecasts.map(({ namespace = '', change, rollout }, index) => {
    // A rollout that gets stuck names the obstacle itself.
    if (!['none', 'update'].includes(change) || rollout?.reachesEnd === false) return [];
    const object = stored[index];
    const { pod, replicas } = (object && workloadOf(object)) ?? {};
    return pod && replicas !== 0 ? neededBy({ containers: [], ...pod }, namespace) : [];
  });
  const known = await readNeededObjects(client, needs.flat(), { manifests });
  return forecasts.map((forecast, index) => {
    const texts = lacksAmong(needs[index] ?? [], known).map(
      (lack) =>
        `${lackText(lack)}, so a pod of ${forecast.object.toLowerCase()} that stops cannot start again`,
    );
    if (texts.length === 0) return forecast;
    const { notes = [], warnings = [] } = forecast;
    const concerns = texts.map((text) => asWarning('next-start', text));
    return { ...forecast, notes: [...notes, ...concerns], warnings: [...warnings, ...concerns] };
  });
}
