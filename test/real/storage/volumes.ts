// Provisions, attaches, expands and deletes volumes, as the sidecars of a CSI driver do.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../../../src/core/api/generated/types.ts';
import { ignoring, isAlreadyExists, isNotFound } from '../../../src/core/api/meta/status-error.ts';
import { volumeAttachments } from '../../../src/core/api/other-resources.ts';
import {
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
} from '../../../src/core/api/resources.ts';
import {
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../../src/core/api/snapshot/snapshot-resources.ts';
import { errorMessage } from '../../../src/core/base/errors.ts';
import { CLOUD_DRIVER, CSI_DRIVERS } from './disks.ts';
import { bytesOf, mergePatch, objectName, RETRY, type StorageContext } from './storage-context.ts';

export const LOCAL_PROVISIONER = 'cloud.test/local';
export const SHARED_PROVISIONER = 'cloud.test/shared';
const PROVISIONERS = [...CSI_DRIVERS, LOCAL_PROVISIONER, SHARED_PROVISIONER];

const PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
const SELECTED_NODE = 'volume.kubernetes.io/selected-node';

export function controlVolumes(context: StorageContext): void {
  const { client, disks, recorder } = context;
  context.control(persistentVolumeClaims, async (claim) => {
    if (claim.metadata?.deletionTimestamp) return;
    if (claim.spec?.volumeName) return expand(context, claim);
    if (!PROVISIONERS.includes(claim.metadata?.annotations?.[PROVISIONER] ?? '')) return;
    try {
      return await provision(context, claim);
    } catch (error) {
      const message = `failed to provision volume with StorageClass "${claim.spec?.storageClassName}": ${errorMessage(error)}`;
      recorder.event(claim, 'Warning', { reason: 'ProvisioningFailed', message });
      return RETRY;
    }
  });
  context.control(persistentVolumes, async (volume) => {
    const isReleased = volume.status?.phase === 'Released';
    if (!isOurs(volume) || !isReleased || volume.spec?.persistentVolumeReclaimPolicy !== 'Delete') {
      return;
    }
    const { name = '', resourceVersion = '' } = volume.metadata ?? {};
    await client
      .resource(persistentVolumes)
      .delete({ name }, { preconditions: { resourceVersion } })
      .catch(ignoring(isNotFound));
    await disks.delete(name);
  });
  // Kubernetes itself refuses to attach a ReadWriteOnce volume to a second node.
  context.control(volumeAttachments, async (attachment) => {
    if (attachment.status?.attached) return;
    const status = { ...objectName(attachment), subresource: 'status' };
    await client
      .resource(volumeAttachments)
      .patch(status, mergePatch({ status: { attached: true } }));
  });
}

function isOurs(volume: PersistentVolume): boolean {
  return PROVISIONERS.includes(volume.metadata?.annotations?.[PROVISIONED_BY] ?? '');
}

async function provision(context: StorageContext, claim: PersistentVolumeClaim): Promise<void> {
  const { client, disks } = context;
  const { namespace = '', name = '', uid = '' } = claim.metadata ?? {};
  const { accessModes = [], storageClassName = '', volumeMode, resources } = claim.spec ?? {};
  const storageClass = await client.resource(storageClasses).get({ name: storageClassName });
  const { provisioner, reclaimPolicy = 'Delete', volumeBindingMode } = storageClass;
  const node = claim.metadata?.annotations?.[SELECTED_NODE];
  if (volumeBindingMode === 'WaitForFirstConsumer' && !node) return;
  if (claim.spec?.selector) throw new Error('claim Selector is not supported');
  if (volumeMode === 'Block') throw new Error('volume mode Block is not supported');
  const refused = accessModes.find((mode) => mode !== 'ReadWriteOnce');
  if (refused && provisioner !== SHARED_PROVISIONER) {
    throw new Error(`access mode ${refused} is not supported; only ReadWriteOnce is`);
  }
  const disk = `pvc-${uid}`;
  const storage = resources?.requests?.['storage'] ?? '0';
  await disks.create(disk, bytesOf(storage), await sourceSnapshot(context, claim, provisioner));
  const volume: PersistentVolume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: disk, annotations: { [PROVISIONED_BY]: provisioner } },
    spec: {
      capacity: { storage },
      accessModes,
      storageClassName,
      persistentVolumeReclaimPolicy: reclaimPolicy,
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
      ...volumeSource(storageClass, { disk, path: disks.mountPath(disk), node: node ?? 'node-1' }),
    },
  };
  await client.resource(persistentVolumes).create(volume).catch(ignoring(isAlreadyExists));
}

function volumeSource(
  { provisioner }: StorageClass,
  { disk, path, node }: { disk: string; path: string; node: string },
): PersistentVolume['spec'] {
  if (CSI_DRIVERS.includes(provisioner)) {
    return { csi: { driver: provisioner, volumeHandle: disk, fsType: 'xfs' } };
  }
  const requirement =
    provisioner === LOCAL_PROVISIONER
      ? { key: 'kubernetes.io/hostname', operator: 'In', values: [node] }
      : { key: 'kubernetes.io/os', operator: 'In', values: ['linux'] };
  const nodeSelectorTerms = [{ matchExpressions: [requirement] }];
  return { local: { path }, nodeAffinity: { required: { nodeSelectorTerms } } };
}

/** The handle of the snapshot that the PVC starts from, if it has a data source. */
async function sourceSnapshot(
  { client }: StorageContext,
  claim: PersistentVolumeClaim,
  provisioner: string,
): Promise<string | undefined> {
  const { dataSource, resources } = claim.spec ?? {};
  if (!dataSource) return undefined;
  const { kind, name } = dataSource;
  if (provisioner !== CLOUD_DRIVER || kind !== 'VolumeSnapshot') {
    throw new Error(`a data source of kind ${kind} is not supported`);
  }
  const { status } = await client.resource(volumeSnapshots).get({ ...objectName(claim), name });
  if (!status?.readyToUse) throw new Error(`snapshot ${name} is not Ready`);
  if (bytesOf(resources?.requests?.['storage']) < bytesOf(status.restoreSize)) {
    throw new Error(`the requested size is less than the size of snapshot ${name}`);
  }
  const contentName = { name: status.boundVolumeSnapshotContentName ?? '' };
  return (await client.resource(volumeSnapshotContents).get(contentName)).status?.snapshotHandle;
}

async function expand({ client, disks }: StorageContext, claim: PersistentVolumeClaim) {
  const storage = claim.spec?.resources?.requests?.['storage'];
  if (claim.status?.phase !== 'Bound') return;
  if (bytesOf(storage) <= bytesOf(claim.status.capacity?.['storage'])) return;
  const name = claim.spec?.volumeName ?? '';
  if (!isOurs(await client.resource(persistentVolumes).get({ name }))) return;
  await disks.grow(name, bytesOf(storage));
  const capacity = { storage };
  await client.resource(persistentVolumes).patch({ name }, mergePatch({ spec: { capacity } }));
  await client
    .resource(persistentVolumeClaims)
    .patch({ ...objectName(claim), subresource: 'status' }, mergePatch({ status: { capacity } }));
}
