// The PVCs of a namespace, and the pods that may use them.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { listPods } from '../../../core/client/list-pods.ts';

export interface NamespaceView {
  readonly claims: readonly PersistentVolumeClaim[];
  readonly pods: readonly Pod[];
}

/** The pods are read last, so that they include every pod that can have used these PVCs. */
export async function viewNamespace(client: Client, namespace: string): Promise<NamespaceView> {
  const { items: claims } = await listAll(client.resource(persistentVolumeClaims), { namespace });
  return { claims, pods: await listPods(client, namespace) };
}
