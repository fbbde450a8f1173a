// Finds the workloads whose pods keep a deleted PVC from going away.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import { pods } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';

/** Names such as `ordinalset/web`. A pod that is already being deleted needs no command. */
export async function readClaimHolders(client: Client, claim: KubernetesObject): Promise<string[]> {
  const selection = { namespace: namespaceOf(claim) };
  const list = await listAll(client.resource(pods), selection).catch(ignoring(isForbidden));
  const users = (list?.items ?? []).filter((pod) => claimNames(pod).includes(nameOf(claim)));
  return [...new Set(users.filter((pod) => !isTerminating(pod)).map(workloadOf))];
}

function workloadOf(pod: Pod): string {
  const { kind, name } = controllerOf(pod) ?? { kind: 'Pod', name: nameOf(pod) };
  // A Deployment would recreate its ReplicaSet.
  const suffix = `-${pod.metadata.labels?.['pod-template-hash']}`;
  if (kind === 'ReplicaSet' && name.endsWith(suffix))
    return `deployment/${name.slice(0, -suffix.length)}`;
  return `${kind.toLowerCase()}/${name}`;
}
