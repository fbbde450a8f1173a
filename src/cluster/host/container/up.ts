// `ordinal up` for a cluster in a container. The volume persists; the container is recreated at
// each start, from the image of this package.
import { spawn } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { parse } from 'node:path';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { systemRandom } from '../../../core/base/random.ts';
import { untilSignal } from '../../../core/base/until-stopped.ts';
import {
  quotedOrdinal,
  ENTRY_SCRIPT_PATH,
  PACKAGE_ROOT,
} from '../../../core/shell/printed-commands.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { existingReservedNames } from '../directory/directory-mark.ts';
import { releaseDirectory } from '../directory/directory-owner.ts';
import { applyAtLoginOption } from '../lifecycle/at-login.ts';
import { uninstallContexts } from '../lifecycle/cluster-context.ts';
import { clusterLocationArguments } from '../lifecycle/cluster-location.ts';
import { rememberDataDirectory } from '../lifecycle/known-clusters.ts';
import { rememberAtLogin, rememberStart } from '../lifecycle/last-options.ts';
import { takenPortArguments, registryPorts } from '../lifecycle/machine-ports.ts';
import { assertNotRootCluster } from '../lifecycle/root-cluster.ts';
import { comparedOptions } from '../lifecycle/running-server.ts';
import { takeDirectory } from '../lifecycle/take-directory.ts';
import { choosePorts, prepareUp, reportClusterReady } from '../lifecycle/up.ts';
import { resolveZeroPort, preferredPort } from '../network/preferred-port.ts';
import { IS_LINUX } from '../process/known-process.ts';
import {
  assertContainerHasOptions,
  innerUpArguments,
  mountsOf,
  type ContainerOptions,
} from './container-options.ts';
import {
  readContainerRecord,
  writeContainerRecord,
  type ContainerRecord,
} from './container-record.ts';
import { containerState, execArguments } from './container-state.ts';
import {
  tryEngineCommand,
  findEngine,
  spawnEngineCommand,
  exitCodeOf,
  runEngineCommand,
  type ContainerEngine,
} from './engine.ts';
import { readStatusInContainer } from './inner-status.ts';
import { ensureImage } from './own-image.ts';
import { readForwardedPorts } from './port-carrier.ts';
import { runArguments } from './run-arguments.ts';
import { stopContainer } from './stop-container.ts';
import { untilReady } from './until-ready.ts';

interface Start {
  readonly engine: ContainerEngine;
  readonly options: ContainerOptions;
  readonly directory: DataDirectory;
}

/** The counterpart of `up` in ../server/up.ts. */
export async function upInContainer(asked: ContainerOptions): Promise<number> {
  const engine = await chooseEngine(asked);
  const { options, directory } = await prepareUp(asked);
  const start = { engine, options, directory };
  const found = await takeDirectory(directory);
  if ('running' in found) throw ofTheMachine(directory);
  let started: { record: ContainerRecord; isOld: boolean };
  try {
    started = await ensureContainer(start);
    await connect(start, started);
  } finally {
    releaseDirectory(found.held);
  }
  return options.detach || started.isOld ? 0 : await stay(start, started.record);
}

/**
 * Finds the container engine, and rejects a cluster that was created elsewhere. Runs before
 * anything is created.
 */
async function chooseEngine(asked: ContainerOptions): Promise<ContainerEngine> {
  const directory = dataDirectory(asked.dataDir);
  assertNotRootCluster(directory, 'up');
  if (existingReservedNames(directory).includes('pki')) throw ofTheMachine(directory);
  const last = readContainerRecord(directory)?.engine;
  if (last !== undefined && asked.in !== undefined && asked.in !== last) {
    throw otherPlace(directory, `in ${last}`);
  }
  const command = last ?? asked.in;
  return await findEngine(command && [command]);
}

const ofTheMachine = (directory: DataDirectory) => otherPlace(directory, 'without a container');

function otherPlace({ root }: DataDirectory, where: string): OrdinalError {
  const wipe = quotedOrdinal('down', '--wipe', ...clusterLocationArguments(root));
  return new OrdinalError('ORD_OTHER_PLACE', `${root} belongs to a cluster that runs ${where}`, {
    action: `choose another --name, or delete that cluster and its data: ${wipe}`,
  });
}

async function ensureContainer(start: Start) {
  const { engine, options, directory } = start;
  const last = readContainerRecord(directory);
  if (last && !last.isStopped && (await containerState(engine, last.name)).status === 'running') {
    assertContainerHasOptions(last, options, clusterLocationArguments(directory.root));
    await untilReady(engine, last);
    return { record: last, isOld: true };
  }
  const mounts = mountsOf(options, last);
  const registryPort = await publishedRegistryPort(start, last);
  const words = innerUpArguments({ ...options, ...(registryPort && { registryPort }) }, mounts);
  if (last) await assertVolume(start, last);
  const baseImage = options.baseImage ?? last?.baseImage;
  const image = await ensureImage(engine, { root: PACKAGE_ROOT, baseImage });
  if (last) await stopContainer(engine, last, { directory, now: false });
  const record: ContainerRecord = {
    engine: engine.command,
    name: last?.name ?? `ordinal-${systemRandom.uuid().slice(0, 8)}`,
    root: directory.root,
    image,
    baseImage,
    mounts,
    port: await publishedPort(start),
    registryPort,
    options: comparedOptions({ ...options }),
    isStopped: false,
  };
  words.push(...(await takenPortArguments(options)));
  await create(start, { record, words, isNew: !last });
  // Removes the previous image. This is safe, because the container engine refuses if another
  // cluster still uses it.
  if (last && last.image !== image) await tryEngineCommand(engine, ['rmi', last.image]);
  return { record, isOld: false };
}

