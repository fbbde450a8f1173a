// Watches the kinds that quotas count, so that freed usage is noticed immediately. A kind is
// watched as soon as a quota counts it. The watch of a custom kind stops when its CRD is deleted.
import { isEstablished, namesOfDefinition } from '../../../core/api/apiextensions/custom-kind.ts';
import type {
  CustomResourceDefinition,
  Pod,
  ResourceQuota,
} from '../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { customResourceDefinitions, resourceQuotas } from '../../../core/api/other-resources.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { builtinResources, pods } from '../../../core/api/resources.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { SharedInformer } from '../../../core/client/shared-informer.ts';
import { trackedResources } from './plan/plan-status.ts';

/** Stored built-in kinds; other versions of the same objects are left out. */
export const countedKinds: readonly ResourceDefinition[] = builtinResources.filter(
  (resource) => resource.verbs.includes('list') && groupVersion(resource) !== 'autoscaling/v1',
);

interface Watch {
  readonly unsubscribe: () => void;
  /** The private informer of a custom kind, which stops when its CRD is deleted. */
  readonly own: Informer<KubernetesObject> | undefined;
}

export interface QuotaWatches {
  /** Starts recalculating quotas when objects of this resource change. */
  watch(resource: ResourceDefinition): Promise<void>;
  stop(): Promise<void>;
}

/** Creates the watches, which call `recount` for each quota whose usage may have changed. */
export function createQuotaWatches(
  context: ControllerContext,
  recount: (quota: ResourceQuota) => void,
): QuotaWatches {
  const { informers } = context;
  const quotas = informers.informer(resourceQuotas);
  const watches = new Map<string, Watch>();
  const recountFor = (resource: ResourceDefinition, namespace?: string) => {
    for (const quota of quotas.lister.list(namespace)) {
      if (trackedResources(quota, [resource]).length > 0) recount(quota);
    }
  };
  /** Recounts after a CRD change, and stops the watch of a deleted CRD. */
  const redefine = (definition: CustomResourceDefinition, isGone: boolean) => {
    for (const resource of namesOfDefinition(definition)) {
      const key = keyOfKind(resource);
      const known = isGone ? watches.get(key) : undefined;
      if (known) {
        watches.delete(key);
        void endWatch(known);
      }
      recountFor(resource);
    }
  };
  const unsubscribe = informers.informer(customResourceDefinitions).addEventHandler({
    add: (definition) => redefine(definition, false),
    update: (_, definition) => redefine(definition, !isEstablished(definition)),
    delete: (definition) => redefine(definition, true),
  });
  return {
    async watch(resource) {
      const key = keyOfKind(resource);
      if (watches.has(key)) return;
      const isBuiltin = countedKinds.includes(resource);
      const informer = isBuiltin ? informers.informer(resource) : ownInformer(context, resource);
      const handler = {
        update(previous: KubernetesObject, object: KubernetesObject) {
          const namespace = namespaceOf(object);
          const isCounted = quotas.lister.list(namespace).length > 0;
          if (isCounted && mayCountOtherwise(resource, previous, object)) {
            recountFor(resource, namespace);
          }
        },
        delete: (object: KubernetesObject) => recountFor(resource, namespaceOf(object)),
      };
      const watch = { unsubscribe: informer.addEventHandler(handler) };
      watches.set(key, { ...watch, own: isBuiltin ? undefined : informer });
      if (!isBuiltin) await informer.start();
    },
    async stop() {
      unsubscribe();
      for (const known of watches.values()) await endWatch(known);
    },
  };
}

async function endWatch({ unsubscribe, own }: Watch): Promise<void> {
  unsubscribe();
  await own?.stop();
}

function keyOfKind({ group, resource }: ResourceDefinition): string {
  return `${resource}.${group}`;
}

function ownInformer(
  context: ControllerContext,
  resource: ResourceDefinition,
): Informer<KubernetesObject> {
  return new SharedInformer<KubernetesObject>({ ...context, resource, selection: {} });
}

/** True if an update may have changed quota usage, because it changed the spec or a pod's phase. */
function mayCountOtherwise(
  resource: ResourceDefinition,
  previous: KubernetesObject,
  object: KubernetesObject,
): boolean {
  if (resource === pods && phaseOf(previous) !== phaseOf(object)) return true;
  const specOf = ({ spec }: { spec?: unknown }) => spec;
  return !semanticEqual(specOf(previous as object), specOf(object as object));
}

function phaseOf(pod: KubernetesObject): string {
  return (pod as Pod).status?.phase ?? '';
}
