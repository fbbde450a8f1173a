// The server's client of the network process. It connects to a running network process, or starts
// one when the first pod needs it. It sends the DNS records, and restarts the process if that
// exits. While no network process runs, the server answers the pods' DNS queries itself.
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import {
  readLines,
  writeLine,
  type MachineDns,
  type ProcessMessage,
  type ServerMessage,
} from '../../net/control-channel.ts';
import type { ZoneContent, ZoneMirror } from '../../net/dns/cluster-dns.ts';
import type { DnsRecord } from '../../net/dns/plan/record.ts';
import type { EgressAccessPolicy } from '../../net/egress/plan/access.ts';
import type { TrafficPlan } from '../../net/services/plan/traffic.ts';
import type {
  PortReport,
  TrafficByOwner,
  TrafficSubscriber,
} from '../../net/services/traffic-feeder.ts';
import type { AddressPlan } from '../../node/runtime/cluster-network.ts';
import type { CommandRunner } from '../../node/runtime/command-runner.ts';
import {
  createEgressNamespace,
  routeToEgress,
  EGRESS_PENDING,
} from '../../node/runtime/sandbox/egress-namespace.ts';
import { controlSocketPath, killUnreachableNetworkProcess } from './network-files.ts';

export interface NetworkProcessClientOptions {
  /** The directory that records which process holds the cluster namespace open. */
  readonly runtimeDir: string;
  /** Whether `build` identifies the installed build of the network process. */
  readonly isCurrent: (build: string) => boolean;
  readonly plan: AddressPlan;
  readonly policy: EgressAccessPolicy;
  readonly socksPort: number;
  /** `cluster.local` */
  readonly domain: string;
  /** Runs commands in the cluster namespace, which this process must also be in. */
  readonly runner: CommandRunner;
  /** Requests the start of a network process in the host network. */
  readonly order: () => void;
  /** Called with the machine's DNS settings whenever they have been read again. */
  readonly onMachineDns: (dns: MachineDns) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface NetworkProcessClient extends ZoneMirror, TrafficSubscriber {
  /** Signals that a pod exists or is coming, and needs DNS and egress. */
  want(): void;
  /** Sets whether the kernel routes the pods' Service traffic. */
  setCarrier(isKernel: boolean): void;
  /** Sets the CIDRs at which pods of linked clusters are reached. */
  setLinked(networks: readonly string[]): void;
  /** Stops the network process. Called when no pod is left. */
  end(): Promise<void>;
}

/**
 * The delay before the network process is started, because its startup would slow down the first
 * pods. Their first packets can wait this long.
 */
const ORDER_MS = 300;
/** The interval between attempts to connect to a starting process. */
const CONNECT_MS = 10;
/** How long a start may take on a busy machine before another process is requested. */
const START_MS_MAX = 30_000;
/** A process that exits sooner may be crash-looping, so its restart is delayed. */
const STEADY_MS = 10_000;
const AGAIN_MS = 1000;

export function createNetworkProcessClient(
  options: NetworkProcessClientOptions,
): NetworkProcessClient {
  return new Link(options);
}

class Link implements NetworkProcessClient {
  readonly #options: NetworkProcessClientOptions;
  readonly #path: string;
  #content: (() => ZoneContent) | undefined;
  #traffic: (() => TrafficByOwner) | undefined;
  #report: PortReport = () => {};
  /** Whether the kernel routes the pods' Service traffic. Undefined until that is known. */
  #isKernel: boolean | undefined;
  #linked: readonly string[] | undefined;
  #isWanted = false;
  #isEnding = false;
  /** The egress namespace, which is created once and reused by each network process. */
  #namespace: Promise<void> | undefined;
  #process: Socket | undefined;
  #orderedMs: number | undefined;
  #servedMs = 0;
  #timer: Timer | undefined;

  constructor(options: NetworkProcessClientOptions) {
    this.#options = options;
    this.#path = controlSocketPath(options.runtimeDir);
  }

  follow(content: () => ZoneContent): void {
    this.#content = content;
    this.#begin();
  }

  replace(owner: string, records: readonly DnsRecord[]): void {
    this.#tell({ kind: 'names', owner, records });
  }

  followTraffic(content: () => TrafficByOwner, report: PortReport): void {
    this.#traffic = content;
    this.#report = report;
    this.#begin();
  }

  redirect(owner: string, traffic: TrafficPlan): void {
    this.#tell({ kind: 'traffic', owner, traffic });
  }

  setCarrier(isKernel: boolean): void {
    this.#isKernel = isKernel;
    this.#tell({ kind: 'carrier', isKernel });
  }

  setLinked(networks: readonly string[]): void {
    this.#linked = networks;
    this.#tell({ kind: 'linked', networks });
  }

