// The token audiences that a kubelet may request for a pod: those of its projected volumes and of
// its CSI drivers.
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import type {
  CSIDriver,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../core/api/generated/types.ts';
import { csiDrivers } from '../../../core/api/other-resources.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../core/api/resources.ts';
import type { Store } from '../../storage/store.ts';
import { getObject } from '../registry/object-store.ts';

/** Returns the audiences for the pod. The empty string stands for the API server. */
export function podTokenAudiences(store: Store, pod: Pod): string[] {
  const volumes = pod.spec?.volumes ?? [];
  const projected = volumes.flatMap((volume) => volume.projected?.sources ?? []);
  const inline = volumes.flatMap(({ csi }) => csi?.driver ?? []);
  const namespace = pod.metadata.namespace ?? '';
  const claimed = [...podReferences(pod).claims].flatMap(
    (name) => driverOfClaim(store, namespace, name) ?? [],
  );
  return [
    ...projected.flatMap(({ serviceAccountToken }) =>
      serviceAccountToken ? [serviceAccountToken.audience ?? ''] : [],
    ),
    ...[...inline, ...claimed].flatMap((name) => {
      const driver = getObject<CSIDriver>(store, { resource: csiDrivers, namespace: '', name });
      return (driver?.object.spec.tokenRequests ?? []).map(({ audience }) => audience);
    }),
  ];
}

function driverOfClaim(store: Store, namespace: string, name: string): string | undefined {
  const target = { resource: persistentVolumeClaims, namespace, name };
  const volume = getObject<PersistentVolumeClaim>(store, target)?.object.spec?.volumeName ?? '';
  const place = { resource: persistentVolumes, namespace: '', name: volume };
  return getObject<PersistentVolume>(store, place)?.object.spec?.csi?.driver;
}
