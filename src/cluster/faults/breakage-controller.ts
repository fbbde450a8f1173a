// Injects and heals faults of nodes, pods and volumes (`ordinal break`). The requests are stored in
// annotations (api/ordinal/breakage.ts), so they survive a restart of the server.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../core/api/generated/types.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  splitKey,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { isNotFound } from '../../core/api/meta/status-error.ts';
import {
  breakageAnnotation,
  breakageNames,
  type Breakage,
} from '../../core/api/ordinal/breakage.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
} from '../../core/api/resources.ts';
import { hasOwnDisk, isBlock } from '../../core/api/storage/volume-disk.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { inSequence, type Runnable } from '../../core/base/runnable.ts';
import type { ControllerContext, ReconcileResult } from '../../core/client/controller-context.ts';
import { createController } from '../../core/client/controller.ts';
import { watchMapped } from '../../core/client/watches.ts';
import type { FaultBackend, NodeFault } from './fault-backend.ts';
import { createKillController } from './kill-controller.ts';
import { nextFaultAnnotation, planFault, type FaultOutcome } from './plan/plan-fault.ts';

/** Faults are reapplied periodically, because a snapshot may have resumed a frozen process. */
const POLL_MS = 10_000;

/**
 * Applies or heals a fault, and returns whether it is active. Throws Error if that is impossible.
 */
type Act<T> = (object: T | undefined, key: string, sinceMs: number | undefined) => Promise<boolean>;

export function createFaultController(
  context: ControllerContext,
  { backend }: { backend: FaultBackend },
): Runnable {
  const volumes = context.informers.informer(persistentVolumes);
  const nodeAct =
    (breakage: NodeFault): Act<KubernetesObject> =>
    async (node, name, sinceMs) => {
      // Deleting a Node does not switch its machine on, so a permanent loss can be rehearsed.
      if (!node && breakage !== 'cut') return false;
      await backend.breakNode(name, breakage, sinceMs !== undefined);
      return sinceMs !== undefined;
    };
  const freeze: Act<Pod> = async (pod, _key, sinceMs) =>
    pod !== undefined && (await backend.freezePod(pod, sinceMs));
  const fill: Act<PersistentVolumeClaim> = async (claim, _key, sinceMs) => {
    const volume = volumes.lister.get({ name: claim?.spec?.volumeName ?? '' });
    if (volume && hasOwnDisk(volume) && !isBlock(volume)) {
      await backend.fillVolume(volume, sinceMs !== undefined);
    } else if (sinceMs !== undefined) throw new Error(whyNotFilled(volume));
    return sinceMs !== undefined;
  };
  return inSequence([
    keeper(context, nodes, {
      cut: nodeAct('cut'),
      stop: nodeAct('stop'),
      'power-loss': nodeAct('power-loss'),
    }),
    createKillController(context, backend),
    keeper(context, pods, { freeze }),
    keeper(context, persistentVolumeClaims, { full: fill }, [volumes]),
  ]);
}

function whyNotFilled(volume: PersistentVolume | undefined): string {
  if (!volume) return 'it has no volume yet';
  return isBlock(volume)
    ? 'its volume is a block device, which only the application can fill'
    : 'its volume is a directory without a size limit';
}

/** A controller that reconciles only objects that have or just had a fault. */
function keeper<T extends KubernetesObject>(
  context: ControllerContext,
  resource: ResourceDefinition<T>,
  acts: Partial<Record<Breakage, Act<T>>>,
  others: readonly { synced(): Promise<void> }[] = [],
): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const informer = informers.informer(resource);
  const own = breakageNames.filter((name) => name in acts);
  const concerns = ({ metadata }: T) =>
    own.some((name) => metadata.annotations?.[breakageAnnotation(name)] !== undefined);

  const write = async (object: T, breakage: Breakage, value: string | null) => {
    const namespace = namespaceOf(object);
    const name = { name: nameOf(object), ...(namespace === '' ? {} : { namespace }) };
    const { uid } = object.metadata;
    const metadata = { uid, annotations: { [breakageAnnotation(breakage)]: value } };
    await client.resource(resource).patch(name, { type: 'merge', body: { metadata } });
  };

  return createController({
    name: `breakage-${resource.resource}`,
    watches: [watchMapped(informer, (object) => (concerns(object) ? [keyOf(object)] : []))],
    informers: others,
    clock,
    logger,
    metrics,
    async reconcile(key): Promise<ReconcileResult> {
      const object = informer.lister.get(splitKey(key));
      let isAnyBroken = false;
      for (const breakage of own) {
        const plan = planFault(object, breakage, clock.now());
        const outcome: FaultOutcome = await acts[breakage]!(object, key, plan.sinceMs).then(
          (isBroken) => ({ isBroken }),
          (error: unknown) => ({ isBroken: false, failure: errorMessage(error) }),
        );
        if (outcome.failure !== undefined && plan.sinceMs === undefined) {
          throw new Error(outcome.failure);
        }
        isAnyBroken ||= outcome.isBroken;
        const value = nextFaultAnnotation(plan, outcome);
        if (value === undefined || !object) continue;
        await write(object, breakage, value).catch((error: unknown) => {
          if (!isNotFound(error)) throw error;
        });
      }
      return isAnyBroken && resource.kind === 'Pod' ? { requeueAfterMs: POLL_MS } : {};
    },
  });
}
