// The engine's arguments for creating the container of a cluster. Pure.
import { OrdinalError } from '../../../core/base/errors.ts';
import type { ContainerRecord } from './container-record.ts';
import type { ContainerEngine } from './engine.ts';

/** These values must match the Containerfile. */
export const CONTAINER_API_PORT = 6443;
/**
 * The port that forwards to the registry, if the container has the environment variable
 * ORDINAL_PUBLISHES_REGISTRY.
 */
export const CONTAINER_REGISTRY_PORT = 6444;
export const PUBLISHES_REGISTRY = 'ORDINAL_PUBLISHES_REGISTRY';
const VOLUME_PATH = '/var/lib/ordinal';

/**
 * The capabilities that the container needs for mounts, for the pod network and for inspecting the
 * processes of pods.
 */
const CAPABILITIES = ['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE'];
/** Default capabilities of pods, which Docker grants to all containers but Podman does not. */
const OF_PODS = ['AUDIT_WRITE', 'MKNOD', 'NET_RAW', 'SYS_CHROOT'];
/**
 * The container's stop timeout. It leaves time for the pods' grace periods when the container
 * engine stops.
 */
const STOP_SECONDS = 60;

/** `upWords` are the options of `ordinal up` inside the container. */
export function runArguments(
  { isPodman }: ContainerEngine,
  { name, image, port, registryPort, mounts }: ContainerRecord,
  upWords: readonly string[],
): string[] {
  const capabilities = [...CAPABILITIES, ...(isPodman ? OF_PODS : [])];
  const unmasked = isPodman ? 'unmask=ALL' : 'systempaths=unconfined';
  const unconfined = ['seccomp=unconfined', 'apparmor=unconfined', 'label=disable', unmasked];
  return [
    'run',
    '--detach',
    `--name=${name}`,
    '--hostname=ordinal',
    // After a reboot, Podman restarts only containers with the policy `always`.
    `--restart=${isPodman ? 'always' : 'unless-stopped'}`,
    `--stop-timeout=${STOP_SECONDS}`,
    '--no-healthcheck',
    ...capabilities.map((capability) => `--cap-add=${capability}`),
    ...unconfined.map((option) => `--security-opt=${option}`),
    `--publish=127.0.0.1:${port}:${CONTAINER_API_PORT}`,
    ...(registryPort === undefined
      ? []
      : [
          `--publish=127.0.0.1:${registryPort}:${CONTAINER_REGISTRY_PORT}`,
          `--env=${PUBLISHES_REGISTRY}=true`,
        ]),
    `--volume=${name}:${VOLUME_PATH}`,
    ...mounts.map((path) => `--mount=type=bind,source=${path},target=${pathInContainer(path)}`),
    // Does not serve the kubeconfig over HTTP, because other users of the machine and other
    // containers can reach the port too.
    '--env=ORDINAL_HAND_OUT=nobody',
    image,
    'container',
    'serve',
    ...upWords,
  ];
}

/**
 * Host paths stay the same in the container, so that manifests work with and without a container;
 * `C:\a\b` is `/c/a/b`.
 */
export function pathInContainer(path: string): string {
  const [, drive, rest = ''] = /^([a-z]):(\\.*)$/i.exec(path) ?? [];
  return drive === undefined ? path : `/${drive.toLowerCase()}${rest.replaceAll('\\', '/')}`;
}

const OF_IMAGE =
  /^\/((bin|dev|etc|lib\w*|proc|run|sbin|sys|usr|var\/lib\/ordinal)(\/|$)|(var(\/lib)?)?$)/;

/** Throws OrdinalError `ORD_MOUNT` for an absolute path that can't be mounted. */
export function assertMountable(path: string): void {
  const inside = pathInContainer(path);
  const why = /[,"\n]/.test(path)
    ? 'container engines do not accept commas or quotes in a mount path'
    : !inside.startsWith('/')
      ? 'it is not on a drive of this machine'
      : OF_IMAGE.test(inside) && 'the container uses that path itself';
  if (why) throw new OrdinalError('ORD_MOUNT', `cannot mount ${path}: ${why}`);
}
