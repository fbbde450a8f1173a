// Maintains the status of ResourceQuotas: copies their limits, and counts the usage. Admission
// charges new objects; this controller releases those that were deleted, have ended or were never
// created.
import { isEstablished, namesOfDefinition } from '../../../core/api/apiextensions/custom-kind.ts';
import type { CustomResourceDefinition, ResourceQuota } from '../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, namespaceOf, splitKey } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { customResourceDefinitions, resourceQuotas } from '../../../core/api/other-resources.ts';
import { quotaEvaluator } from '../../../core/api/quota/quota-evaluators.ts';
import type { CountedObjects } from '../../../core/api/quota/sum-usage.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { Client } from '../../../core/client/client.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { watchEvents } from '../../../core/client/watches.ts';
import { planStatus, trackedResources } from './plan/plan-status.ts';
import { countedKinds, createQuotaWatches } from './quota-watches.ts';

/** Upstream's interval for a full recount, which corrects any missed change. */
const RESYNC_MS = 5 * 60_000;
/**
 * The delay between an admission charge and the recount of the quota. The delay batches writes, and
 * the recount refunds the charges of writes that failed.
 */
const RECOUNT_MS = 1000;

/** Upstream's resource-quota-controller. */
export function createResourceQuotaController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const quotas = informers.informer(resourceQuotas);
  const definitions = informers.informer(customResourceDefinitions);

  const controller = createController({
    name: 'resourcequota',
    watches: [
      watchEvents(quotas, ({ enqueue, enqueueAfter }) => ({
        add: (quota) => enqueue(keyOf(quota)),
        update(previous, quota) {
          const sameSpec = semanticEqual(previous.spec, quota.spec);
          if (sameSpec) enqueueAfter(keyOf(quota), RECOUNT_MS);
          else enqueue(keyOf(quota));
        },
      })),
    ],
    informers: [definitions],
    clock,
    logger,
    metrics,
    async reconcile(key) {
      const quota = await findQuota(client, key);
      if (!quota) return;
      const custom = definitions.lister.list().flatMap(servedBy);
      const tracked = trackedResources(quota, [...countedKinds, ...custom]);
      for (const resource of tracked) await watches.watch(resource);
      const counted = await countedObjects(client, tracked, namespaceOf(quota));
      const status = planStatus(quota, counted, clock.now());
      // The quota's resourceVersion makes this write fail if admission has charged the quota since
      // we read it.
      if (status) await client.resource(resourceQuotas).updateStatus({ ...quota, status });
      return { requeueAfterMs: RESYNC_MS };
    },
  });

  const watches = createQuotaWatches(context, (quota) => controller.enqueue(keyOf(quota)));
  return {
    start: () => controller.start(),
    async stop() {
      await controller.stop();
      await watches.stop();
    },
  };
}

/** The kind that a CRD serves, in one of its versions. */
function servedBy(definition: CustomResourceDefinition): ResourceDefinition[] {
  return isEstablished(definition) ? namesOfDefinition(definition).slice(0, 1) : [];
}

/** Bypasses the cache, which may lack the latest admission charges. */
async function findQuota(client: Client, key: string): Promise<ResourceQuota | undefined> {
  return await client.resource(resourceQuotas).get(splitKey(key)).catch(ignoring(isNotFound));
}

function countedObjects(
  client: Client,
  tracked: readonly ResourceDefinition[],
  namespace: string,
): Promise<CountedObjects[]> {
  const counts = tracked.flatMap((resource) => {
    const evaluator = quotaEvaluator(resource);
    if (!evaluator) return [];
    const listed = listAll(client.resource(resource), { namespace });
    return [listed.then(({ items }) => ({ evaluator, objects: items }))];
  });
  return Promise.all(counts);
}
