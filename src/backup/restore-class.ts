// Chooses the storage class of a restored PVC, so that it gets a volume in this cluster.
import type { PersistentVolume, PersistentVolumeClaim } from '../api/generated/types.ts';
import { matches, selectorFromObject } from '../api/meta/labels.ts';
import { keyOf } from '../api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { persistentVolumes, storageClasses } from '../api/resources.ts';
import type { Client } from '../client/client.ts';
import { listAll } from '../client/list-all.ts';
import type { Work } from '../volume-copy/work.ts';

type ClaimSpec = NonNullable<PersistentVolumeClaim['spec']>;

const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

/**
 * The spec stays as it is if its class provisions volumes, or if a matching PersistentVolume is
 * available. Otherwise the PVC gets a new volume, of the default class if its own cannot provide
 * one.
 */
export async function bindableSpec(
  client: Client,
  claim: PersistentVolumeClaim,
  { warn }: Work,
): Promise<ClaimSpec> {
  const { spec = {} } = claim;
  const { storageClassName: name, selector, ...rest } = spec;
  if (name === undefined) return spec;
  const api = client.resource(storageClasses);
  const found = name
    ? await api.get({ name }).catch((error: unknown) => {
        return isForbidden(error) ? { provisioner: 'unknown' } : ignoring(isNotFound)(error);
      })
    : undefined;
  const provisions = !!found && found.provisioner !== NO_PROVISIONER;
  if (provisions && !selector) return spec;
  const volumes = await listAll(client.resource(persistentVolumes), {}).catch(
    ignoring(isForbidden),
  );
  // A user who cannot see the volumes may have asked an administrator to prepare one.
  const mayBind = volumes?.items.some((one) => isOffered(one, claim)) ?? (!!found || name === '');
  if (mayBind) return spec;
  if (provisions) return { ...rest, storageClassName: name };
  warn(
    `PVC ${keyOf(claim)} gets the default storage class: no volume of class "${name}" is available`,
  );
  return rest;
}

function isOffered({ metadata, spec, status }: PersistentVolume, claim: PersistentVolumeClaim) {
  const { storageClassName, selector } = claim.spec ?? {};
  if (status?.phase !== 'Available') return false;
  if (spec?.claimRef) return keyOf({ metadata: { ...spec.claimRef } }) === keyOf(claim);
  const isSelected = !selector || matches(selectorFromObject(selector), metadata.labels);
  return (spec?.storageClassName ?? '') === storageClassName && isSelected;
}
