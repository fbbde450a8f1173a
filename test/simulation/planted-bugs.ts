// Safeties that a test can switch off, to see that the simulation notices.
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import type { AnySet } from '../../src/core/api/ordinal/any-set.ts';
import type { Informer, InformerFactory } from '../../src/core/client/informer.ts';
import type { TransportRequest } from '../../src/core/client/transport.ts';

/**
 * `ignores-freshness`: the controller takes every cache for new enough (SS-801).
 * `deletes-without-uid`: the controller deletes whatever pod has the name (SS-807).
 * `forgets-leader`: the controller remembers the last leader only in memory (OS-326).
 * `forgets-leaving`: only its pod says that a member is leaving (OS-308).
 * `forgets-syncs`: the disk acknowledges what it has not kept. `loses-events`: now and then a watch
 * leaves out an event and continues.
 */
export type PlantedBug =
  | 'ignores-freshness'
  | 'deletes-without-uid'
  | 'forgets-leader'
  | 'forgets-leaving'
  | 'forgets-syncs'
  | 'loses-events';

/** The informers as a controller with the bug sees them. */
export function factoryOf(factory: InformerFactory, bug: PlantedBug | undefined): InformerFactory {
  if (bug !== 'ignores-freshness') return factory;
  return {
    informer: (resource, selection) => alwaysFresh(factory.informer(resource, selection)),
    start: () => factory.start(),
    stop: () => factory.stop(),
  };
}

function alwaysFresh<T extends KubernetesObject>(informer: Informer<T>): Informer<T> {
  return new Proxy(informer, {
    get(target, property) {
      if (property === 'resourceVersion') return String(Number.MAX_SAFE_INTEGER);
      const value: unknown = Reflect.get(target, property, target);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
}

/** A request as a controller with the bug sends it. */
export function requestOf(
  request: TransportRequest,
  bug: PlantedBug | undefined,
): TransportRequest {
  if (bug === 'forgets-leader' && request.path.endsWith('/status')) {
    const { status, ...set } = request.body as AnySet;
    return { ...request, body: { ...set, status: { ...status, leader: undefined } } };
  }
  if (bug === 'forgets-leaving' && request.path.endsWith('/status')) {
    const { status, ...set } = request.body as AnySet;
    return { ...request, body: { ...set, status: { ...status, leavingMembers: undefined } } };
  }
  if (bug !== 'deletes-without-uid' || request.method !== 'DELETE') return request;
  const { body: _, ...rest } = request;
  return rest;
}