  want(): void {
    if (this.#isWanted) return;
    this.#isWanted = true;
    writeFileSync(EGRESS_PENDING, '');
    void this.#makeNamespace();
    this.#begin();
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#timer?.cancel();
    const running = this.#process;
    if (!running) return;
    const ended = new Promise((resolve) => running.once('close', resolve));
    this.#tell({ kind: 'end' });
    await ended;
    await this.#fallBack(); // the next server finds the network as it was
  }

  #begin(): void {
    if (!this.#content || !this.#traffic || this.#process) return;
    // Connects to an existing process even if no pod needs it, because its DNS records may be
    // stale.
    if (existsSync(this.#path)) this.#connect();
    else if (this.#isWanted) {
      this.#timer = this.#options.clock.schedule(ORDER_MS, () => this.#connect());
    }
  }

  #tell(message: ServerMessage): void {
    if (this.#process) writeLine(this.#process, message);
  }

  /** Connects to the network process, starting it if necessary. */
  #connect(): void {
    if (this.#isEnding || this.#process) return;
    const socket = connect({ path: this.#path });
    this.#process = socket;
    let isServing = false;
    socket.on('error', () => {}); // 'close' follows
    socket.once('close', () => {
      this.#process = undefined;
      if (isServing) this.#lost();
      else this.#missing();
    });
    readLines<ProcessMessage>(socket, (message) => {
      if (message.kind === 'hello') void this.#greet(socket, message.build);
      else if (message.kind === 'doors') {
        const { owner, problems } = message;
        if (owner === 'SOCKS')
          this.#options.logger.error('cannot start the SOCKS proxy', { error: problems.join() });
        else this.#report(owner, problems);
      } else if (message.kind === 'dns') {
        this.#options.onMachineDns(message.dns);
      } else {
        isServing = true;
        this.#served(message.dns);
      }
    });
    socket.unref();
  }

  async #greet(socket: Socket, build: string): Promise<void> {
    const { policy, domain, runner, isCurrent, socksPort } = this.#options;
    if (!isCurrent(build)) {
      // A process of another build is retired. It keeps serving its open connections.
      await routeToEgress(runner, { packets: true, names: false });
      return writeLine(socket, { kind: 'retire' });
    }
    await this.#makeNamespace();
    const names = this.#content?.() ?? [];
    const traffic = this.#traffic?.() ?? [];
    writeLine(socket, { kind: 'serve', policy, domain, names, traffic, socksPort });
    if (this.#isKernel !== undefined) this.setCarrier(this.#isKernel);
    if (this.#linked) this.setLinked(this.#linked);
  }

  /** Creates the egress namespace while the process starts, because both are slow. */
  #makeNamespace(): Promise<void> {
    const { runner, plan, logger } = this.#options;
    this.#namespace ??= createEgressNamespace(runner, plan)
      .then(
        (problem) => {
          if (problem) logger.warn('pods cannot reach addresses outside the cluster', { problem });
        },
        (error: unknown) => {
          this.#namespace = undefined;
          logger.error('the pod network is incomplete', { error: errorMessage(error) });
        },
      )
      .finally(() => rmSync(EGRESS_PENDING, { force: true }));
    return this.#namespace;
  }

  #served(dns: MachineDns): void {
    const { clock, onMachineDns } = this.#options;
    this.#orderedMs = undefined;
    this.#servedMs = monotonicMs(clock);
    onMachineDns(dns);
  }

  /** Handles the exit of a process that was serving. */
  #lost(): void {
    if (this.#isEnding) return;
    const { clock, logger } = this.#options;
    logger.warn('the network process exited and is being restarted');
    const isSteady = monotonicMs(clock) - this.#servedMs > STEADY_MS;
    void this.#fallBack().then(() => {
      this.#timer = clock.schedule(isSteady ? 0 : AGAIN_MS, () => this.#connect());
    });
  }

  /** Handles a process that does not exist, is still starting, or failed to serve. */
  #missing(): void {
    const { clock, order } = this.#options;
    if (this.#isEnding) return;
    const nowMs = monotonicMs(clock);
    const isLate = this.#orderedMs !== undefined && nowMs - this.#orderedMs > START_MS_MAX;
    if (this.#orderedMs === undefined || isLate) {
      if (!this.#isWanted) return void this.#fallBack();
      this.#orderedMs = nowMs;
      killUnreachableNetworkProcess(this.#options.runtimeDir);
      order();
      void this.#makeNamespace();
    }
    this.#timer = clock.schedule(CONNECT_MS, () => this.#connect());
  }

  /** Routes DNS queries to the server until a new network process runs. */
  async #fallBack(): Promise<void> {
    await routeToEgress(this.#options.runner, { packets: false, names: false });
  }
}
