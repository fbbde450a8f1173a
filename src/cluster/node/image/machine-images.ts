// Pulls images into a data directory, with the host's network, the user's logins and
// registries.yaml.
import type { Secret } from '../../../core/api/generated/types.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { ImageFailure, type PullProgress } from './image-service.ts';
import { linuxPlatform } from './platform.ts';
import { pullImage } from './pull-image.ts';
import { createRegistryClient } from './registry/client.ts';
import {
  joinKeyrings,
  registriesKeyring,
  secretKeyring,
  userKeyring,
} from './registry/credentials.ts';
import { loadRegistries } from './registry/load-registries.ts';
import { ImagePullError } from './registry/pull-error.ts';
import type { StoredImage } from './store/image-records.ts';
import { openImageStore, type ImageStore } from './store/image-store.ts';

/**
 * The options of the image store. They are plain data, because they are sent to the image-pulling
 * process.
 */
export interface MachineImagesOptions {
  /** The directory of the image store. */
  readonly directory: string;
  readonly ids: 'all' | 'single';
  /** Enters the user namespace of the cluster. */
  readonly prefix: readonly string[];
  /** The path of registries.yaml, which need not exist. */
  readonly registriesFile: string;
  /** `ordinal/0.1.0` */
  readonly userAgent: string;
}

export interface MachinePull {
  readonly image: string;
  readonly secrets: readonly Secret[];
  readonly signal: AbortSignal;
  readonly onProgress: (progress: PullProgress) => void;
  readonly onWarning: (text: string) => void;
}

export interface MachineImages {
  readonly store: ImageStore;
  /** Throws ImageFailure. */
  pull(request: MachinePull): Promise<StoredImage>;
}

/** The user whose logins, proxies and certificates are used. */
export interface RegistryUser {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly home: string;
  readonly uid: number;
}

/** A client with the user's logins, proxies and certificates. The caller closes it. */
export async function openRegistryClient(
  { registriesFile, userAgent }: Pick<MachineImagesOptions, 'registriesFile' | 'userAgent'>,
  user: RegistryUser,
  { secrets, onWarning }: Pick<MachinePull, 'secrets' | 'onWarning'>,
) {
  const registries = await loadRegistries(registriesFile);
  for (const note of registries.notes) onWarning(`registries.yaml: ${note}`);
  const own = [registriesKeyring(registries), userKeyring({ ...user, clock: systemClock })];
  const keyring = joinKeyrings([secretKeyring(secrets), ...own]);
  const settings = { clock: systemClock, env: user.env, userAgent, keyring, registries };
  return { client: createRegistryClient(settings), keyring };
}

export async function openMachineImages(
  options: MachineImagesOptions,
  user: RegistryUser,
): Promise<MachineImages> {
  const { directory, ids, prefix } = options;
  const store = await openImageStore({ directory, ids, prefix });
  return {
    store,
    async pull({ secrets, ...request }) {
      try {
        // Opened each time, because users correct registries.yaml while a pull is failing.
        const { client, keyring } = await openRegistryClient(options, user, {
          ...request,
          secrets,
        });
        try {
          const platform = linuxPlatform(process.arch);
          return await pullImage({ ...request, store, client, keyring, platform });
        } finally {
          await client.close();
        }
      } catch (error) {
        throw asImageFailure(error);
      }
    },
  };
}

function asImageFailure(error: unknown): ImageFailure {
  const action = error instanceof OrdinalError ? error.action : undefined;
  const message = action === undefined ? errorMessage(error) : `${errorMessage(error)}. ${action}`;
  if (error instanceof ImagePullError) {
    const { kind } = error;
    return new ImageFailure(kind === 'invalid' ? 'failing' : kind, message);
  }
  const isName = error instanceof OrdinalError && error.code === 'ORD_IMAGE_NAME';
  return new ImageFailure(isName ? 'name' : 'failing', message);
}
