// The port forwarder, a process on the host. For each node port, host port and LoadBalancer port
// that the cluster opens in its container, it opens the same port on the host's loopback interface.
// It waits while the container engine is down.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { Duplex } from 'node:stream';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { replaceFile } from '../directory/replace-file.ts';
import {
  isRunning,
  signalProcess,
  thisProcess,
  type KnownProcess,
} from '../process/known-process.ts';
import { readContainerRecord, type ContainerRecord } from './container-record.ts';
import { execArguments } from './container-state.ts';
import { exitCodeOf, spawnEngineCommand } from './engine.ts';
import { openTunnel, splitAddress, type PortAddress, type PortTunnel } from './port-tunnel.ts';

export interface ForwardedPorts {
  readonly process: KnownProcess;
  readonly open: readonly PortAddress[];
  /** The ports that could not be opened, each with its system error. */
  readonly closed: Readonly<Record<PortAddress, string>>;
}

/** The delay between attempts to reach the engine, and to open ports that are in use. */
const AGAIN_MS = 3000;
const END_POLLS = 250;
const POLL_MS = 20;

/** Returns undefined if the forwarding process is not running. */
export function readForwardedPorts({ portsFile }: DataDirectory): ForwardedPorts | undefined {
  try {
    const ports = JSON.parse(readFileSync(portsFile, 'utf8')) as ForwardedPorts;
    return isRunning(ports.process) ? ports : undefined;
  } catch {
    return undefined;
  }
}

export async function stopPortForwarder(directory: DataDirectory): Promise<void> {
  const carrier = readForwardedPorts(directory)?.process;
  if (carrier) signalProcess(carrier, 'SIGKILL');
  for (let look = 0; look < END_POLLS && isRunning(carrier); look++)
    await sleep(systemClock, POLL_MS);
  rmSync(directory.portsFile, { force: true });
}

/** Resolves when the cluster has been stopped or removed. */
export async function runPortForwarder(directory: DataDirectory): Promise<void> {
  const ports = new OpenPorts(directory);
  await ports.replace([]);
  for (;;) {
    const record = readContainerRecord(directory);
    if (!record || record.isStopped) return;
    await carryWhileItRuns(record, ports);
    await ports.replace([]);
    await sleep(systemClock, AGAIN_MS);
  }
}

async function carryWhileItRuns(record: ContainerRecord, ports: OpenPorts): Promise<void> {
  const args = execArguments(record, ['container', 'offer-ports'], ['--interactive']);
  const child = spawnEngineCommand({ command: record.engine }, args, ['pipe', 'pipe', 'ignore']);
  const ended = exitCodeOf(child);
  if (child.stdin && child.stdout) {
    const wire = Duplex.from({ readable: child.stdout, writable: child.stdin });
    wire.on('error', () => {}).on('close', () => child.kill());
    ports.tunnel = openTunnel(wire, (wanted) => void ports.replace(wanted));
  }
  await ended;
  ports.tunnel?.close();
}

class OpenPorts {
  tunnel: PortTunnel | undefined;
  readonly #directory: DataDirectory;
  readonly #servers = new Map<PortAddress, Server>();
  #wanted: readonly PortAddress[] = [];
  #work = Promise.resolve();
  #told = '';

  constructor(directory: DataDirectory) {
    this.#directory = directory;
    const again = () =>
      void this.replace(this.#wanted).then(() => systemClock.schedule(AGAIN_MS, again));
    systemClock.schedule(AGAIN_MS, again);
  }

  replace(wanted: readonly PortAddress[]): Promise<void> {
    this.#wanted = wanted;
    return (this.#work = this.#work.then(() => this.#apply(wanted)));
  }

  async #apply(wanted: readonly PortAddress[]): Promise<void> {
    for (const [address, server] of this.#servers) {
      if (wanted.includes(address)) continue;
      server.close();
      this.#servers.delete(address);
    }
    const closed: Record<PortAddress, string> = {};
    for (const address of wanted.filter((candidate) => !this.#servers.has(candidate))) {
      await this.#open(address).catch((error) => (closed[address] = systemErrorCode(error) ?? ''));
    }
    this.#tell({ process: thisProcess(), open: [...this.#servers.keys()], closed });
  }

  async #open(address: PortAddress): Promise<void> {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
      this.tunnel?.carry(client, address);
    });
    await new Promise<void>((resolve, reject) => {
      server.on('error', reject).listen(splitAddress(address), resolve);
    });
    this.#servers.set(address, server);
  }

  #tell(ports: ForwardedPorts): void {
    const text = JSON.stringify(ports);
    const path = this.#directory.portsFile;
    if (text === this.#told) return;
    try {
      writeFileSync(`${path}.new`, text, { mode: 0o600 });
      replaceFile(`${path}.new`, path);
      this.#told = text;
    } catch {
      // The ports stay open on a full disk, and the next call retries the write.
    }
  }
}
