// Finds the objects of a release that the API server would reject even as new objects. No deletion
// helps against those, and an upgrade that fails after a deletion leaves the application down.
import { hookEventsOf } from '../../core/api/helm-hooks.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { StatusError } from '../../core/api/meta/status-error.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';
import type { Forecast } from './forecast.ts';
import { manifestOf, type ReleaseForecast } from './helm-conflicts.ts';
import { dryRunOfHelm, isUnmergeable, locateManifest, tryCreate } from './try-apply.ts';

interface Upgrade {
  readonly manifests: readonly KubernetesObject[];
  readonly hooks: readonly KubernetesObject[];
  readonly isOnServer: boolean;
}

const DO_NOT_DELETE =
  'correct the chart or its values; do not delete this object, because the new one would be rejected too';

/** Adds an entry for each rejected hook. The manifests must name their namespace. */
export async function withInvalidObjects(
  client: Client,
  forecasts: readonly Forecast[],
  { manifests, hooks, isOnServer }: Upgrade,
): Promise<ReleaseForecast[]> {
  const context = { client, kinds: new KindFinder(client), isOnServer };
  const result: ReleaseForecast[] = [];
  for (const forecast of forecasts) {
    const manifest = forecast.change === 'refused' ? manifestOf(forecast, manifests) : undefined;
    const refusal = manifest && (await faultOf(manifest, context));
    const { object, namespace, fields } = forecast;
    const notes = fields.length > 0 ? [DO_NOT_DELETE] : [];
    const place = namespace === undefined ? {} : { namespace };
    result.push(refusal ? { object, ...place, ...invalid(refusal), fields, notes } : forecast);
  }
  for (const hook of hooks.filter(runsInUpgrade)) {
    const refusal = await faultOf(hook, context);
    // Any other objection may end when an earlier hook has created what this one needs.
    if (!refusal || !/ is invalid: |failed to create typed/.test(refusal)) continue;
    const place = namespaceOf(hook) === '' ? {} : { namespace: namespaceOf(hook) };
    result.push({ object: `${hook.kind}/${nameOf(hook)}`, ...place, ...invalid(refusal) });
  }
  return result;
}

const invalid = (refusal: string) =>
  ({ change: 'refused', fields: [], refusal, isInvalid: true }) as const;

const runsInUpgrade = (hook: KubernetesObject) =>
  nameOf(hook) !== '' && hookEventsOf(hook).some((event) => event.endsWith('-upgrade'));

async function faultOf(
  manifest: KubernetesObject,
  { client, kinds, isOnServer }: { client: Client; kinds: KindFinder; isOnServer: boolean },
): Promise<string | undefined> {
  const kind = await kinds.find(manifest);
  if (!kind) return undefined;
  const namespace = kind.namespaced ? namespaceOf(manifest) : undefined;
  const located = locateManifest(manifest, kind, namespace);
  try {
    if (isOnServer) await dryRunOfHelm(client, located, { force: true });
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    if (isUnmergeable(error)) return error.message;
  }
  const refusal = await tryCreate(located.placed, { client, path: located.path });
  // The existing Service gives up its address and its ports when it is deleted.
  return refusal?.includes('already allocated') ? undefined : refusal;
}
