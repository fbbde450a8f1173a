// Starts one container: gathers what its configuration refers to, then hands it to the runtime.
import { chmod, mkdir, stat, writeFile } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { dirname } from 'node:path';
import { HOST_FALLBACK_ID, IMAGE_NOT_USED } from '../../core/api/core/pod/host-programs.ts';
import type {
  Container,
  EphemeralContainer,
  Pod,
  Service,
} from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { readTextOrEmpty } from '../../core/base/read-or-empty.ts';
import { containerConfig } from './container-config.ts';
import { ContainerStartError } from './container-error.ts';
import type { ContainerImages, ContainerRoot } from './container-images.ts';
import { primaryGroup } from './host-files.ts';
import type { NodeImage } from './image/image-service.ts';
import type { NodeLogs } from './logs/node-logs.ts';
import { unwritableFolderMessage, mayWrite, writtenHostPaths } from './plan/closed-folders.ts';
import { containerUser, type UserDefaults } from './plan/container-user.ts';
import {
  ConfigError,
  containerEnvironment,
  environmentReferences,
  type EnvironmentSources,
} from './plan/environment.ts';
import type { DownwardApiValues } from './plan/field-ref.ts';
import { hiddenClaimWarnings } from './plan/hidden-claims.ts';
import { groupsOf, imageUser } from './plan/image-user.ts';
import { oomScoreAdjust } from './plan/oom-score.ts';
import { apiServerService, serviceEnvironment } from './plan/service-environment.ts';
import type { PodDirectories } from './pod-directories.ts';
import type { PodEvents } from './pod-events.ts';
import { PROGRAM_MISSING } from './runtime/find-executable.ts';
import { RootView } from './runtime/root-view.ts';
import type { ContainerConfig, ContainerRuntime, ContainerStatus } from './runtime/runtime.ts';
import type { ObjectReader } from './volume/object-reader.ts';
import { readVolumeFile } from './volume/volume-file.ts';
import type { MountedVolumes } from './volume/volume-manager.ts';

export interface LauncherOptions {
  readonly runtime: ContainerRuntime;
  readonly images: ContainerImages;
  readonly reader: ObjectReader;
  readonly directories: PodDirectories;
  /**
   * Prepares the node's log directory for a pod. Undefined if pods could not mount that directory.
   */
  readonly logs?: Pick<NodeLogs, 'prepare'> | undefined;
  readonly events: PodEvents;
  /** Services of a namespace, from the cache. */
  readonly services: (namespace: string) => readonly Service[];
  readonly imageVolumes?: 'ignore' | 'anonymous' | undefined;
  /** Where pods find the API server. */
  readonly apiServerAddress: { readonly host: string; readonly port: number };
}

export interface LaunchRequest {
  readonly pod: Pod;
  readonly container: Container;
  readonly attempt: number;
  readonly sandboxId: string;
  readonly hostname: string;
  readonly facts: DownwardApiValues;
  readonly volumes: MountedVolumes;
}

export interface ContainerLauncher {
  /** Starts the container. On failure, records an event and throws ContainerStartError. */
  launch(request: LaunchRequest): Promise<ContainerStatus>;
}

export function createContainerLauncher(options: LauncherOptions): ContainerLauncher {
  const { images, runtime } = options;
  const launchOn = async (
    request: LaunchRequest,
    root: ContainerRoot,
  ): Promise<ContainerStatus> => {
    const { pod, container } = request;
    const events = options.events.about(pod, container.name);
    if (root.isImageMissing && endedWithoutProgram(runtime, request)) {
      throw images.giveUpMachine(pod, container);
    }
    tellStandIn(events, container, root);
    const config = {
      ...(await configOf(options, request, root)),
      ...(root.because !== undefined && { imageDigest: HOST_FALLBACK_ID }),
    };
    const anonymous = config.anonymousVolumes ? (config.imageVolumes ?? []) : [];
    for (const message of hiddenClaimWarnings(pod, container, anonymous)) {
      events.warning('ImageVolumeHidesClaim', message);
    }
    const tellsFolders = root.image && runtime.abilities.ownFilesAreRoots;
    if (tellsFolders) await tellClosedFolders(events, request, config);
    try {
      const status = await start(options, request, config);
      if (status.reason !== 'StartError') images.started(pod, container, root);
      const { oneUserOnly } = runtime.abilities;
      if (root.image && oneUserOnly !== undefined) events.warning('OneUserOnly', oneUserOnly);
      return status;
    } catch (error) {
      if (root.isImageMissing && missingProgram(error)) throw images.giveUpMachine(pod, container);
      const other = root.image && missingProgram(error) && images.rootWithout(pod, container);
      if (other) return await launchOn(request, other);
      if (!(error instanceof ContainerStartError)) throw error;
      // The container was created, but its program could not start, so it is recorded as failed.
      events.warning('Failed', `Error: ${error.message}`);
      return await runtime.failContainer(request.sandboxId, config, error.message);
    }
  };
  return {
    async launch(request) {
      const { pod, container } = request;
      try {
        return await launchOn(request, images.root(pod, container));
      } catch (error) {
        const failure = startError(error);
        const events = options.events.about(pod, container.name);
        events.warning('Failed', `Error: ${failure.message}`);
        throw failure;
      }
    },
  };
}

