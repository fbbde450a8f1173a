// Builds the CSI node calls for a pod's volume, with their secrets and context.
import type { CSIDriver, Pod, SecretReference } from '../../../core/api/generated/types.ts';
import { accessMode, podAttributes, type CsiVolume } from '../plan/csi-volume.ts';
import type { ObjectReader } from '../volume/object-reader.ts';
import type { TokenSource } from '../volume/token-source.ts';
import { VolumeError } from '../volume/volume-error.ts';
import {
  CAPABILITY,
  NODE_EXPAND_VOLUME,
  NODE_PUBLISH_VOLUME,
  NODE_STAGE_VOLUME,
  type VolumeCapability,
} from './csi-messages.ts';
import type { CsiDriver } from './plugin-registry.ts';

export interface SecretAndTokenSources {
  readonly reader: Pick<ObjectReader, 'secret'>;
  readonly tokens: Pick<TokenSource, 'token'>;
}

export interface VolumePublication {
  readonly pod: Pod;
  readonly volume: CsiVolume;
  readonly driver: CsiDriver;
  /** The driver's CSIDriver object. */
  readonly about: CSIDriver | undefined;
  /** From the attachment. */
  readonly publishContext: Readonly<Record<string, string>>;
  /**
   * Both paths are as the driver sees them. `stagingTargetPath` is empty if the driver does not
   * stage volumes.
   */
  readonly stagingTargetPath: string;
  readonly targetPath: string;
}

/** Called once per node, before the volume is published. */
export async function stageVolume(
  sources: SecretAndTokenSources,
  publication: VolumePublication,
): Promise<void> {
  const { volume, driver, publishContext, stagingTargetPath } = publication;
  await driver.call(NODE_STAGE_VOLUME, {
    volumeId: volume.volumeHandle,
    publishContext,
    stagingTargetPath,
    volumeCapability: capabilityOf(publication),
    secrets: await secretsOf(sources, volume.secrets.stage),
    volumeContext: volume.attributes,
  });
}

export async function publishVolume(
  sources: SecretAndTokenSources,
  publication: VolumePublication,
): Promise<void> {
  const { pod, volume, about, driver } = publication;
  const { publishContext, stagingTargetPath, targetPath } = publication;
  const tokens = await serviceAccountTokens(sources, pod, about);
  const inSecrets = about?.spec?.serviceAccountTokenInSecrets === true;
  const secrets = await secretsOf(sources, volume.secrets.publish);
  await driver.call(NODE_PUBLISH_VOLUME, {
    volumeId: volume.volumeHandle,
    publishContext,
    stagingTargetPath,
    targetPath,
    volumeCapability: capabilityOf(publication),
    readonly: volume.readOnly,
    secrets: { ...secrets, ...(inSecrets ? tokens : {}) },
    volumeContext: {
      ...volume.attributes,
      ...podAttributes(pod, volume, about),
      ...(inSecrets ? {} : tokens),
    },
  });
}

/** Asks the driver to expand the file system of a published volume to its new size. */
export async function expandVolume(
  sources: SecretAndTokenSources,
  publication: Omit<VolumePublication, 'about' | 'publishContext'>,
  requiredBytes: number,
): Promise<void> {
  const { volume, driver, stagingTargetPath, targetPath } = publication;
  if (!driver.capabilities.has(CAPABILITY.EXPAND_VOLUME)) return;
  await driver.call(NODE_EXPAND_VOLUME, {
    volumeId: volume.volumeHandle,
    volumePath: targetPath,
    stagingTargetPath,
    capacityRange: { requiredBytes },
    volumeCapability: capabilityOf(publication),
    secrets: await secretsOf(sources, volume.secrets.expand),
  });
}

function capabilityOf({
  pod,
  volume,
  driver: { capabilities },
}: Pick<VolumePublication, 'pod' | 'volume' | 'driver'>): VolumeCapability {
  const fsGroup = pod.spec?.securityContext?.fsGroup;
  const takesGroup = capabilities.has(CAPABILITY.VOLUME_MOUNT_GROUP) && fsGroup !== undefined;
  const isExact = capabilities.has(CAPABILITY.SINGLE_NODE_MULTI_WRITER);
  const mount = {
    fsType: volume.fsType,
    mountFlags: volume.mountOptions,
    volumeMountGroup: takesGroup ? String(fsGroup) : '',
  };
  return {
    ...(volume.isBlock ? { block: {} } : { mount }),
    accessMode: { mode: accessMode(volume, isExact) },
  };
}

async function secretsOf(
  { reader }: SecretAndTokenSources,
  reference: SecretReference | undefined,
): Promise<Record<string, string>> {
  if (reference === undefined) return {};
  const { name = '', namespace = '' } = reference;
  const secret = await reader.secret({ namespace, name });
  if (secret === undefined) throw new VolumeError(`secret "${namespace}/${name}" not found`);
  const data = Object.entries(secret.data ?? {});
  return Object.fromEntries(
    data.map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
  );
}

/** Issues the ServiceAccount tokens that a driver requests in order to act on behalf of the pod. */
async function serviceAccountTokens(
  { tokens }: SecretAndTokenSources,
  pod: Pod,
  about: CSIDriver | undefined,
): Promise<Record<string, string>> {
  const requests = about?.spec?.tokenRequests ?? [];
  if (requests.length === 0) return {};
  const issued = await Promise.all(
    requests.map(async ({ audience, expirationSeconds }) => {
      const wanted = { audience, path: '', ...(expirationSeconds ? { expirationSeconds } : {}) };
      return [audience, await tokens.token(pod, wanted)] as const;
    }),
  );
  const text = JSON.stringify(Object.fromEntries(issued));
  return { 'csi.storage.k8s.io/serviceAccount.tokens': text };
}
