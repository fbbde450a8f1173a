// Finds the field conflicts of an upgrade that Helm applies on the server, with its own request.
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isConflict, StatusError } from '../../core/api/meta/status-error.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import type { Forecast } from './forecast.ts';
import { dryRunOfHelm, locateManifest } from './try-apply.ts';

export interface ReleaseForecast extends Forecast {
  /** Other managers own these fields, so Helm overwrites them only with `--force-conflicts`. */
  readonly conflicts?: readonly string[];
  /** The object itself is invalid, so deleting the existing one would not help. */
  readonly isInvalid?: true;
}

const FORCE = {
  how: 'keep the live values by copying them into the chart or its values, or overwrite them by adding --force-conflicts to `helm upgrade`',
  commands: [],
};

/** The manifests must name their namespace. Changes nothing. */
export async function withHelmConflicts(
  client: Client,
  forecasts: readonly Forecast[],
  manifests: readonly KubernetesObject[],
): Promise<ReleaseForecast[]> {
  const kinds = new KindFinder(client);
  const result: ReleaseForecast[] = [];
  for (const forecast of forecasts) {
    const manifest = manifestOf(forecast, manifests);
    const kind =
      manifest && /^(update|none)$/.test(forecast.change) && (await kinds.find(manifest));
    const causes = kind
      ? await helmConflictsOf(client, locateManifest(manifest, kind, forecast.namespace))
      : [];
    const owned = causes.map(
      ({ field, message = '' }) => `${field} (${message.replace(/ using \S+.*/, '')})`,
    );
    result.push(
      causes.length === 0
        ? forecast
        : {
            ...forecast,
            change: 'refused',
            refusal: `Helm applies this release on the server, where other managers own ${owned.join(', ')}`,
            conflicts: causes.map(({ field = '' }) => field),
            wayAround: [FORCE, ...(forecast.wayAround ?? [])],
          },
    );
  }
  return result;
}

export const manifestOf = (forecast: Forecast, manifests: readonly KubernetesObject[]) =>
  manifests.find(
    (object) =>
      `${object.kind}/${nameOf(object)}` === forecast.object &&
      [undefined, namespaceOf(object)].includes(forecast.namespace),
  );

async function helmConflictsOf(client: Client, located: ReturnType<typeof locateManifest>) {
  try {
    await dryRunOfHelm(client, located, { force: false });
    return [];
  } catch (error) {
    // The forecast already has the server's other objections.
    if (!(error instanceof StatusError)) throw error;
    return isConflict(error) ? (error.status.details?.causes ?? []) : [];
  }
}