function missingProgram(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof OrdinalError && cause.code === PROGRAM_MISSING;
}

/** A shell's exit code for "command not found". */
const NOT_FOUND = 127;

function endedWithoutProgram(
  runtime: ContainerRuntime,
  { pod, container, attempt }: LaunchRequest,
) {
  return runtime
    .listContainers(uidOf(pod))
    .filter((last) => last.name === container.name && last.attempt === attempt - 1)
    .filter(({ imageDigest = HOST_FALLBACK_ID }) => imageDigest === HOST_FALLBACK_ID)
    .some(({ exitCode }) => exitCode === NOT_FOUND);
}

function tellStandIn(
  events: ReturnType<PodEvents['about']>,
  { image = '', command = [] }: Container,
  { image: found, because }: ContainerRoot,
): void {
  if (found) return;
  if (because === undefined) {
    events.normal('Pulled', `Container image "${image}" is provided by the host file system`);
    return;
  }
  const cure =
    'Specify `image: host` if you intend this, or see `ordinal image` to load or pull the image';
  const runs = command.length > 0 ? ' The command runs with the programs of this machine.' : '';
  events.warning(IMAGE_NOT_USED, `"${image}" is not used: ${because}.${runs} ${cure}.`);
}

async function tellClosedFolders(
  events: ReturnType<PodEvents['about']>,
  { pod, container, volumes }: LaunchRequest,
  { user }: ContainerConfig,
): Promise<void> {
  for (const name of writtenHostPaths(pod, container)) {
    const path = volumes.get(name)?.hostPath ?? '';
    const stats = await stat(path);
    if (!stats.isDirectory() || stats.uid !== 0 || mayWrite(stats, user)) continue;
    events.warning('FolderNotWritable', unwritableFolderMessage(path, user));
  }
}

function startError(error: unknown): ContainerStartError {
  if (error instanceof ContainerStartError) return error;
  const reason =
    error instanceof ConfigError ? 'CreateContainerConfigError' : 'CreateContainerError';
  return new ContainerStartError(reason, errorMessage(error), error);
}

async function start(
  { runtime, events }: LauncherOptions,
  { pod, container, sandboxId, volumes }: LaunchRequest,
  config: ContainerConfig,
): Promise<ContainerStatus> {
  // Nothing may be awaited between this check and the start, or another node could take the disk.
  for (const volume of volumes.values()) volume.requireAttached?.();
  const about = events.about(pod, container.name);
  about.normal('Created', 'Container created');
  try {
    const status = await runtime.startContainer(sandboxId, config);
    if (status.reason !== 'StartError') about.normal('Started', 'Container started');
    return status;
  } catch (error) {
    throw new ContainerStartError('RunContainerError', errorMessage(error), error);
  }
}

