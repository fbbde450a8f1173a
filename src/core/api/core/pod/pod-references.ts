// Finds the objects that a pod refers to. The pod's kubelet is allowed to read these objects, and a
// mirror pod must not refer to any.
import type { Container, Pod, Volume } from '../../generated/types.ts';

export interface PodReferences {
  readonly secrets: ReadonlySet<string>;
  readonly configMaps: ReadonlySet<string>;
  readonly claims: ReadonlySet<string>;
  /** Includes the ResourceClaims that were generated from templates. */
  readonly resourceClaims: ReadonlySet<string>;
}

/** The secrets, config maps and claims of a pod. */
export function podReferences({ metadata, spec, status }: Pod): PodReferences {
  const containers: readonly Pick<Container, 'env' | 'envFrom'>[] = [
    ...(spec?.initContainers ?? []),
    ...(spec?.containers ?? []),
    ...(spec?.ephemeralContainers ?? []),
  ];
  const env = containers.flatMap((container) => container.env ?? []);
  const envFrom = containers.flatMap((container) => container.envFrom ?? []);
  const volumes = spec?.volumes ?? [];
  return {
    secrets: names([
      ...(spec?.imagePullSecrets ?? []).map(({ name }) => name),
      ...env.map(({ valueFrom }) => valueFrom?.secretKeyRef?.name),
      ...envFrom.map(({ secretRef }) => secretRef?.name),
      ...volumes.flatMap(secretsOf),
    ]),
    configMaps: names([
      ...env.map(({ valueFrom }) => valueFrom?.configMapKeyRef?.name),
      ...envFrom.map(({ configMapRef }) => configMapRef?.name),
      ...volumes.map(({ configMap }) => configMap?.name),
      ...volumes.flatMap(({ projected }) =>
        (projected?.sources ?? []).map(({ configMap }) => configMap?.name),
      ),
    ]),
    claims: names(
      volumes.map(({ name, persistentVolumeClaim, ephemeral }) =>
        ephemeral ? `${metadata.name ?? ''}-${name}` : persistentVolumeClaim?.claimName,
      ),
    ),
    resourceClaims: names([
      ...(spec?.resourceClaims ?? []).map(({ resourceClaimName }) => resourceClaimName),
      ...(status?.resourceClaimStatuses ?? []).map(({ resourceClaimName }) => resourceClaimName),
      status?.extendedResourceClaimStatus?.resourceClaimName,
    ]),
  };
}

/** The first kind of API objects that a pod refers to, in upstream's order and words. */
export function referredKind(pod: Pod): string | undefined {
  const { spec } = pod;
  const { secrets, configMaps } = podReferences(pod);
  if ((spec?.serviceAccountName ?? '') !== '') return 'serviceaccounts';
  if (secrets.size > 0) return 'secrets';
  if (configMaps.size > 0) return 'configmaps';
  if ((spec?.resourceClaims ?? []).length > 0) return 'resourceclaims';
  return (spec?.volumes ?? []).map(kindBehind).find((kind) => kind !== undefined);
}

function kindBehind(volume: Volume): string | undefined {
  if (volume.csi) return 'csidrivers (via CSI volumes)';
  if (volume.glusterfs) return 'endpoints (via glusterFS volumes)';
  if (volume.persistentVolumeClaim) return 'persistentvolumeclaims';
  if (volume.ephemeral) return 'persistentvolumeclaims (via ephemeral volumes)';
  for (const source of volume.projected?.sources ?? []) {
    if (source.serviceAccountToken) return 'serviceaccounts (via projected volumes)';
    if (source.clusterTrustBundle) return 'clustertrustbundles';
    if (source.podCertificate) return 'podcertificates';
  }
  return undefined;
}

function names(found: readonly (string | undefined)[]): ReadonlySet<string> {
  return new Set(found.filter((name) => name !== undefined && name !== '') as string[]);
}

function secretsOf(volume: Volume): (string | undefined)[] {
  return [
    volume.secret?.secretName,
    ...(volume.projected?.sources ?? []).map(({ secret }) => secret?.name),
    volume.csi?.nodePublishSecretRef?.name,
    volume.azureFile?.secretName,
    volume.cephfs?.secretRef?.name,
    volume.cinder?.secretRef?.name,
    volume.flexVolume?.secretRef?.name,
    volume.iscsi?.secretRef?.name,
    volume.rbd?.secretRef?.name,
    volume.scaleIO?.secretRef?.name,
    volume.storageos?.secretRef?.name,
  ];
}
