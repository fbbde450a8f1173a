// Locates the image store of a data directory, and opens it for a process on the host.
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { VERSION } from '../../../core/base/version.ts';
import type {
  MachineImages,
  MachineImagesOptions,
  RegistryUser,
} from '../../node/image/machine-images.ts';
import { needsLinuxError } from '../../node/runtime/process-identity.ts';
import { clusterNamespaceHolder } from '../../node/runtime/sandbox/cluster-namespace.ts';
import type { SandboxAbilities } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { createDataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { assertNoForeignFiles } from '../directory/directory-mark.ts';
import { markDirectory } from '../directory/directory-owner.ts';
import { sandboxAbilities } from '../machine/known-abilities.ts';
import { sharedImagesDirectory, shareImages } from './share-images.ts';

/**
 * The options of the image store. In rootless mode, layer files belong to the users of the cluster
 * namespace, so each kind of ID mapping has its own store. If no cluster exists yet, a user
 * namespace with the same mapping is used.
 */
export function imageStoreOptions(
  directory: DataDirectory,
  { rootless, keepsUsers, ids }: Pick<SandboxAbilities, 'rootless' | 'keepsUsers' | 'ids'>,
): MachineImagesOptions {
  return {
    directory: join(directory.images, ids),
    ids,
    prefix: rootless && !keepsUsers ? enterUsers(directory, ids) : [],
    ...registrySettings(directory),
  };
}

export const registrySettings = ({ root }: DataDirectory) => ({
  registriesFile: join(root, 'registries.yaml'),
  userAgent: `ordinal/${VERSION}`,
});

/** The current user, whose registry logins and proxy settings apply. */
export function machineUser(): RegistryUser {
  return { env: process.env, home: homedir(), uid: process.getuid?.() ?? 0 };
}

function enterUsers({ runtime }: DataDirectory, ids: SandboxAbilities['ids']): string[] {
  const holder = clusterNamespaceHolder(runtime);
  if (!holder)
    return ['unshare', '--user', '--map-root-user', ...(ids === 'all' ? ['--map-auto'] : [])];
  return ['nsenter', '--target', `${holder.pid}`, '--user', '--preserve-credentials'];
}

/**
 * Opens the image store for a CLI command, whether or not a server runs. Throws OrdinalError
 * `ORD_NO_IMAGES` if pods cannot use images here.
 */
export async function openImages(directory: DataDirectory): Promise<MachineImages> {
  if (process.platform !== 'linux') throw needsLinuxError();
  // Resets the umask, so that it does not restrict the modes of the files in image layers.
  process.umask(0o022);
  createDataDirectory(directory);
  assertNoForeignFiles(directory);
  markDirectory(directory);
  shareImages(directory, { isOwner: false });
  return await openThere(directory);
}

/** Opens an existing image store, even without a cluster. Returns undefined if there is none. */
export async function openExistingImageStore(
  directory: DataDirectory,
): Promise<MachineImages | undefined> {
  if (existsSync(directory.images)) return await openImages(directory);
  const shared = sharedImagesDirectory(process.env);
  if (!existsSync(shared)) return undefined;
  return await openThere({ ...directory, root: shared, images: shared });
}

async function openThere(directory: DataDirectory): Promise<MachineImages> {
  const abilities = await sandboxAbilities(directory);
  if (abilities.refusal !== undefined) {
    const message = `pods cannot use images on this machine: ${abilities.refusal}`;
    throw new OrdinalError('ORD_NO_IMAGES', message, { action: 'see `ordinal doctor`' });
  }
  // Imported lazily: the server needs only the paths, and must not load a registry client at
  // startup.
  const { openMachineImages } = await import('../../node/image/machine-images.ts');
  return await openMachineImages(imageStoreOptions(directory, abilities), machineUser());
}
