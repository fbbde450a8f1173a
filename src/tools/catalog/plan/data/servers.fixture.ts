// Builds the container of a database in its pod, for the tests of this folder.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { serversIn } from './servers.ts';
import { podWorkloadOf } from './workload.ts';

export interface ServerParts {
  readonly container?: object;
  /** Mounts beside that of the PVC `data`, which is at `mountPath`. */
  readonly mounts?: readonly object[];
  readonly mountPath?: string | undefined;
  readonly volumes?: readonly object[];
  readonly sidecars?: readonly object[];
  /** By `KIND/NAME`, the data of the known ConfigMaps and Secrets. */
  readonly known?: Readonly<Record<string, object>>;
}

export const serverOf = (image: string, parts: ServerParts) => serversOf(image, parts)[0]!;

export function serversOf(image: string, parts: ServerParts) {
  const { container, mountPath, mounts = [], volumes = [], sidecars = [], known = {} } = parts;
  const volumeMounts = [...(mountPath ? [{ name: 'data', mountPath }] : []), ...mounts];
  const spec = {
    containers: [{ name: 'main', image, volumeMounts, ...container }, ...sidecars],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }, ...volumes],
  };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'db-0' },
    spec,
  };
  const objects = Object.entries(known).map(
    ([key, data]) => [key.replace('/', '/shop/'), { data } as unknown as KubernetesObject] as const,
  );
  return serversIn(podWorkloadOf(pod), { objects: new Map(objects) });
}

export const configAt = (mountPath: string, data: object): ServerParts => ({
  mounts: [{ name: 'settings', mountPath }],
  volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
  known: { 'ConfigMap/settings': data },
});
