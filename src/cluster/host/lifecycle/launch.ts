// Starts the server inside the cluster namespace. The sockets for clients on the host are opened
// here, in the host's network namespace, and the server inherits them, so it needs no proxy. The
// server connects to the host through a dialer process in the host's namespace (host-dialer.ts).
import { spawn, type ChildProcess } from 'node:child_process';
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { closeSync, openSync } from 'node:fs';
import { Server, Socket, createServer } from 'node:net';
import { parse } from 'node:path';
import type { Readable } from 'node:stream';
import type { LogSettings } from '../../../core/base/console-logger.ts';
import type { ErrorCode } from '../../../core/base/error-codes.ts';
import { OrdinalError, errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import { listenOnTcpAndUdp } from '../../net/dns/listen-on-both.ts';
import { withToolPath } from '../../node/runtime/command-runner.ts';
import { clusterNamespaceCommand } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { EXTRA_CA_VARIABLE } from '../network/extra-cas.ts';
import { NETWORK_PROCESS_FLAG } from '../network/network-files.ts';
import { IS_LINUX } from '../process/known-process.ts';
import { programPath } from '../program-path.ts';
import { serverEnvironment, serverV8Flags } from './process-settings.ts';
import type { ServeOptions } from './serve-options.ts';
import type { ReadyMessage } from './serve.ts';

/** Name of the environment variable that carries a LaunchMessage to the inner server. */
export const LAUNCH_ENVIRONMENT = 'ORDINAL_LAUNCH';

export interface LaunchMessage {
  readonly serve: ServeOptions;
  readonly log: LogSettings;
  /** The file to which a detached server's stderr is redirected. */
  readonly logFile: string | undefined;
}

/** The file descriptors that the inner server inherits. 1 and 2 are stdout and stderr. */
export const INHERITED_DESCRIPTORS = {
  /**
   * The registry's socket takes the place of stdin, because 3 to 9 are taken and the intermediate
   * shells cannot close descriptors above 9.
   */
  registry: 0,
  api: 3,
  dnsTcp: 4,
  dnsUdp: 5,
  forward: 6,
  ready: 7,
  dialer: 8,
  /** Locks the data directory: see directory-owner.ts. */
  lock: 9,
} as const;

export interface LaunchOptions {
  readonly serve: Omit<ServeOptions, 'listen' | 'dnsListen' | 'forwardFd'>;
  /**
   * The state directory of the cluster namespace. If undefined, the server runs as a separate
   * process without a namespace.
   */
  readonly namespaceDir: string | undefined;
  /** The pod CIDR, used if the cluster namespace has to be created. */
  readonly podNetwork: string;
  readonly rootless: boolean;
  readonly keepsUsers: boolean;
  readonly ids: 'all' | 'single';
  readonly host: string;
  readonly port: number;
  readonly dnsPort: number;
  /** The first free port is used. An empty list disables the registry. */
  readonly registryPorts: readonly number[];
  /** The server outlives the launcher and logs to this file. */
  readonly detachedLog: string | undefined;
  readonly log: LogSettings;
  /** Descriptor of the data directory's lock, which the server continues to hold. */
  readonly lock: number;
  /** Called with the process as soon as there is one. */
  readonly onStart: (child: ChildProcess) => void;
}

export interface LaunchedServer {
  readonly ready: ReadyMessage;
  readonly child: ChildProcess;
}

/**
 * Resolves when the inner server is ready. Throws OrdinalError with the server's error otherwise.
 */
export async function launch(options: LaunchOptions): Promise<LaunchedServer> {
  if (!IS_LINUX) return await launchPlain(options);
  const sockets = await openSockets(options);
  const serve: ServeOptions = {
    ...options.serve,
    listen: { fd: INHERITED_DESCRIPTORS.api },
    dnsListen: { tcpFd: INHERITED_DESCRIPTORS.dnsTcp, udpFd: INHERITED_DESCRIPTORS.dnsUdp },
    forwardFd: INHERITED_DESCRIPTORS.forward,
    registryFd: sockets.registry === undefined ? undefined : INHERITED_DESCRIPTORS.registry,
  };
  const message: LaunchMessage = { serve, log: options.log, logFile: options.detachedLog };
  const { command, args } = outerCommand(options);
  const log =
    options.detachedLog === undefined ? undefined : openSync(options.detachedLog, 'a', 0o600);
  const output = log ?? 'inherit';
  const { namespaceDir } = options;
  const channel = namespaceDir && { [CHANNEL]: `${INHERITED_DESCRIPTORS.dialer}` };
  const launched = { [LAUNCH_ENVIRONMENT]: JSON.stringify(message), ...channel };
  const inherited = [
    ...sockets.descriptors,
    'pipe' as const,
    channel ? ('pipe' as const) : ('ignore' as const),
    options.lock,
  ];
  const child = spawn(command, args, {
    detached: true,
    env: {
      ...serverEnvironment,
      ...withToolPath(process.env),
      [EXTRA_CA_VARIABLE]: undefined,
      ...launched,
    },
    stdio: [sockets.registry ?? 'ignore', output, output, ...inherited],
  });
  options.onStart(child);
  const ourEnd = (child.stdio as readonly unknown[] | undefined)?.[
    INHERITED_DESCRIPTORS.dialer
  ] as Socket | null;
  if (namespaceDir && ourEnd) startDialer(ourEnd, { namespaceDir, output });
  sockets.close();
  try {
    return { ready: await readyMessage(child), child };
  } finally {
    // The launcher keeps its copy of the lock until now, because owner.json names the launcher
    // until the server writes its own record.
    closeSync(options.lock);
  }
}

/**
 * Launches the server on systems without namespaces. The server opens its own sockets, because
 * Windows cannot pass them to a child process.
 */
async function launchPlain(options: LaunchOptions): Promise<LaunchedServer> {
  const { host, port, dnsPort, detachedLog } = options;
  const serve: ServeOptions = {
    ...options.serve,
    listen: { host, port },
    dnsListen: { address: host, port: dnsPort },
    forwardFd: undefined,
  };
  const message: LaunchMessage = { serve, log: options.log, logFile: detachedLog };
  const output = detachedLog === undefined ? 'inherit' : openSync(detachedLog, 'a', 0o600);
  const unused = Array.from({ length: INHERITED_DESCRIPTORS.ready - 3 }, () => 'ignore' as const);
  const child = spawn(process.execPath, serverArguments(), {
    // Windows cannot remove a folder that is the working directory of a process.
    cwd: parse(process.execPath).root,
    detached: true,
    windowsHide: true,
    env: { ...process.env, [LAUNCH_ENVIRONMENT]: JSON.stringify(message) },
    stdio: ['ignore', output, output, ...unused, 'pipe'],
  });
  options.onStart(child);
  try {
    return { ready: await readyMessage(child), child };
  } finally {
    closeSync(options.lock);
  }
}

const serverArguments = () => [
  ...serverV8Flags(),
  ...process.execArgv,
  programPath('inner-server'),
];

/** Node opens the channel of `process.send` on this descriptor. */
const CHANNEL = 'NODE_CHANNEL_FD';
/**
 * A shell script that starts the dialer when the server first needs it, and exits with the server.
 * The network process ($2, with the directory $3) outlives the server, so it must not inherit our
 * descriptors.
 */
const DIALER_SCRIPT = `dialer=$1 network=$2 dir=$3
shift 3
exec 3<&0 </dev/null
while read -r line <&3; do
  case $line in
    *network*)
      (
        unset ${CHANNEL} ${EXTRA_CA_VARIABLE}
        set -- "$@" ${NETWORK_PROCESS_FLAG} "$network" "$dir"
        setsid "$@" </dev/null >"$dir/network.log" 2>&1 3>&- &
      )
      ;;
    *) exec "$@" "$dialer" "$network" "$dir" ;;
  esac
done`;

/**
 * Starts a shell in the host network that becomes the dialer for a server inside a namespace. The
 * shell takes over the launcher's end of the channel to the server, from which nothing has been
 * read yet.
 */
function startDialer(
  channel: Socket,
  { namespaceDir, output }: { namespaceDir: string; output: number | 'inherit' },
): void {
  // The directory argument shows in `ps` which cluster the dialer belongs to.
  const programs = [programPath('host-dialer'), programPath('network-process')];
  const argv = [...programs, namespaceDir, process.execPath, ...process.execArgv];
  const child = spawn('sh', ['-c', DIALER_SCRIPT, 'ordinal', ...argv], {
    cwd: '/',
    detached: true,
    env: { ...process.env, [CHANNEL]: '3' },
    // The channel is passed as stdin, because the shell's `read` needs a blocking descriptor and
    // Node.js makes only the standard streams blocking.
    stdio: [descriptorOf(channel), 'ignore', output],
  });
  child.on('error', () => {}); // the server also needs a shell, and reports the error
  child.unref();
  channel.destroy();
}

function outerCommand(options: LaunchOptions): { command: string; args: string[] } {
  const { namespaceDir: stateDir, rootless, keepsUsers, ids, podNetwork } = options;
  const argv = innerCommand(options);
  if (stateDir !== undefined)
    return clusterNamespaceCommand({
      stateDir,
      rootless,
      keepsUsers,
      ids,
      podNetwork,
      argv,
      cwd: '/',
    });
  const [command = '', ...args] = argv;
  return { command, args };
}

/** The server's command line. In the foreground, the server is killed when the launcher dies. */
function innerCommand({ detachedLog }: LaunchOptions): string[] {
  const server = [process.execPath, ...serverArguments()];
  return detachedLog === undefined ? ['setpriv', '--pdeathsig', 'KILL', ...server] : server;
}

async function openSockets({ host, port, dnsPort, registryPorts }: LaunchOptions) {
  const api = await listenTcp({ host, port, flag: '--port' });
  const dns = await listenOnTcpAndUdp(dnsPort, {
    listen: (wanted) => listenTcp({ host, port: wanted, flag: '--dns-port' }),
    bind: (same) => bindUdp(host, same),
  });
  const forward = await bindUdp('0.0.0.0', 0);
  const all = [api, dns.tcp, dns.udp, forward];
  const registry = await listenOnFirst(host, registryPorts);
  return {
    descriptors: all.map(descriptorOf),
    registry: registry && descriptorOf(registry),
    close() {
      for (const socket of [...all, registry]) socket?.close();
    },
  };
}

async function listenOnFirst(
  host: string,
  [port, ...others]: readonly number[],
): Promise<Server | undefined> {
  if (port === undefined) return undefined;
  const listening = listenTcp({ host, port, flag: '--registry-port' });
  return await (others.length > 0 ? listening.catch(() => listenOnFirst(host, others)) : listening);
}

/**
 * Returns a socket's file descriptor, so that a child can inherit it. Node has no public API for
 * this.
 */
function descriptorOf(socket: Server | Socket | UdpSocket): number {
  const isStream = socket instanceof Server || socket instanceof Socket;
  const holder = isStream ? socket : udpState(socket);
  const fd = (holder as { _handle?: Handle; handle?: Handle } | undefined)?.[
    isStream ? '_handle' : 'handle'
  ]?.fd;
  if (fd === undefined || fd < 0) {
    throw new OrdinalError(
      'ORD_DESCRIPTOR',
      'this version of Node.js does not expose the file descriptors of sockets',
      {
        action: 'use --runtime process, or a supported version of Node.js',
      },
    );
  }
  return fd;
}

interface Handle {
  readonly fd?: number;
}

/** Where a datagram socket keeps its handle: under a symbol (reading `_handle` warns). */
function udpState(socket: UdpSocket): object | undefined {
  const symbol = Object.getOwnPropertySymbols(socket).find(
    ({ description }) => description === 'state symbol',
  );
  return symbol && (socket as unknown as Record<symbol, object>)[symbol];
}

function portError(flag: string, address: string, cause: unknown): OrdinalError {
  const busy = systemErrorCode(cause) === 'EADDRINUSE';
  const message = busy
    ? `${address} is in use`
    : `cannot listen on ${address}: ${errorMessage(cause)}`;
  return new OrdinalError('ORD_LISTEN', message, {
    action: `stop the program that listens there, or choose another ${flag}; 0 picks a free port`,
    cause,
  });
}

function listenTcp(address: { host: string; port: number; flag: string }): Promise<Server> {
  const { host, port, flag } = address;
  const server = createServer();
  return new Promise((resolve, reject) => {
    server.once('error', (cause) => reject(portError(flag, `${host}:${port}`, cause)));
    server.listen(port, host, () => resolve(server));
  });
}

function bindUdp(host: string, port: number): Promise<UdpSocket> {
  const socket = createSocket('udp4');
  return new Promise((resolve, reject) => {
    socket.once('error', (cause) => {
      socket.close();
      reject(portError('--dns-port', `${host}:${port}`, cause));
    });
    socket.bind(port, host, () => resolve(socket));
  });
}

/** The inner server's report on its last descriptor: a ReadyMessage, or why it could not start. */
export type ServerReport =
  | { readonly ready: ReadyMessage }
  | { readonly error: { code: ErrorCode; message: string; action: string | undefined } };

function readyMessage(child: ChildProcess): Promise<ReadyMessage> {
  const pipe = (child.stdio as readonly unknown[])[INHERITED_DESCRIPTORS.ready] as Readable;
  return new Promise((resolve, reject) => {
    let text = '';
    child.once('error', (cause) =>
      reject(
        new OrdinalError('ORD_LAUNCH', `cannot start the server: ${cause.message}`, { cause }),
      ),
    );
    pipe.setEncoding('utf8');
    pipe.on('data', (chunk: string) => (text += chunk));
    pipe.on('error', reject);
    pipe.on('end', () => {
      const report = parseReport(text);
      if (!report) {
        reject(
          new OrdinalError('ORD_LAUNCH', 'the server exited before it was ready; see its log'),
        );
      } else if ('error' in report) {
        const { code, message, action } = report.error;
        reject(new OrdinalError(code, message, action === undefined ? {} : { action }));
      } else resolve(report.ready);
    });
  });
}

function parseReport(text: string): ServerReport | undefined {
  try {
    return JSON.parse(text) as ServerReport;
  } catch {
    return undefined;
  }
}
