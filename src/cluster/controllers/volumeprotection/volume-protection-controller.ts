// A volume that is bound to a claim is not removed (SS-872).
import { persistentVolumes } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createProtectionController } from './protection-controller.ts';

export function createVolumeProtectionController(context: ControllerContext): Runnable {
  return createProtectionController(context, {
    name: 'persistentvolume-protection',
    resource: persistentVolumes,
    finalizer: 'kubernetes.io/pv-protection',
    isInUse: (volume) => volume.status?.phase === 'Bound',
    users: [],
  });
}
