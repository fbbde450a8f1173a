// Watches of custom objects end when their CRD is changed or deleted, as upstream's do, because
// they use the old schema. Clients then start a new watch.
import { isSameKind } from '../../../core/api/apiextensions/custom-kind.ts';
import type { CustomResourceDefinition } from '../../../core/api/generated/types.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import type { CustomResource } from '../../../core/api/resource-definition.ts';
import type { Store, StoredEntry } from '../../storage/store.ts';
import type { OpenWatch, WatchResponse } from '../api-request.ts';
import { objectKey } from '../registry/object-keys.ts';
import { storedObjectOf } from '../registry/stored-view.ts';

/**
 * Wraps a watch, so that it ends when the stored CRD no longer matches the CRD that the watch was
 * opened with.
 */
export function endWatchOnCrdChange(
  store: Store,
  { custom: { definition } }: CustomResource,
  response: WatchResponse,
): WatchResponse {
  const name = definition.metadata.name ?? '';
  const key = objectKey(customResourceDefinitions, { namespace: '', name });
  const isSame = (entry: StoredEntry) =>
    isSameKind(storedObjectOf<CustomResourceDefinition>(entry).object, definition);
  return {
    ...response,
    open(sink) {
      const watches: OpenWatch[] = [];
      let isOver = false;
      const stop = () => {
        isOver = true;
        for (const watch of watches) watch.stop();
      };
      const end = () => {
        if (isOver) return;
        stop();
        sink.end();
      };
      const look = () => {
        const now = store.get(key);
        if (!now || !isSame(now)) end();
      };
      look();
      if (isOver) return { stop };
      watches.push(
        store.watch(key, store.revision, { events: look, end }),
        response.open({ ...sink, events: (events) => sink.events(events), end }),
      );
      if (isOver) stop();
      return { stop, resume: () => watches.at(-1)?.resume?.() };
    },
  };
}
