// Watches objects for as long as the user wants, across any number of connections.
import type { Status } from '../../core/api/generated/types.ts';
import type { JsonObject, KubernetesObject } from '../../core/api/meta/object.ts';
import { StatusError } from '../../core/api/meta/status-error.ts';
import { resourcePath } from '../../core/api/resource-definition.ts';
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import type { Client } from '../../core/client/client.ts';
import type { WatchEvent } from '../../core/client/transport.ts';
import type { Selection } from './select-objects.ts';

interface Watching {
  /** Empty to begin with the present state of a single object. */
  readonly resourceVersion: string;
  readonly accept?: string;
  readonly onObject: (object: JsonObject) => void;
  readonly clock: Clock;
}

/**
 * Shorter than the idle limit of load balancers. The server sends a bookmark before it ends a
 * watch, so the next one can resume however long nothing has changed.
 */
const TIMEOUT_SECONDS = '25';
/** A watch that ends sooner is not repeated, because the server is stopping or broken. */
const LASTED_MS = 1000;

export async function watchSelection(
  { transport }: Client,
  { resource, namespace, name, labelSelector = '' }: Selection,
  { resourceVersion, onObject, clock, ...format }: Watching,
): Promise<void> {
  const path = resourcePath(resource, { namespace });
  const fieldSelector = name === undefined ? '' : `metadata.name=${name}`;
  const fixed = { watch: 'true', timeoutSeconds: TIMEOUT_SECONDS, labelSelector, fieldSelector };
  let resumesAt = resourceVersion;
  let printed: string | undefined;
  const take = ({ type, object }: WatchEvent) => {
    const version = (object as Partial<KubernetesObject>).metadata?.resourceVersion ?? '';
    // A watch without a version begins with the object, whose version may be too old to resume at.
    const isInitial = resumesAt === '' && type === 'ADDED';
    if (!isInitial) resumesAt = version || resumesAt;
    if (type === 'BOOKMARK' || (isInitial && version === printed)) return;
    printed = version;
    onObject(object);
  };
  for (;;) {
    // Without a version, bookmarks would ask for a streamed list, which not every etcd can serve.
    const query = {
      ...fixed,
      resourceVersion: resumesAt,
      allowWatchBookmarks: `${resumesAt !== ''}`,
    };
    const startMs = monotonicMs(clock);
    const failure = await new Promise<Error | undefined>((end, reject) => {
      const event = (watchEvent: WatchEvent) => {
        if (watchEvent.type !== 'ERROR') return take(watchEvent);
        const error = new StatusError(watchEvent.object as unknown as Status);
        // A server's own failure may pass, but an expired version means that events are lost.
        ((error.status.code ?? 0) >= 500 ? end : reject)(error);
      };
      transport.watch({ method: 'GET', path, query, ...format }, { event, end }).catch(reject);
    });
    if (monotonicMs(clock) - startMs >= LASTED_MS) continue;
    if (failure) throw failure;
    return;
  }
}
