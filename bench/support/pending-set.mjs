// A set whose PVCs are bound while its pods stay pending, to measure `ordinal expand` alone.
import { setTimeout as sleep } from 'node:timers/promises';
import { setOf } from './stateful-set.mjs';

export const SETS = '/apis/apps/v1/namespaces/default/statefulsets';

/** For a cluster without nodes, and with the CONTROLLERS of played-cluster.mjs. */
export async function createStorage({ transport }) {
  await transport.request({
    method: 'POST',
    path: '/apis/storage.k8s.io/v1/storageclasses',
    body: {
      metadata: { name: 'at-once' },
      provisioner: 'ordinal.dev/local',
      allowVolumeExpansion: true,
    },
  });
  // Volumes need a node. It keeps the taint of a new one, so the pods stay pending.
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const node = { metadata: { name: 'one', labels: { 'kubernetes.io/hostname': 'one' } }, status };
  await transport.request({ method: 'POST', path: '/api/v1/nodes', body: node });
}

export async function claimsOf({ transport }, name) {
  const path = '/api/v1/namespaces/default/persistentvolumeclaims';
  const query = { labelSelector: `app=${name}` };
  return (await transport.request({ method: 'GET', path, query })).items;
}

/** Returns when each member has its pod, and a volume of 32 MiB. */
export async function createPendingSet(client, name, replicas) {
  const { transport } = client;
  const spec = { containers: [{ name: 'main', image: 'host' }] };
  const body = setOf(name, spec, {
    storage: '32Mi',
    serviceName: undefined,
    replicas,
    podManagementPolicy: 'Parallel',
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  });
  body.spec.volumeClaimTemplates[0].spec.storageClassName = 'at-once';
  await transport.request({ method: 'POST', path: SETS, body });
  const isBound = ({ status }) => status.phase === 'Bound';
  const isReady = async () =>
    (await claimsOf(client, name)).filter(isBound).length === replicas &&
    (await transport.request({ method: 'GET', path: `${SETS}/${name}` })).status.replicas ===
      replicas;
  for (let tries = 0; !(await isReady()); tries++) {
    if (tries === 600) throw new Error(`${name} did not get its pods and volumes`);
    await sleep(200);
  }
}
