// The garbage collector's informers for the resources of extension API servers.
import { apiServices } from '../../../core/api/other-resources.ts';
import {
  groupVersion,
  type ResourceDefinition,
  type Verb,
} from '../../../core/api/resource-definition.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type {
  ControllerContext,
  AggregatedApiResources,
} from '../../../core/client/controller-context.ts';
import type { LiveInformers } from './live-informers.ts';

const NEEDED: readonly Verb[] = ['list', 'watch', 'get', 'patch', 'delete'];

const keyOf = (resource: ResourceDefinition) => `${groupVersion(resource)} ${resource.resource}`;

/**
 * Starts and stops informers as the discovery of extension API servers changes. An unavailable
 * server keeps its last known resources.
 */
export function followRemoteTypes(
  { informers }: ControllerContext,
  remoteTypes: AggregatedApiResources,
  live: LiveInformers,
): Runnable {
  const look = () => {
    const wanted = new Map(
      remoteTypes
        .resources()
        .filter(({ verbs }) => NEEDED.every((verb) => verbs.includes(verb)))
        .map((resource) => [keyOf(resource), resource]),
    );
    const silent = remoteTypes.silent();
    for (const key of live.keys()) {
      const isSilent = silent.some((version) => key.startsWith(`${version} `));
      if (!wanted.has(key) && !isSilent) live.follow(key, []);
    }
    for (const [key, resource] of wanted) live.follow(key, [resource]);
  };
  const unsubscribe: (() => void)[] = [];
  return {
    async start() {
      const registered = informers.informer(apiServices);
      unsubscribe.push(
        registered.addEventHandler({ update: look, delete: look }),
        remoteTypes.subscribe(look),
      );
      look();
    },
    async stop() {
      for (const end of unsubscribe) end();
      await live.stop();
    },
  };
}
