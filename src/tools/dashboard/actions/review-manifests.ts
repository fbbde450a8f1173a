// Passes the text of the Plan page through the review of `ordinal apply`.
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import { manifestLineOfProblem } from '../../apply/line-of.ts';
import { findInOtherNamespaces } from '../../apply/refused-manifests.ts';
import { inOrderOfApply, reviewApply } from '../../apply/review.ts';
import type { Forecast } from '../../explain/forecast.ts';
import type { ActionTools } from './action-tools.ts';
import { demand } from './job.ts';

/** `forecasts` has the reason for each object that `ordinal apply` would refuse. */
export async function reviewManifests(text: string, tools: ActionTools) {
  const { cluster, state, write, settings, isOneNamespace } = tools;
  const manifests = inOrderOfApply(objectsOf(text, 'the manifest'));
  demand(manifests.length > 0, 'There is no object in the manifest.');
  const elsewhere = isOneNamespace ? await findInOtherNamespaces(cluster, manifests) : [];
  const own = manifests.filter((one) => !elsewhere.some(({ manifest }) => manifest === one));
  const options = { clock: state.clock, writeStep: write, foresee: settings.foresee };
  const review = await reviewApply(cluster, own, options);
  const forecasts: Forecast[] = [
    ...elsewhere.map(({ manifest, reason }) => ({
      object: `${manifest.kind}/${nameOf(manifest)}`,
      namespace: namespaceOf(manifest),
      change: 'refused' as const,
      fields: [],
      refusal: `${reason}, to which this dashboard is limited`,
    })),
    ...review.forecasts.map((one): Forecast => {
      const refused = review.refused.find(({ forecast }) => forecast === one);
      if (!refused) return one;
      const line = manifestLineOfProblem(
        text,
        refused.manifest,
        one.immutable?.[0] ?? refused.reason,
      );
      return { ...one, change: 'refused', refusal: `Line ${line}: ${refused.reason}` };
    }),
  ];
  const refusals = forecasts.flatMap(({ object, refusal }) =>
    refusal === undefined ? [] : `${object}: ${refusal}`,
  );
  return { manifests: own, review, forecasts, refusals };
}
