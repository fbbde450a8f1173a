// The conversions of all resources that are another form of a stored one.
import { autoscalerConversion } from './autoscaling/version-conversion.ts';
import { eventConversion } from './events/event-conversion.ts';
import type { FormConversion } from './form-conversion.ts';
import type { ResourceDefinition } from './resource-definition.ts';

const conversions: ReadonlyMap<string, FormConversion> = new Map([
  ['autoscaling/v1/horizontalpodautoscalers', autoscalerConversion],
  ['events.k8s.io/v1/events', eventConversion],
]);

/** The conversion of a resource that is a form of another one. */
export function formConversion({
  group,
  version,
  resource,
}: ResourceDefinition): FormConversion | undefined {
  return conversions.get(`${group}/${version}/${resource}`);
}
