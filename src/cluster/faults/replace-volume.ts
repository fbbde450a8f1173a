// Gives a PVC another volume: an empty one, or one from a snapshot. It needs only the namespace of
// the PVC, and works on any cluster.
import type { PersistentVolumeClaim, Pod } from '../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isNotFound,
  isNotFoundOrConflict,
} from '../../core/api/meta/status-error.ts';
import { persistentVolumeClaims, pods } from '../../core/api/resources.ts';
import { volumeSnapshots } from '../../core/api/snapshot/snapshot-resources.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { poll } from '../../core/client/poll.ts';
import { deleteClaim } from '../../core/volume-guard/guard.ts';

export interface VolumeReplacement {
  readonly claim: string;
  /** The snapshot to restore. If absent, the new volume is empty. */
  readonly snapshot?: string | undefined;
}

/**
 * A finalizer that keeps the deleted pod in the API until its PVC is replaced, so that the pod's
 * controller cannot create a PVC first.
 */
const HOLD = 'break.ordinal.dev/replace-volume';
const PROTECTION = 'kubernetes.io/pvc-protection';
const WAIT_MS_MAX = 180_000;
const POLL_MS = 100;
/** The annotations that binding and fault injection add to a PVC. */
const OF_BINDING = /^(pv|volume|volume\.beta)\.kubernetes\.io\/|^break\.ordinal\.dev\//;

async function mustBecome(what: string, look: () => Promise<boolean>): Promise<void> {
  const waiting = { timeoutMs: WAIT_MS_MAX, intervalMs: POLL_MS };
  if ((await poll(look, Boolean, waiting)).timedOut) throw new OrdinalError('ORD_BREAK', what);
}

export async function podsOfClaims(client: Client, namespace: string, claims: readonly string[]) {
  const { items } = await client.resource(pods).list({ namespace });
  return items.filter(({ spec }) =>
    spec?.volumes?.some(({ persistentVolumeClaim }) =>
      claims.includes(persistentVolumeClaim?.claimName ?? ''),
    ),
  );
}

/**
 * Deletes the PVCs with their data, and the pods that use them. The pods' controller then creates
 * new pods.
 */
export async function replaceVolumes(
  client: Client,
  namespace: string,
  replacements: readonly VolumeReplacement[],
): Promise<void> {
  const api = client.resource(persistentVolumeClaims);
  const claims = await Promise.all(
    replacements.map(({ claim }) => api.get({ namespace, name: claim })),
  );
  for (const { snapshot: name } of replacements) {
    if (name === undefined) continue;
    const { status } = await client.resource(volumeSnapshots).get({ namespace, name });
    if (!status?.readyToUse)
      throw new OrdinalError('ORD_BREAK', `the VolumeSnapshot ${name} is not ready to use`);
  }
  const users = await podsOfClaims(client, namespace, claims.map(nameOf));
  try {
    for (const pod of users) await hold(client, pod, { finalizers: [HOLD] });
    for (const claim of claims)
      await deleteClaim(client, claim, { reason: { is: 'asked', by: 'break or check' } });
    for (const pod of users) {
      await client
        .resource(pods)
        .delete({ namespace, name: nameOf(pod) }, { gracePeriodSeconds: 1 });
    }
    for (const pod of users)
      await mustBecome(`pod ${nameOf(pod)} did not stop`, () => hasStopped(client, pod));
    for (const [index, claim] of claims.entries()) {
      // Remove the protection finalizer ourselves. The pod that `HOLD` keeps would otherwise block
      // the PVC's deletion forever, although its containers have ended.
      const metadata = { uid: uidOf(claim), '$deleteFromPrimitiveList/finalizers': [PROTECTION] };
      await api
        .patch({ namespace, name: nameOf(claim) }, { type: 'strategic', body: { metadata } })
        .catch(ignoring(isNotFoundOrConflict));
      const read = () => api.get({ namespace, name: nameOf(claim) }).catch(ignoring(isNotFound));
      await mustBecome(
        `PVC ${nameOf(claim)} is still in use`,
        async () => (await read())?.metadata.uid !== uidOf(claim),
      );
      const snapshot = replacements[index]?.snapshot;
      // An operator may have created the empty PVC itself.
      await api
        .create(successorOf(claim, snapshot))
        .catch(ignoring((error) => !snapshot && isAlreadyExists(error)));
    }
  } finally {
    for (const pod of users)
      await hold(client, pod, { '$deleteFromPrimitiveList/finalizers': [HOLD] });
  }
}

/**
 * True if the pod is gone or its grace period is 0, which the kubelet sets once it has stopped the
 * containers and unmounted the volumes.
 */
async function hasStopped(client: Client, pod: Pod): Promise<boolean> {
  const { namespace = '', name = '', uid } = pod.metadata;
  const found = await client.resource(pods).get({ namespace, name }).catch(ignoring(isNotFound));
  return !found || found.metadata.uid !== uid || found.metadata.deletionGracePeriodSeconds === 0;
}

async function hold(client: Client, { metadata }: Pod, change: object): Promise<void> {
  const { namespace = '', name = '', uid } = metadata;
  await client
    .resource(pods)
    .patch({ namespace, name }, { type: 'strategic', body: { metadata: { uid, ...change } } })
    .catch(ignoring(isNotFoundOrConflict));
}

function successorOf(
  claim: PersistentVolumeClaim,
  snapshot: string | undefined,
): PersistentVolumeClaim {
  const { name, namespace, labels, annotations = {}, ownerReferences } = claim.metadata;
  const { accessModes, resources, storageClassName, volumeMode } = claim.spec ?? {};
  const own = Object.fromEntries(
    Object.entries(annotations).filter(([key]) => !OF_BINDING.test(key)),
  );
  const dataSource = {
    apiGroup: volumeSnapshots.group,
    kind: volumeSnapshots.kind,
    name: snapshot ?? '',
  };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace, labels, annotations: own, ownerReferences },
    spec: { accessModes, resources, storageClassName, volumeMode, ...(snapshot && { dataSource }) },
  };
}
