// The HorizontalPodAutoscaler controller. Every 15 seconds it scales workloads by the resource
// usage of their pods (sync-autoscaler.ts).
import type { HorizontalPodAutoscaler } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, splitKey } from '../../../core/api/meta/object.ts';
import {
  customResourceDefinitions,
  horizontalPodAutoscalers,
} from '../../../core/api/other-resources.ts';
import { pods } from '../../../core/api/resources.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext, Watch } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { syncAutoscaler, type AutoscalerContext } from './sync-autoscaler.ts';

const PERIOD_MS = 15_000;

export function createHorizontalPodAutoscalerController(context: ControllerContext): Runnable {
  const { informers, clock, logger, metrics } = context;
  const scalers = informers.informer(horizontalPodAutoscalers);
  const podInformer = informers.informer(pods);
  const definitions = informers.informer(customResourceDefinitions);
  const recorder = createEventRecorder({ ...context, component: 'horizontal-pod-autoscaler' });
  const sync: AutoscalerContext = {
    ...context,
    recorder,
    pods: podInformer.lister,
    definitions: definitions.lister,
    histories: new Map(),
    selectors: new Map(),
  };
  const controller = createController({
    clock,
    logger,
    metrics,
    name: 'horizontal-pod-autoscaler',
    informers: [podInformer, definitions],
    watches: [watchSpecs(scalers)],
    async reconcile(key) {
      const scaler = scalers.lister.get(splitKey(key));
      if (!scaler) {
        sync.histories.delete(key);
        sync.selectors.delete(key);
        return;
      }
      await syncAutoscaler(scaler, sync);
      return { requeueAfterMs: PERIOD_MS };
    },
  });
  return inSequence([recorder, controller]);
}

/** Ignores status changes, which this controller writes. */
function watchSpecs(informer: Informer<HorizontalPodAutoscaler>): Watch {
  return {
    informer,
    subscribe({ enqueue }) {
      const wake = (scaler: HorizontalPodAutoscaler) => enqueue(keyOf(scaler));
      return informer.addEventHandler({
        add: wake,
        update(previous, scaler) {
          if (!jsonEqual(previous.spec, scaler.spec)) wake(scaler);
        },
        delete: wake,
      });
    },
  };
}
