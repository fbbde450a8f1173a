// Builds the runtime's configuration of a pod's container: arguments, environment, mounts, user and
// limits.
import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { HOST_IMAGE } from '../../core/api/core/pod/host-programs.ts';
import type { Container, Pod, VolumeMount } from '../../core/api/generated/types.ts';
import { parseQuantity, quantityMillis, quantityToNumber } from '../../core/api/meta/quantity.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { ContainerStartError } from './container-error.ts';
import type { NodeImage } from './image/image-service.ts';
import type { ContainerUser } from './plan/container-user.ts';
import { expandVariables } from './plan/expand-variables.ts';
import { ownProgramMounts } from './runtime/own-program.ts';
import { mergedPaths } from './runtime/root-view.ts';
import type {
  ContainerConfig,
  ContainerLimits,
  ContainerMount,
  MountPropagation,
} from './runtime/runtime.ts';
import { resolveSubPath } from './volume/sub-path.ts';
import type { MountedVolume, MountedVolumes } from './volume/volume-manager.ts';

export interface ContainerConfigInput {
  readonly pod: Pod;
  readonly container: Container;
  readonly attempt: number;
  /** The hostname of the pod. */
  readonly hostname: string;
  /** The variables from the container's spec and from Services. */
  readonly environment: ReadonlyMap<string, string>;
  readonly user: ContainerUser;
  readonly volumes: MountedVolumes;
  readonly logPath: string;
  /** Host path of the termination message file. */
  readonly terminationMessageFile: string;
  /** The ID of the container whose PID namespace this container joins. */
  readonly targetId: string | undefined;
  readonly oomScoreAdj: number;
  /** Undefined if the container uses the host's file system. */
  readonly image: NodeImage | undefined;
}

function configError(message: string): ContainerStartError {
  return new ContainerStartError('CreateContainerConfigError', message);
}

/** Resolves `$(NAME)` in container fields. The image's variables are not available. */
function variableOf({ environment, hostname }: ContainerConfigInput, name: string) {
  return environment.get(name) ?? (name === 'HOSTNAME' ? hostname : undefined);
}

/**
 * The container's command line. The image's entrypoint and arguments are the defaults, and a
 * `command` in the spec overrides both.
 */
function argumentVector(input: ContainerConfigInput): string[] {
  const { container, image } = input;
  const { name, command = [], args = [] } = container;
  const [given, given2] = [command, args].map((words) =>
    words.map((word) => expandVariables(word, (variable) => variableOf(input, variable))),
  );
  const { entrypoint = [], cmd = [] } = image?.config ?? {};
  // `ENTRYPOINT [""]` clears the entrypoint of the base image.
  const isNone = entrypoint.length === 1 && entrypoint[0] === '';
  const own = command.length > 0 || isNone ? [] : entrypoint;
  const last = command.length > 0 || args.length > 0 ? [] : cmd;
  const all = [...own, ...(given ?? []), ...(given2 ?? []), ...last];
  if (all.length > 0) return all;
  throw configError(
    image === undefined
      ? withoutImageText(container)
      : `no command specified: neither container ${name} nor its image has a command`,
  );
}

function withoutImageText({ name, image }: Container): string {
  const remedy = '`command` must specify a program on this machine';
  return image === HOST_IMAGE
    ? `container ${name} has the image ${HOST_IMAGE}, so ${remedy}`
    : `this cluster runs pods without their images, so the entry point of ${image} is not available to container ${name}; either ${remedy}, or the cluster needs images (see \`ordinal doctor\`, and the option --images of \`ordinal up\`)`;
}

/** Expands `subPathExpr`. All its variables must be defined. */
function expandSubPath(expression: string, input: ContainerConfigInput): string {
  const missing: string[] = [];
  const text = expandVariables(expression, (name) => {
    const value = variableOf(input, name);
    if (value === undefined) missing.push(name);
    return value;
  });
  if (missing.length > 0) {
    throw configError(`missing value for ${missing.map((name) => `"${name}"`).join(', ')}`);
  }
  return text;
}

async function volumeMounts(input: ContainerConfigInput): Promise<ContainerMount[]> {
  const mounts: ContainerMount[] = [];
  for (const mount of input.container.volumeMounts ?? []) {
    const volume = input.volumes.get(mount.name);
    if (volume === undefined) throw configError(`volume "${mount.name}" is not in the pod`);
    if (volume.isDevice) throw wrongMode(mount.name, 'Block', 'volumeMounts');
    const subPath =
      mount.subPathExpr === undefined ? mount.subPath : expandSubPath(mount.subPathExpr, input);
    const { mountPath } = mount;
    const containerPath = mountPath.startsWith('/') ? mountPath : `/${mountPath}`;
    const readOnly = mount.readOnly === true || volume.readOnly;
    const source = await sourceOf(volume, subPath, mount.name);
    const declared = input.pod.spec?.volumes?.find(({ name }) => name === mount.name);
    const claim = declared?.persistentVolumeClaim?.claimName;
    mounts.push({ ...source, containerPath, readOnly, claim, propagation: propagationOf(mount) });
    for (const [name, hostPath] of subPath ? [] : (volume.entries ?? [])) {
      // Skips an entry that no longer exists, such as a log that rotation has removed.
      if (!existsSync(hostPath)) continue;
      mounts.unshift({ hostPath, containerPath: join(containerPath, name), readOnly });
    }
  }
  return mounts;
}

/** Raw block volumes. */
function volumeDevices({ container, volumes }: ContainerConfigInput): ContainerMount[] {
  return (container.volumeDevices ?? []).map(({ name, devicePath }) => {
    const volume = volumes.get(name);
    if (!volume?.isDevice) throw wrongMode(name, 'Filesystem', 'volumeDevices');
    const { hostPath, readOnly } = volume;
    return { hostPath, containerPath: devicePath, readOnly, isDevice: true };
  });
}

