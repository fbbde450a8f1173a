// Provisions a volume for a PVC that matches none (SS-865). For an external provisioner, it only
// annotates the PVC.
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import { isAlreadyExists } from '../../../core/api/meta/status-error.ts';
import { isCloudClass } from '../../../core/api/storage/cloud-disk.ts';
import { waitsForConsumer } from '../../../core/api/storage/match-volume.ts';
import {
  isWorldWritable,
  LOCAL_PROVISIONER,
  STORAGE_PROVISIONER,
} from '../../../core/api/storage/volume-disk.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { TransientError } from '../../../core/client/controller-context.ts';
import type { ClaimEvents } from './claim-events.ts';
import { localVolume, withFileSystem } from './plan/local-volume.ts';
import {
  annotated,
  annotationOf,
  BETA_STORAGE_PROVISIONER,
  isLocalProvisioner,
  SELECTED_NODE,
  withoutAnnotation,
} from './plan/volume-facts.ts';
import type { VolumeBackend, VolumeDataSource } from './volume-backend.ts';
import { DataSourceError, resolveDataSource } from './volume-origin.ts';
import type { VolumeStore } from './volume-store.ts';

export interface ProvisionContext {
  readonly store: VolumeStore;
  readonly events: ClaimEvents;
  readonly backend: VolumeBackend;
  readonly clock: Clock;
  /** Where the directories of the local class are. */
  readonly volumesDirectory: string;
}

/** Returns the new volume, or undefined if the PVC has to wait. */
export async function provision(
  claim: PersistentVolumeClaim,
  className: string,
  context: ProvisionContext,
): Promise<PersistentVolume | undefined> {
  const { store, events } = context;
  const fail = (message: string) => {
    events.tell(claim, { type: 'Warning', reason: 'ProvisioningFailed', message });
    return undefined;
  };
  const storageClass = store.classes.get({ name: className });
  if (!storageClass) return fail(`storageclass.storage.k8s.io "${className}" not found`);
  const { provisioner } = storageClass;
  if (provisioner.startsWith('kubernetes.io/')) {
    return fail(`no volume plugin matched name: ${provisioner}`);
  }
  const told = await tellProvisioner(claim, provisioner, store);
  if (!isLocalProvisioner(provisioner)) {
    const message =
      `Waiting for a volume to be created either by the external provisioner '${provisioner}' ` +
      'or manually by the system administrator. If volume creation is delayed, please verify ' +
      'that the provisioner is running and correctly registered.';
    events.tell(told, { type: 'Normal', reason: 'ExternalProvisioning', message });
    return undefined;
  }
  if (isCloudClass(storageClass) && told.spec?.accessModes?.includes('ReadWriteMany')) {
    return fail(`StorageClass "${className}" has cloud disks, which do not support ReadWriteMany`);
  }
  const selected = annotationOf(told, SELECTED_NODE);
  const node = selected === '' ? anyNode(store) : store.nodes.get({ name: selected });
  if (!node && selected !== '') {
    // The selected node no longer exists. Remove the annotation, so that the scheduler selects
    // another node.
    await store.updateClaim(withoutAnnotation(told, SELECTED_NODE));
    return undefined;
  }
  if (!node) return fail('no node is ready to hold the volume');
  if (waitsForConsumer(storageClass) && selected === '') return undefined;
  // A new volume would lack the selected labels, and the files that the user expects.
  if (told.spec?.selector) {
    return fail(
      `failed to provision volume with StorageClass "${className}": a PVC with a selector is not supported`,
    );
  }
  const directory = context.volumesDirectory;
  // A class that names the provisioner of another local Kubernetes distribution gets the directory
  // permissions of our `local-path` class.
  const model =
    provisioner === LOCAL_PROVISIONER ? storageClass : store.classes.get({ name: 'local-path' });
  const mode = { isWorldWritable: model !== undefined && isWorldWritable(model) };
  const volume = localVolume(told, { storageClass, node, directory, ...mode });
  try {
    return await makeVolume(
      told,
      { volume, origin: await resolveDataSource(told, store) },
      context,
    );
  } catch (error) {
    if (!(error instanceof DataSourceError)) throw error;
    // Retry, because a snapshot is often created together with the PVC that restores it.
    fail(error.message);
    throw new TransientError(error.message);
  }
}

async function makeVolume(
  claim: PersistentVolumeClaim,
  { volume, origin }: { volume: PersistentVolume; origin: VolumeDataSource | undefined },
  { store, events, backend }: ProvisionContext,
): Promise<PersistentVolume> {
  const tell = (type: 'Normal' | 'Warning', reason: string, message: string) =>
    events.tell(claim, { type, reason, message });
  try {
    const { fsType, sizeNote } = await backend.create(volume, origin);
    const created = await store.createVolume(fsType ? withFileSystem(volume, fsType) : volume);
    if (sizeNote !== undefined) tell('Normal', 'SizeNotEnforced', sizeNote);
    tell('Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${nameOf(volume)}`);
    return created;
  } catch (error) {
    if (isAlreadyExists(error)) return store.liveVolume(nameOf(volume));
    const name = volume.spec?.storageClassName ?? '';
    const what = `failed to provision volume with StorageClass "${name}"`;
    tell('Warning', 'ProvisioningFailed', `${what}: ${errorMessage(error)}`);
    throw error;
  }
}

/** Sets the annotation by which a provisioner recognises its PVCs. */
async function tellProvisioner(
  claim: PersistentVolumeClaim,
  provisioner: string,
  store: VolumeStore,
): Promise<PersistentVolumeClaim> {
  if (annotationOf(claim, STORAGE_PROVISIONER) === provisioner) return claim;
  const names = [BETA_STORAGE_PROVISIONER, STORAGE_PROVISIONER];
  const annotations = Object.fromEntries(names.map((name) => [name, provisioner]));
  return store.updateClaim(annotated(claim, annotations));
}

function anyNode(store: VolumeStore): Node | undefined {
  return store.nodes
    .list()
    .filter((node) => isConditionTrue(node.status?.conditions, 'Ready') && !isTerminating(node))
    .toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))[0];
}
