// Starts a cluster: chooses the runtime, starts the server, and stays until it ends.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { untilStopped } from '../../../core/base/until-stopped.ts';
import { quotedOrdinal } from '../../../core/shell/printed-commands.ts';
import { hostDns } from '../../node/host-files.ts';
import {
  clusterAddressPlan,
  clusterNamespaceHolder,
} from '../../node/runtime/sandbox/cluster-namespace.ts';
import { writeRegistries } from '../config/write-registries.ts';
import {
  createDataDirectory,
  dataDirectory,
  homeFolder,
  type DataDirectory,
} from '../directory/data-directory.ts';
import { assertNoForeignFiles } from '../directory/directory-mark.ts';
import type { HeldDirectory } from '../directory/directory-owner.ts';
import { protectDirectory } from '../directory/protect-directory.ts';
import { readServerRecord, type ServerRecord } from '../directory/server-record.ts';
import { isOwnedBySudoCaller, sudoCaller } from '../directory/sudo-caller.ts';
import { markNewCluster } from '../directory/working-directories.ts';
import { shareImages } from '../image/share-images.ts';
import { chooseRuntime } from '../machine/choose-runtime.ts';
import { forgetSandboxAbilities } from '../machine/known-abilities.ts';
import { extraCaPath } from '../network/extra-cas.ts';
import { hostResolvers } from '../network/host-resolvers.ts';
import { preferredPort } from '../network/preferred-port.ts';
import type { ReadyAnnouncement } from './announcement.ts';
import { applyAtLoginOption, assertStartsAtLogin } from './at-login.ts';
import {
  assertContextCanBeAdded,
  installContext,
  preloadKubeconfigModule,
  uninstallContexts,
} from './cluster-context.ts';
import { clusterLocationArguments } from './cluster-location.ts';
import { assertFeatureGatesExist } from './feature-gates.ts';
import { surviveFullDisk } from './full-disk.ts';
import { rememberDataDirectory } from './known-clusters.ts';
import { withLastOptions, readLastStart, rememberAtLogin, rememberStart } from './last-options.ts';
import { launchServer } from './launched-server.ts';
import { requestedHttpPorts, registryPorts } from './machine-ports.ts';
import { assertNotRootCluster } from './root-cluster.ts';
import { assertSameOptions, comparedOptions, readyMessage } from './running-server.ts';
import type { RuntimeChoice, ServeOptions } from './serve-options.ts';
import type { ReadyMessage } from './serve.ts';
import { withStopReport } from './stop-report.ts';
import { unshareFromSudoCaller, shareWithSudoCaller } from './sudo-handover.ts';
import { takeDirectory } from './take-directory.ts';
import type { UpOptions } from './up-options.ts';

const LOOPBACK = '127.0.0.1';

/**
 * Runs until the server exits, and resolves with the exit code. Succeeds at once if a server with
 * these options is already running. Throws OrdinalError if the server cannot start.
 */
export async function up(asked: UpOptions, logger: Logger): Promise<number> {
  const { options, directory } = await prepareUp(asked);
  const isRunning = readServerRecord(directory)?.alive;
  if (!isRunning) assertNotRootCluster(directory, 'up');
  if (!isRunning) assertSameNetwork(options, directory);
  const found = await takeDirectory(directory, options);
  if ('running' in found) return await reportRunning(found.running, options, directory);
  markNewCluster(directory);
  return await start({ options, directory, held: found.held, logger });
}

/**
 * Merges the options with those of the last start, validates them, and creates the data directory.
 */
export async function prepareUp<T extends UpOptions>(asked: T) {
  // Private files get explicit modes. Pod files get the usual umask of containers.
  process.umask(0o022);
  const directory = dataDirectory(asked.dataDir);
  const options = withAbsolutePaths(withLastOptions(asked, directory));
  assertFeatureGatesExist(options.featureGates, options.emulatedVersion);
  if (asked.atLogin) assertStartsAtLogin();
  createDataDirectory(directory);
  assertNoForeignFiles(directory);
  if (options.kubeconfig !== undefined) {
    await assertContextCanBeAdded(options.kubeconfig, options.name);
  }
  return { options, directory };
}

