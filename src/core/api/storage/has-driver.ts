// Whether anything in a cluster provisions the volumes of a StorageClass.
import type { PersistentVolume, StorageClass } from '../generated/types.ts';
import { LOCAL_PROVISIONER, LOCAL_PROVISIONER_ALIASES, PROVISIONED_BY } from './volume-disk.ts';

export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

export interface ProvisioningFacts {
  readonly classes: readonly StorageClass[];
  readonly volumes: readonly PersistentVolume[];
  /** The CSI drivers. Undefined if the user may not read them. */
  readonly drivers: readonly string[] | undefined;
}

/**
 * True if the class's provisioner seems to be installed. Only CSI drivers register themselves, so
 * any other provisioner is inferred from existing classes and volumes.
 */
export function hasDriver({ provisioner }: StorageClass, storage: ProvisioningFacts): boolean {
  const { classes, volumes, drivers } = storage;
  if (!drivers || [NO_PROVISIONER, ...drivers].includes(provisioner)) return true;
  if (volumes.some(({ metadata }) => metadata.annotations?.[PROVISIONED_BY] === provisioner))
    return true;
  const isCsi = provisioner.includes('.') && !provisioner.includes('/');
  const names = [
    provisioner,
    ...(LOCAL_PROVISIONER_ALIASES.includes(provisioner) ? [LOCAL_PROVISIONER] : []),
  ];
  return !isCsi && classes.some((one) => names.includes(one.provisioner));
}
