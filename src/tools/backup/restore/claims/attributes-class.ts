// A CSI driver provisions no volume for a PVC whose VolumeAttributesClass is missing or of another
// driver, so a restore drops such a class.
import type {
  PersistentVolumeClaim,
  StorageClass,
  VolumeAttributesClass,
} from '../../../../core/api/generated/types.ts';
import { titleOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../../core/api/meta/status-error.ts';
import { volumeAttributesClasses } from '../../../../core/api/other-resources.ts';
import { storageClasses } from '../../../../core/api/resources.ts';
import { NO_PROVISIONER } from '../../../../core/api/storage/has-driver.ts';
import { warningOf, type Warn } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import { defaultAmong } from '../plan/cluster-storage.ts';

type ClaimSpec = NonNullable<PersistentVolumeClaim['spec']>;

interface Surroundings {
  /** The objects that the restore is going to create. */
  readonly restored?: readonly KubernetesObject[];
  readonly warn: Warn;
}

/** For a PVC, or for any object with claim templates. */
export async function withUsableAttributesClasses<T extends KubernetesObject>(
  client: Client,
  object: T,
  { restored = [], warn }: Surroundings,
): Promise<T> {
  const changed = structuredClone(object) as T & { spec?: unknown };
  const problems = new Set<string>();
  for (const spec of specsWithClass(changed.spec)) {
    const problem = await problemOf(client, spec, restored);
    if (!problem) continue;
    problems.add(`"${spec.volumeAttributesClassName}", because ${problem}`);
    delete (spec as { volumeAttributesClassName?: string }).volumeAttributesClassName;
  }
  for (const problem of problems)
    warn(
      ...warningOf(
        'attributes-class',
        `${titleOf(object)} is restored without the VolumeAttributesClass ${problem}`,
        `change your manifests too`,
      ),
    );
  return problems.size > 0 ? changed : object;
}

function specsWithClass(value: unknown): ClaimSpec[] {
  if (typeof value !== 'object' || value === null) return [];
  return (value as ClaimSpec).volumeAttributesClassName
    ? [value]
    : Object.values(value).flatMap(specsWithClass);
}

/** Undefined also if the user may not find out. */
async function problemOf(client: Client, spec: ClaimSpec, restored: readonly KubernetesObject[]) {
  const { volumeAttributesClassName: name = '', storageClassName, volumeName } = spec;
  const list = await client.resource(storageClasses).list().catch(ignoring(isForbidden));
  const classes = [
    ...(list?.items ?? []),
    ...(restored.filter(({ kind }) => kind === 'StorageClass') as StorageClass[]),
  ];
  const storage =
    storageClassName === undefined
      ? defaultAmong(classes)
      : classes.find((storageClass) => nameOf(storageClass) === storageClassName);
  // A hand-written volume is matched by the name of the class, which need not exist.
  if (volumeName || storageClassName === '' || storage?.provisioner === NO_PROVISIONER)
    return undefined;
  let found = restored.find(
    (object): object is VolumeAttributesClass =>
      object.kind === 'VolumeAttributesClass' && nameOf(object) === name,
  );
  try {
    found = await client.resource(volumeAttributesClasses).get({ name });
  } catch (error) {
    if (!isNotFound(error)) return ignoring(isForbidden)(error);
  }
  if (!found) return 'it does not exist';
  if (!storage || storage.provisioner === found.driverName) return undefined;
  return `it is of the driver ${found.driverName}, and the storage class of ${storage.provisioner}`;
}
