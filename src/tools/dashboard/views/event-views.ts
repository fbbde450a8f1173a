// The events of a workload, of its pods and of its claims, the newest first.
import type { Event } from '../../../core/api/generated/types.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { eventTime } from '../../explain/plan/facts.ts';
import type { EventView } from '../protocol.ts';

const EVENTS_MAX = 200;

export function eventViews(events: readonly Event[]): EventView[] {
  return events
    .map((event) => ({
      atMs: parseTime(eventTime(event)) ?? 0,
      object: `${event.involvedObject.kind?.toLowerCase()}/${event.involvedObject.name}`,
      isWarning: event.type === 'Warning',
      reason: event.reason ?? '',
      message: event.message ?? '',
      count: event.series?.count ?? event.count ?? 1,
    }))
    .toReversed()
    .toSorted((left, right) => right.atMs - left.atMs)
    .slice(0, EVENTS_MAX);
}
