// Conversions for resources that are stored in another group or version.
import { autoscalerConversion } from './autoscaling/version-conversion.ts';
import { eventConversion } from './events/event-conversion.ts';
import type { ResourceDefinition } from './resource-definition.ts';
import type { StoredVersionConversion } from './stored-version-conversion.ts';

const conversions: ReadonlyMap<string, StoredVersionConversion> = new Map([
  ['autoscaling/v1/horizontalpodautoscalers', autoscalerConversion],
  ['events.k8s.io/v1/events', eventConversion],
]);

export function storedVersionConversion({
  group,
  version,
  resource,
}: ResourceDefinition): StoredVersionConversion | undefined {
  return conversions.get(`${group}/${version}/${resource}`);
}