/** The server may have another working directory. */
function withAbsolutePaths<T extends UpOptions>(options: T): T {
  const { kubeconfig, auditLog, auditPolicyFile } = options;
  if (auditPolicyFile !== undefined && auditLog === undefined) {
    throw new OrdinalError('ORD_AUDIT_POLICY', 'an audit policy requires an audit log', {
      action: 'add --audit-log FILE',
    });
  }
  return {
    ...options,
    kubeconfig: kubeconfig && resolve(kubeconfig),
    ...(auditLog === undefined ? {} : { auditLog: resolve(auditLog) }),
    ...(auditPolicyFile === undefined ? {} : { auditPolicyFile: resolve(auditPolicyFile) }),
  };
}

async function reportRunning(
  record: ServerRecord,
  options: UpOptions,
  directory: DataDirectory,
): Promise<number> {
  const place = clusterLocationArguments(directory.root);
  assertSameOptions(record, { options: { ...options }, given: options.given }, place);
  if (options.given.has('atLogin')) {
    rememberAtLogin(directory, options.atLogin === true);
    applyAtLoginOption(directory, options.atLogin);
  }
  if (options.registries !== undefined) writeRegistries(directory, options.registries);
  const known = record.options?.['emulatedVersion'];
  const version = typeof known === 'string' ? known : options.emulatedVersion;
  await reportClusterReady(readyMessage(record), { options, directory, version, isOld: true });
  return 0;
}

interface ReportOptions {
  readonly options: UpOptions;
  readonly directory: DataDirectory;
  /** The Kubernetes version that the server emulates. */
  readonly version: string;
  /** Whether the server was already running. */
  readonly isOld: boolean;
}

/** Places the context, and prints the ready line. */
export async function reportClusterReady(
  ready: ReadyAnnouncement['ready'],
  { options, directory, version, isOld }: ReportOptions,
): Promise<void> {
  const where = contextOptions(options, directory);
  // Under sudo, the context belongs in the calling user's kubeconfig.
  const seen = await shareWithSudoCaller(directory, { name: options.name, isPlain: where.isPlain });
  const isTheirs = where.isPlain && isOwnedBySudoCaller(homeFolder());
  const own = isTheirs ? undefined : await installContext(where);
  const context = seen?.context ?? own;
  const file = existsSync(directory.kubeconfig) ? directory.kubeconfig : ready.kubeconfig;
  const told = { ...ready, kubeconfig: options.kubeconfig ?? seen?.kubeconfig ?? file };
  options.announce({ ready: told, directory, context, output: options.output, version, isOld });
}

function contextOptions({ kubeconfig, isDefaultPlace }: UpOptions, directory: DataDirectory) {
  return { directory, kubeconfig, isPlain: isDefaultPlace && kubeconfig === undefined };
}

interface StartOptions {
  readonly options: UpOptions;
  readonly directory: DataDirectory;
  readonly held: HeldDirectory;
  readonly logger: Logger;
}

/**
 * Rejects a new `--pod-network` while the pods of a killed server still run, because they keep
 * their addresses.
 */
function assertSameNetwork({ podNetwork, given }: UpOptions, directory: DataDirectory): void {
  if (!given.has('podNetwork') || !clusterNamespaceHolder(directory.runtime)) return;
  const inUse = clusterAddressPlan(directory.runtime).podNetwork;
  if (inUse === podNetwork) return;
  const down = quotedOrdinal('down', ...clusterLocationArguments(directory.root));
  throw new OrdinalError(
    'ORD_RUNNING',
    `pods of the previous server are still running in the pod network ${inUse}`,
    {
      action: `omit --pod-network, or stop the pods first: ${down}`,
    },
  );
}