async function configOf(
  options: LauncherOptions,
  request: LaunchRequest,
  { image }: ContainerRoot,
): Promise<ContainerConfig> {
  const { pod, container, attempt, hostname, volumes } = request;
  const { directories, runtime } = options;
  const targetId = targetOf(runtime, request);
  const environment = await environmentOf(options, request);
  const place = { name: container.name, attempt };
  const file = directories.terminationMessage(uidOf(pod), place);
  const config = await containerConfig({
    pod,
    container,
    attempt,
    hostname,
    environment,
    user: containerUser(pod, container, userDefaults(runtime, image)),
    image,
    oomScoreAdj: oomScoreAdjust(pod, container, totalmem()),
    volumes,
    logPath: directories.log(uidOf(pod), place),
    terminationMessageFile: file,
    targetId,
  });
  await makeTerminationMessageFile(file);
  options.logs?.prepare(pod);
  await mkdir(dirname(config.logPath), { recursive: true });
  return image && options.imageVolumes === 'anonymous'
    ? { ...config, anonymousVolumes: true }
    : config;
}

function userDefaults(runtime: ContainerRuntime, image: NodeImage | undefined): UserDefaults {
  if (image === undefined) {
    const uid = runtime.abilities.runAsUser ? 0 : (process.getuid?.() ?? 0);
    return { uid, groupOf: (id) => primaryGroup(id) };
  }
  const view = new RootView();
  view.add({ at: '/', writable: undefined, lowers: image.lowerDirectories });
  const read = (path: string) => readTextOrEmpty(view.hostPath(path) ?? '');
  const files = { passwd: read('/etc/passwd'), group: read('/etc/group') };
  try {
    return {
      ...imageUser(image.config.user, files),
      groupOf: (id) => imageUser(`${id}`, files).gid,
      groupsOf: (id) => groupsOf(id, files),
    };
  } catch (error) {
    throw new ContainerStartError('CreateContainerError', errorMessage(error), error);
  }
}

/** The container that a debug container looks at (`kubectl debug --target`), if any. */
function targetOf(
  runtime: ContainerRuntime,
  { pod, container, sandboxId }: LaunchRequest,
): string | undefined {
  const { targetContainerName: name }: EphemeralContainer = container;
  if (name === undefined || name === '') return undefined;
  const target = runtime
    .listContainers(uidOf(pod))
    .filter((other) => other.sandboxId === sandboxId && other.name === name)
    .toSorted((a, b) => b.attempt - a.attempt)[0];
  if (target) return target.id;
  const message = `unable to find target container ${name}`;
  throw new ContainerStartError('CreateContainerConfigError', message);
}

/** Creates an empty termination message file that any container user may write. */
async function makeTerminationMessageFile(path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, '');
  await chmod(path, 0o666);
}

async function fetchAll<T>(
  names: readonly string[],
  read: (name: string) => Promise<T>,
): Promise<Map<string, T>> {
  const unique = [...new Set(names)];
  return new Map(
    await Promise.all(unique.map(async (name): Promise<[string, T]> => [name, await read(name)])),
  );
}

/** Reads a file in an `emptyDir` volume. `name` has the form `VOLUME/PATH`. */
async function fileOf(volumes: MountedVolumes, name: string): Promise<string | undefined> {
  const [volume = '', ...path] = name.split('/');
  const { hostPath } = volumes.get(volume) ?? {};
  if (hostPath === undefined) return undefined;
  try {
    return await readVolumeFile(hostPath, path.join('/'));
  } catch (error) {
    throw new ConfigError(`cannot read ${name}: ${errorMessage(error)}`);
  }
}

async function environmentOf(
  options: LauncherOptions,
  { pod, container, facts, volumes }: LaunchRequest,
): Promise<Map<string, string>> {
  const { reader, services, apiServerAddress } = options;
  const namespace = namespaceOf(pod);
  const references = environmentReferences(container);
  const sources: EnvironmentSources = {
    configMaps: await fetchAll(references.configMaps, (name) =>
      reader.configMap({ namespace, name }),
    ),
    secrets: await fetchAll(references.secrets, (name) => reader.secret({ namespace, name })),
    files: await fetchAll(references.files, (path) => fileOf(volumes, path)),
  };
  const isApiServer = (service: Service) =>
    namespace === 'default' && nameOf(service) === 'kubernetes';
  const linked = pod.spec?.enableServiceLinks === false ? [] : services(namespace);
  return containerEnvironment({
    pod,
    container,
    facts,
    sources,
    services: serviceEnvironment([
      ...linked.filter((service) => !isApiServer(service)),
      apiServerService(apiServerAddress),
    ]),
  });
}
