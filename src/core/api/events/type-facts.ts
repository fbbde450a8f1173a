// Upstream type metadata for events.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const eventsTypeFacts: GroupFacts = {
  models: ['EventsV1Event'],
  types: {
    EventsV1Event: {
      numbers:
        'metadata eventTime series reportingController reportingInstance action reason regarding related note type deprecatedSource deprecatedFirstTimestamp deprecatedLastTimestamp deprecatedCount',
      goName: 'Event',
      fields: {
        regarding: { always: {} },
        deprecatedSource: { always: {} },
        eventTime: { always: null },
        deprecatedFirstTimestamp: { always: null },
        deprecatedLastTimestamp: { always: null },
      },
    },
    EventsV1EventSeries: { numbers: 'count lastObservedTime', goName: 'EventSeries' },
  },
};