const wrongMode = (name: string, mode: string, field: string) =>
  configError(`volume ${name} has volumeMode ${mode}, but is specified in ${field}`);

function propagationOf({ mountPropagation }: VolumeMount): MountPropagation | undefined {
  const isShared = mountPropagation === 'HostToContainer' || mountPropagation === 'Bidirectional';
  return isShared ? mountPropagation : undefined;
}

async function sourceOf(
  { hostPath, layers, entries }: MountedVolume,
  subPath: string | undefined,
  volume: string,
): Promise<Pick<ContainerMount, 'hostPath' | 'layers'>> {
  const shown = entries?.get(subPath?.split('/')[0] ?? '');
  if (shown) return { hostPath: await subPathOf(dirname(shown), subPath ?? '', volume) };
  if (!layers) {
    return {
      hostPath: subPath === undefined ? hostPath : await subPathOf(hostPath, subPath, volume),
    };
  }
  const found = mergedPaths(layers, subPath ?? '');
  const [first] = found;
  if (first === undefined) throw configError(`volume "${volume}" has no ${subPath}`);
  return (await stat(first)).isDirectory() ? { hostPath, layers: found } : { hostPath: first };
}

async function subPathOf(hostPath: string, subPath: string, volume: string): Promise<string> {
  try {
    return await resolveSubPath(hostPath, subPath);
  } catch (error) {
    throw configError(
      `failed to prepare subPath for volumeMount "${volume}": ${errorMessage(error)}`,
    );
  }
}

function imageParts(image: NodeImage | undefined): Partial<ContainerConfig> {
  if (!image) return {};
  const { lowerDirectories: layers, config, id, repoDigests } = image;
  const imageDigest = repoDigests[0] ?? id;
  return { layers, imageVolumes: config.volumes, imageId: id, imageDigest };
}

/**
 * Merges HOSTNAME, the image's variables and the container's, with later ones winning. An image may
 * override HOSTNAME to set its listen address.
 */
function variables({ hostname, environment, image }: ContainerConfigInput): ContainerConfig['env'] {
  const ofImage = (image?.config.env ?? []).map((text): [string, string] => {
    const end = text.indexOf('=');
    return end < 0 ? [text, ''] : [text.slice(0, end), text.slice(end + 1)];
  });
  const all = new Map([['HOSTNAME', hostname], ...ofImage, ...environment]);
  return [...all].map(([name, value]) => ({ name, value }));
}

function seccompOf({ pod, container }: ContainerConfigInput): 'Unconfined' | 'RuntimeDefault' {
  const profile =
    container.securityContext?.seccompProfile ?? pod.spec?.securityContext?.seccompProfile;
  if (profile?.type === 'Localhost') {
    throw configError('seccomp profiles of type Localhost are not supported; use RuntimeDefault');
  }
  return profile?.type === 'RuntimeDefault' ? 'RuntimeDefault' : 'Unconfined';
}

/** What the runtime enforces of a container's resources. */
export function limitsOf({ resources }: Container): ContainerLimits {
  const { cpu, memory } = resources?.limits ?? {};
  const { requests = {} } = resources ?? {};
  const asksNothing = Object.keys(requests).length === 0;
  const request = parseQuantity(requests['cpu'] ?? '0');
  return {
    cpuRequestMillis: asksNothing ? undefined : Number(quantityMillis(request)),
    memoryBytes: memory === undefined ? undefined : quantityToNumber(parseQuantity(memory)),
    cpuMillis: cpu === undefined ? undefined : Number(quantityMillis(parseQuantity(cpu))),
  };
}

/**
 * Throws ContainerStartError (CreateContainerConfigError) if the pod's configuration cannot be
 * satisfied.
 */
export async function containerConfig(input: ContainerConfigInput): Promise<ContainerConfig> {
  const { container, attempt, user, image, terminationMessageFile } = input;
  const context = container.securityContext ?? {};
  const containerPath = container.terminationMessagePath ?? '/dev/termination-log';
  const message = { hostPath: terminationMessageFile, containerPath, readOnly: false };
  // A privileged container has the host's own /dev, so the termination message file must not be
  // created there.
  const inHostDevices = context.privileged === true && containerPath.startsWith('/dev/');
  return {
    name: container.name,
    attempt,
    image: container.image ?? '',
    argv: argumentVector(input),
    ...imageParts(image),
    workingDir: container.workingDir ?? (image?.config.workingDir || undefined),
    env: variables(input),
    mounts: [
      ...(image === undefined ? ownProgramMounts(container) : []),
      ...(await volumeMounts(input)),
      ...volumeDevices(input),
      ...(inHostDevices ? [] : [message]),
    ],
    user,
    privileged: context.privileged === true,
    allowPrivilegeEscalation: context.allowPrivilegeEscalation ?? true,
    capabilities: {
      add: context.capabilities?.add ?? [],
      drop: context.capabilities?.drop ?? [],
    },
    seccomp: seccompOf(input),
    unmaskedProc: context.procMount === 'Unmasked',
    readOnlyRootFilesystem: context.readOnlyRootFilesystem === true,
    limits: limitsOf(container),
    oomScoreAdj: input.oomScoreAdj,
    stdin: container.stdin === true,
    stdinOnce: container.stdinOnce === true,
    tty: container.tty === true,
    logPath: input.logPath,
    stopSignal: container.lifecycle?.stopSignal ?? (image?.config.stopSignal || undefined),
    targetId: input.targetId,
  };
}
