// Whether anything in a cluster provisions the volumes of a StorageClass.
import type { PersistentVolume, StorageClass } from '../generated/types.ts';
import { LOCAL_PROVISIONER, LOCAL_PROVISIONER_ALIASES, PROVISIONED_BY } from './volume-disk.ts';

export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

/** Kubernetes hands the volumes of these former in-tree provisioners to CSI drivers. */
const MIGRATED = new Map([
  ['kubernetes.io/aws-ebs', 'ebs.csi.aws.com'],
  ['kubernetes.io/gce-pd', 'pd.csi.storage.gke.io'],
  ['kubernetes.io/azure-disk', 'disk.csi.azure.com'],
  ['kubernetes.io/azure-file', 'file.csi.azure.com'],
  ['kubernetes.io/cinder', 'cinder.csi.openstack.org'],
  ['kubernetes.io/vsphere-volume', 'csi.vsphere.vmware.com'],
  ['kubernetes.io/portworx-volume', 'pxd.portworx.com'],
]);

/** The program that has to run for the class's volumes. */
export const driverOf = ({ provisioner }: StorageClass) => MIGRATED.get(provisioner) ?? provisioner;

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
export function hasDriver(storageClass: StorageClass, storage: ProvisioningFacts): boolean {
  const provisioner = driverOf(storageClass);
  const { classes, volumes, drivers } = storage;
  if (!drivers || [NO_PROVISIONER, ...drivers].includes(provisioner)) return true;
  if (volumes.some(({ metadata }) => metadata.annotations?.[PROVISIONED_BY] === provisioner))
    return true;
  const isCsi = provisioner.includes('.') && !provisioner.includes('/');
  const names = [
    provisioner,
    ...(LOCAL_PROVISIONER_ALIASES.includes(provisioner) ? [LOCAL_PROVISIONER] : []),
  ];
  return !isCsi && classes.some((candidate) => names.includes(candidate.provisioner));
}