/**
 * Fails if the volume is missing, because silently starting an empty cluster would look like data
 * loss.
 */
async function assertVolume({ engine, directory }: Start, { name }: ContainerRecord) {
  if ((await tryEngineCommand(engine, ['volume', 'inspect', name])).isDone) return;
  const wipe = quotedOrdinal('down', '--wipe', ...clusterLocationArguments(directory.root));
  throw new OrdinalError(
    'ORD_NO_VOLUME',
    `${engine.command} does not have the volume ${name}, which holds the data of this cluster`,
    {
      action: `switch to the engine or context that has the volume, or start over: ${wipe}`,
    },
  );
}

/**
 * Picks a fixed port, because one that the container engine picks changes when the engine restarts.
 */
async function publishedPort({ options, directory }: Start): Promise<number> {
  return await resolveZeroPort((await choosePorts(options, directory)).port);
}

/**
 * Chooses the registry port that the container engine publishes, if any. An engine in a virtual
 * machine pushes from inside it, and reaches only the ports that it publishes itself. Other
 * containers can reach such a port too, so on Linux it is published only on request.
 */
async function publishedRegistryPort(
  { options, directory }: Start,
  last: ContainerRecord | undefined,
) {
  const hasRegistry = options.nodes > 0 && options.images !== 'host';
  if (!hasRegistry || (IS_LINUX && options.registryPort === undefined)) return undefined;
  const wanted = registryPorts(options, directory);
  if (wanted.length === 0) return undefined;
  const known = { host: '127.0.0.1', last: last?.registryPort };
  return await resolveZeroPort(await preferredPort(wanted, known));
}

/** On failure, removes the container and, for a new cluster, everything else that was created. */
async function create(
  { engine, directory }: Start,
  { record, words, isNew }: { record: ContainerRecord; words: string[]; isNew: boolean },
): Promise<void> {
  if (isNew) await runEngineCommand(engine, ['volume', 'create', record.name]);
  writeContainerRecord(directory, record);
  try {
    await runEngineCommand(engine, runArguments(engine, record, words));
    await untilReady(engine, record);
  } catch (error) {
    await stopContainer(engine, record, { directory, now: true }).catch(() => {});
    const isRemoved =
      isNew && (await tryEngineCommand(engine, ['volume', 'rm', record.name])).isDone;
    if (isRemoved) rmSync(directory.containerFile);
    throw error;
  }
}

/**
 * Makes the cluster usable from the host: writes the kubeconfig, forwards ports and prints the
 * ready line.
 */
async function connect(
  { engine, options, directory }: Start,
  { record, isOld }: { record: ContainerRecord; isOld: boolean },
): Promise<void> {
  const address = `127.0.0.1:${record.port}`;
  const [text, { runtime = 'none', nodes = 0 }] = await Promise.all([
    runEngineCommand(engine, execArguments(record, ['kubeconfig', `--server=${address}`])),
    readStatusInContainer(engine, record),
    ensureCarrier(directory),
  ]);
  writeFileSync(directory.kubeconfig, text, { mode: 0o600 });
  const server = `https://${address}`;
  if (!isOld) rememberStart(directory, options, { server, dnsPort: 0 });
  else if (options.given.has('atLogin')) rememberAtLogin(directory, options.atLogin === true);
  applyAtLoginOption(directory, options.atLogin);
  rememberDataDirectory(directory.root);
  if (runtime === 'process' && options.runtime !== 'process') {
    const logs = quotedOrdinal('logs', ...clusterLocationArguments(directory.root));
    printMessage(
      `ordinal: pods run as plain processes, without images`,
      `for the reason, run: ${logs}`,
    );
  }
  const where = { engine: engine.command, container: record.name };
  const ready = { server, kubeconfig: directory.kubeconfig, runtime, nodes, ...where };
  await reportClusterReady(ready, { options, directory, version: options.emulatedVersion, isOld });
}

const CARRIER_POLLS = 1200;
const POLL_MS = 25;

/**
 * Starts the port forwarder and waits until it records its PID. Otherwise the next `up` would start
 * another.
 */
async function ensureCarrier(directory: DataDirectory): Promise<void> {
  if (readForwardedPorts(directory)) return;
  const args = [ENTRY_SCRIPT_PATH, 'container', 'carry-ports', directory.root];
  const cwd = parse(process.execPath).root;
  const child = spawn(process.execPath, args, {
    cwd,
    detached: true,
    stdio: 'ignore',
    windowsHide: true,
  });
  child.on('error', () => {}).unref();
  for (let look = 0; look < CARRIER_POLLS && child.exitCode === null; look++) {
    if (readForwardedPorts(directory)) return;
    await sleep(systemClock, POLL_MS);
  }
  printMessage(
    'ordinal: node ports are not forwarded to this machine',
    'run `ordinal up` again to retry',
  );
}

/** In the foreground: shows the log until Ctrl-C, or until somebody else stops the container. */
async function stay({ engine, directory }: Start, record: ContainerRecord): Promise<number> {
  const log = spawnEngineCommand(
    engine,
    ['logs', '--follow', '--tail=0', record.name],
    ['ignore', 2, 2],
  );
  const ended = await untilSignal(
    exitCodeOf(log)
      .then(() => sleep(systemClock, SIGNAL_MS))
      .then(() => true),
  );
  log.kill();
  if (ended) return readContainerRecord(directory)?.isStopped === false ? 1 : 0;
  await stopContainer(engine, record, { directory, now: false });
  await uninstallContexts(directory);
  return 0;
}

/**
 * How long to wait for a signal after `logs --follow` exits. Ctrl-C ends that command too, and its
 * exit may be noticed before the signal.
 */
const SIGNAL_MS = 200;