async function start({ options, directory, held, logger }: StartOptions): Promise<number> {
  const runtime = await chooseRuntime(options, directory, logger);
  if (runtime.name === 'sandbox') shareImages(directory, { isOwner: true });
  protectDirectory(directory, runtime.name === 'process' && process.geteuid?.() === 0);
  if (options.registries !== undefined) writeRegistries(directory, options.registries);
  const { port, dnsPort } = await choosePorts(options, directory);
  const common = serveOptions({ options, directory, held, runtime });
  const version = options.emulatedVersion;
  const onReady = (ready: ReadyMessage) => {
    rememberStart(directory, options, ready);
    applyAtLoginOption(directory, options.atLogin);
    rememberDataDirectory(directory.root);
    return reportClusterReady(ready, { options, directory, version, isOld: false });
  };
  if (runtime.name !== 'sandbox' && !options.detach) {
    const listen = { host: LOOPBACK, port };
    const dnsListen = { address: LOOPBACK, port: dnsPort };
    const here = { ...common, listen, dnsListen, forwardFd: undefined };
    return await serveHere(here, { onReady, logger, isJson: options.output === 'json' });
  }
  const hasImages = runtime.name === 'sandbox' && options.images !== 'host';
  const server = await launchServer(
    {
      serve: common,
      namespaceDir: runtime.name === 'sandbox' ? directory.runtime : undefined,
      podNetwork: options.podNetwork,
      rootless: runtime.name === 'sandbox' && runtime.abilities.rootless,
      keepsUsers: runtime.name === 'sandbox' && runtime.abilities.keepsUsers === true,
      ids: runtime.name === 'sandbox' ? runtime.abilities.ids : 'all',
      host: LOOPBACK,
      port,
      dnsPort,
      registryPorts: hasImages ? registryPorts(options, directory) : [],
      detachedLog: options.detach ? directory.logFile : undefined,
      log: { level: options.logLevel, json: options.output === 'json' },
      lock: held.descriptor,
      onStart: () => preloadKubeconfigModule(contextOptions(options, directory)),
    },
    directory,
  ).catch((error: unknown) => {
    forgetSandboxAbilities(directory);
    throw error;
  });
  try {
    await onReady(server.ready);
  } catch (error) {
    server.kill();
    throw error;
  }
  if (!options.detach) return await server.untilEnd();
  server.leave();
  return 0;
}

function serveOptions({
  options,
  directory,
  held,
  runtime,
}: Omit<StartOptions, 'logger'> & {
  readonly runtime: RuntimeChoice;
}) {
  return {
    dataDir: directory.root,
    name: options.name,
    ownership: held.ownership,
    called: { ...comparedOptions({ ...options }), detach: options.detach },
    durability: options.durability,
    kubeconfig: options.kubeconfig ?? directory.kubeconfig,
    nodes: options.nodes,
    runtime,
    images: options.images,
    controllers: options.controllers,
    nodeMonitor: {
      periodMs: options.nodeMonitorPeriod,
      graceMs: options.nodeMonitorGracePeriod,
      startupGraceMs: options.nodeStartupGracePeriod,
    },
    kubelet: {
      maxRestartDelayMs: options.maxContainerRestartPeriod,
      imageVolumes: options.imageVolumes,
    },
    featureGates: options.featureGates,
    emulatedVersion: options.emulatedVersion,
    auditLog: options.auditLog,
    auditPolicy: options.auditPolicyFile,
    resolvers: hostResolvers()(),
    moreAuthorities: extraCaPath(process.env),
    machineDns: hostDns(),
    isOfSudo: sudoCaller() !== undefined,
    access: { host: options.hostAccess, linkLocal: options.linkLocalAccess },
    registryAccess: options.registryAccess,
    socksPort: options.socksPort,
    http: requestedHttpPorts(options, directory),
    layout: options.layout,
  };
}

/**
 * Chooses the API and DNS ports. Unless ports are specified, the previous server's are preferred,
 * because another cluster may be using the default port.
 */
export async function choosePorts({ port, dnsPort, given }: UpOptions, directory: DataDirectory) {
  const { port: lastPort, dnsPort: lastDnsPort } = readLastStart(directory);
  const usual = lastPort === undefined ? [port, 0] : [lastPort, port, 0];
  const wanted = given.has('port') ? [port] : usual;
  return {
    port: await preferredPort(wanted, { host: LOOPBACK, last: lastPort }),
    dnsPort: await preferredPort([dnsPort], { host: LOOPBACK, last: lastDnsPort, udpToo: true }),
  };
}

interface HereOptions {
  readonly onReady: (ready: ReadyMessage) => Promise<void>;
  readonly logger: Logger;
  readonly isJson: boolean;
}

async function serveHere(
  options: ServeOptions,
  { onReady, logger, isJson }: HereOptions,
): Promise<number> {
  // Imported lazily, because a process that only launches the server must not load the server's
  // code.
  const { serve } = await import('./serve.ts');
  surviveFullDisk(logger);
  const running = await serve(options, logger);
  await onReady(running.ready);
  const code = await untilStopped(
    withStopReport(running, { ...options, logger: isJson ? logger : undefined }),
  );
  await uninstallContexts(dataDirectory(options.dataDir));
  unshareFromSudoCaller(dataDirectory(options.dataDir));
  return code;
}
