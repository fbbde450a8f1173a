// Keeps a verification's copy from binding to statically provisioned volumes. Each run would use up
// an empty volume, and the copy's pods would write to a volume that is not empty.
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { classOf, findMatchingVolume } from '../../../core/api/storage/match-volume.ts';
import type { Client } from '../../../core/client/client.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { listVolumes } from '../../../core/volume-guard/guard.ts';
import { handWrittenVolumeError } from '../restore/claims/new-volumes.ts';
import {
  provisionsVolumes,
  withClass,
  classesIn,
  readDefaultClassName,
} from '../restore/claims/restore-class.ts';
import type { ObjectToRestore } from '../restore/objects/restore-selection.ts';

/**
 * Gives the copy the default storage class in place of each class that does not provision volumes.
 */
export async function withProvisioningClasses(
  client: Client,
  all: readonly ObjectToRestore[],
  { warn }: OperationContext,
): Promise<ObjectToRestore[]> {
  const fallback = await readDefaultClassName(client);
  const claims = all.map(({ object }) => object).filter(isClaim);
  const replaced: string[] = [];
  for (const name of new Set([
    ...claims.map(classOf),
    ...all.flatMap(({ object }) => classesIn(object)),
  ])) {
    if ((await provisionsVolumes(client, name)) !== false) continue;
    replaced.push(name);
    warn(
      `the copy gets the default storage class, because the class "${name}" provisions no volumes`,
    );
  }
  const change = <T extends KubernetesObject>(object: T) =>
    'spec' in object
      ? replaced.reduce((one, old) => withClass(one, old, fallback), object)
      : object;
  return all.map(({ object, earlier, ...rest }) => {
    if (!isClaim(object)) return { ...rest, object: change(object), earlier: earlier?.map(change) };
    const { selector: _selector, ...spec } = change(object).spec ?? {};
    return { ...rest, object: { ...object, spec: { storageClassName: fallback, ...spec } } };
  });
}

/**
 * Throws if a PVC of the copy would bind to an existing volume. Kubernetes prefers an Available
 * volume to a new one, even in a class with dynamic provisioning.
 */
export async function refuseExistingVolumes(
  client: Client,
  all: readonly ObjectToRestore[],
): Promise<void> {
  const volumes = await listVolumes(client);
  for (const claim of all.map(({ object }) => object).filter(isClaim)) {
    const existing = findMatchingVolume({ claim, volumes: volumes ?? [] });
    // A user who may not read classes cannot know the default one.
    const isKnown = !!volumes || classOf(claim) !== '';
    if (existing || (isKnown && (await provisionsVolumes(client, classOf(claim))) === false))
      throw handWrittenVolumeError(claim, existing && nameOf(existing));
  }
}
