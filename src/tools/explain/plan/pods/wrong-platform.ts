// Advice for an image that is built for another processor than its node has.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { SCHEDULE_LABELS } from '../../../../core/api/ordinal/addon-marks.ts';

/** What a runtime says when it pulls such an image. */
export const WRONG_PLATFORM = /for platform|no matching manifest|for (architecture|linux\/)/i;

const REBUILD =
  "this image is not built for the node's platform. Build it for both under a new tag with " +
  '`ordinal image controller --platform linux/amd64,linux/arm64 --tag REGISTRY/ordinal:TAG --push`, ' +
  'and install that one';

export function platformAdvice({ metadata: { labels = {}, annotations = {} } }: Pod): string {
  const isOfSchedule = Object.entries(SCHEDULE_LABELS).every(
    ([key, value]) => labels[key] === value,
  );
  const isOurs = isOfSchedule || 'ordinal.dev/build' in annotations;
  return isOurs ? REBUILD : "use an image that is built for the node's platform";
}
