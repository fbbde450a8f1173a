// What the API shows about the storage of the cluster into which a backup is restored.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { type ProvisioningFacts } from '../../../../core/api/storage/has-driver.ts';

export interface ClusterStorage extends ProvisioningFacts {
  /** The existing PVCs, as `namespace/name`. */
  readonly claims: ReadonlySet<string>;
}

/** The annotations that make a StorageClass, VolumeSnapshotClass or IngressClass the default. */
export const defaultClassAnnotationsOf = ({ metadata: { annotations = {} } }: KubernetesObject) =>
  Object.keys(annotations).filter(
    (key) => key.endsWith('.kubernetes.io/is-default-class') && annotations[key] === 'true',
  );

/** Of several default classes, Kubernetes takes the newest. */
export function defaultAmong<T extends KubernetesObject>(classes: readonly T[]): T | undefined {
  const createdOf = ({ metadata }: T) => metadata.creationTimestamp ?? '';
  return classes
    .filter((object) => defaultClassAnnotationsOf(object).length > 0)
    .toSorted((one, other) => createdOf(one).localeCompare(createdOf(other)))
    .at(-1);
}
