// Creates the PVCs of generic ephemeral volumes, which are owned by their pod.
import { claimNameOf, foreignClaimFault } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod, Volume } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  controllerReference,
  isTerminating,
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
  splitKey,
} from '../../../core/api/meta/object.ts';
import { isAlreadyExists, isNamespaceTerminating } from '../../../core/api/meta/status-error.ts';
import { persistentVolumeClaims, pods } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { watchMapped } from '../../../core/client/watches.ts';

export function createEphemeralVolumeController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const podInformer = informers.informer(pods);
  const claims = informers.informer(persistentVolumeClaims);
  const recorder = createEventRecorder({ ...context, component: 'ephemeral_volume' });
  const ensure = async (pod: Pod, volume: Volume) => {
    const wanted = claimFor(pod, volume);
    const known = claims.lister.get({ namespace: namespaceOf(pod), name: nameOf(wanted) });
    const claim = known ?? (await createOrGet(wanted));
    const fault = claim && foreignClaimFault(pod, claim);
    if (fault) throw new Error(fault);
  };
  const createOrGet = async (wanted: PersistentVolumeClaim) => {
    const api = client.resource(persistentVolumeClaims);
    try {
      return await api.create(wanted);
    } catch (error) {
      if (isNamespaceTerminating(error)) return undefined;
      if (isAlreadyExists(error)) {
        return await api.get(namespacedName(wanted));
      }
      const message = `create PVC ${nameOf(wanted)}: ${errorMessage(error)}`;
      throw new Error(message, { cause: error });
    }
  };
  const controller = createController({
    clock,
    logger,
    metrics,
    name: 'ephemeral-volume',
    watches: [
      watchMapped(podInformer, (pod) => (hasEphemeralVolume(pod) ? [keyOf(pod)] : [])),
      watchMapped(claims, podsOfClaim),
    ],
    async reconcile(key) {
      const pod = podInformer.lister.get(splitKey(key));
      if (!pod || isTerminating(pod)) return;
      for (const volume of pod.spec?.volumes ?? []) {
        if (!volume.ephemeral) continue;
        try {
          await ensure(pod, volume);
        } catch (error) {
          const message = `ephemeral volume ${volume.name}: ${errorMessage(error)}`;
          recorder.event(pod, 'Warning', { reason: 'FailedBinding', message });
          throw new Error(`pod ${key}, ${message}`, { cause: error });
        }
      }
    },
  });
  return inSequence([recorder, controller]);
}

function hasEphemeralVolume({ spec }: Pod): boolean {
  return spec?.volumes?.some(({ ephemeral }) => ephemeral !== undefined) === true;
}

/** A deleted PVC is recreated as long as its pod exists. */
function podsOfClaim(claim: PersistentVolumeClaim): string[] {
  const owner = controllerOf(claim);
  return owner?.kind === 'Pod' ? [`${namespaceOf(claim)}/${owner.name}`] : [];
}

function claimFor(pod: Pod, volume: Volume): PersistentVolumeClaim {
  const template = volume.ephemeral?.volumeClaimTemplate;
  const { labels, annotations } = template?.metadata ?? {};
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: claimNameOf(pod, volume) ?? '',
      namespace: namespaceOf(pod),
      ...(labels ? { labels } : {}),
      ...(annotations ? { annotations } : {}),
      ownerReferences: [controllerReference({ ...pod, apiVersion: 'v1', kind: 'Pod' })],
    },
    ...(template ? { spec: template.spec } : {}),
  };
}
