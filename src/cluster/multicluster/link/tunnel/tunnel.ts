// One link's tunnel. It listens and dials until both connections are up, and reconnects. It carries
// both clusters' announcements (news), flows to pods, and API connections.
import type { ClientHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { AddressInfo, Server } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import type { Clock, Timer } from '../../../../core/base/clock.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { backoffMs } from '../../../../core/base/pure/backoff.ts';
import { readLines } from '../../../net/control-channel.ts';
import {
  acceptFlow,
  requestFlow,
  errorWithCode,
  pipeBothWays,
  type Flow,
} from '../../../net/transport/flow.ts';
import { connectSession, openStream, serveSession } from '../../../net/transport/multiplexer.ts';
import type { Tunnel, TunnelOptions } from '../link-transport.ts';
import { connectDatagrams, connectStream } from './pod-flows.ts';
import {
  acceptPeer,
  tlsHandshake,
  type MachineSockets,
  type ConnectionRole,
} from './tunnel-connections.ts';

export interface TunnelDependencies extends MachineSockets {
  readonly clock: Clock;
  readonly carriesPods: boolean;
}

/** One line of the announcement stream. */
interface PeerState {
  readonly port: number | undefined;
  readonly carriesPods: boolean;
  readonly news: unknown;
}

const AGAIN = { initialMs: 100, maxMs: 2000 };
const API_ONLY =
  'but only their API servers are connected, because the pods of one cluster run as plain processes';

const post = (path: string) => ({ ':method': 'POST', ':path': path });

export class LinkTunnel implements Tunnel {
  readonly #options: TunnelOptions;
  readonly #tools: TunnelDependencies;
  readonly #sockets = new Set<TLSSocket>();
  /** The streams that receive our announcements. */
  readonly #readers = new Set<Duplex>();
  #asking: ClientHttp2Session | undefined;
  #answering: TLSSocket | undefined;
  /** The peer's last announcement on `#asking`. */
  #told: PeerState | undefined;
  #listener: Server | undefined;
  #port: number | undefined;
  #peerPort: number | undefined;
  #problems: { listen?: string | undefined; dial?: string | undefined } = {};
  #tries = 0;
  #next: Timer | undefined;
  #isReconnecting = false;
  #announcing: Timer | undefined;
  #isClosed = false;

  constructor(options: TunnelOptions, tools: TunnelDependencies) {
    this.#options = options;
    this.#tools = tools;
    const { settings, last } = options;
    this.#port = settings.listen && (settings.listen.port || last?.port);
    this.#peerPort = settings.dial && (last?.peerPort || settings.dial.port || undefined);
    this.#next = tools.clock.schedule(0, () => void this.#reconnect());
  }

  get isHeard(): boolean {
    return this.#told !== undefined;
  }

  get state(): Tunnel['state'] {
    const isUp = this.isHeard && this.#readers.size > 0;
    const { listen, dial } = this.#problems;
    const carriesPods = this.#tools.carriesPods && this.#told?.carriesPods;
    const limit = carriesPods ? undefined : API_ONLY;
    const message = isUp ? limit : (listen ?? dial ?? 'waiting for the other cluster');
    const port = this.#port;
    const peerPort = this.#peerPort;
    return {
      isUp,
      ...(message && { message }),
      ...((this.#listener || listen) && { isListening: listen === undefined }),
      ...(port && { port }),
      ...(peerPort && { peerPort }),
    };
  }

  announce(): void {
    this.#announcing ??= this.#tools.clock.schedule(0, () => {
      this.#announcing = undefined;
      const { carriesPods } = this.#tools;
      const told: PeerState = { port: this.#port, carriesPods, news: this.#options.news() };
      const line = `${JSON.stringify(told)}\n`;
      // A slow reader skips updates, and gets the latest one when it has drained.
      for (const reader of this.#readers) {
        if (reader.writable && !reader.writableNeedDrain) reader.write(line);
        else reader.removeAllListeners('drain').once('drain', () => this.announce());
      }
    });
  }

  async open(flow: Flow | 'api'): Promise<Duplex> {
    const session = this.#asking;
    if (!session || session.closed || session.destroyed || !this.isHeard) {
      throw errorWithCode(
        'EHOSTUNREACH',
        `the link is down: ${this.state.message ?? 'the connection was lost'}`,
      );
    }
    if (flow === 'api') return openStream(session, post('/api'));
    const stream = openStream(session, post('/flow'));
    await requestFlow(stream, flow);
    return stream;
  }

  close(): void {
    this.#isClosed = true;
    this.#next?.cancel();
    this.#announcing?.cancel();
    this.#listener?.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #changed(): void {
    if (this.#isClosed) return;
    if (this.state.isUp) {
      this.#tries = 0;
      this.#problems.dial = undefined;
    }
    this.#options.onState();
    const { listen, dial } = this.#options.settings;
    const lacks = (listen && !this.#listener) || (dial && !(this.#asking && this.#answering));
    if (!lacks || this.#isReconnecting) return;
    const delayMs = backoffMs(this.#tries++, AGAIN);
    this.#next ??= this.#tools.clock.schedule(delayMs, () => void this.#reconnect());
  }

  async #reconnect(): Promise<void> {
    this.#next = undefined;
    this.#isReconnecting = true;
    await this.#listen();
    this.#changed();
    if (!this.#asking) await this.#dial('asks');
    if (this.#asking && !this.#answering) await this.#dial('answers');
    this.#isReconnecting = false;
    this.#changed();
  }

  async #listen(): Promise<void> {
    const { settings } = this.#options;
    if (!settings.listen || this.#listener) return;
    const at = (port: number) => this.#tools.listen({ address: settings.listen?.host ?? '', port });
    // Moving to another port helps only if we can reach the peer to announce the new port.
    const mayMove = settings.listen.port === 0 && this.#peerPort !== undefined;
    let listener: Server | undefined;
    try {
      const first = at(this.#port ?? 0);
      listener = await (mayMove ? first.catch(() => at(0)) : first);
      if (this.#isClosed) return void listener.close();
      acceptPeer(listener, settings, (socket, role) => this.#take(socket, role));
      this.#listener = listener;
      this.#port = (listener.address() as AddressInfo).port;
      this.#problems.listen = undefined;
      this.announce();
    } catch (error) {
      listener?.close();
      this.#problems.listen = `its port cannot be opened: ${errorMessage(error)}`;
    }
  }

  async #dial(role: ConnectionRole): Promise<void> {
    const { settings } = this.#options;
    const host = settings.dial?.host;
    const port = this.#peerPort;
    if (host === undefined || port === undefined || this.#isClosed) return;
    try {
      this.#take(await tlsHandshake(await this.#tools.dial(host, port), settings, role), role);
    } catch (error) {
      this.#problems.dial = `${host}:${port} is unreachable: ${errorMessage(error)}`;
    }
  }

  /**
   * Uses a new connection for a role. If both sides have dialled, the newer connection replaces the
   * older one.
   */
  #take(socket: TLSSocket, role: ConnectionRole): void {
    if (this.#isClosed || socket.destroyed) return void socket.destroy();
    socket.setNoDelay(true);
    this.#sockets.add(socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      if (this.#answering === socket) this.#answering = undefined;
      this.#changed();
    });
    const pings = { pingClock: this.#tools.clock };
    if (role === 'asks') return this.#ask(connectSession(socket, pings));
    this.#answering = socket;
    serveSession(socket, (stream, headers) => this.#answer(stream, headers[':path']), pings);
  }

  #ask(session: ClientHttp2Session): void {
    this.#asking = session;
    const news = openStream(session, post('/news'));
    readLines<PeerState | null>(news, (told) => {
      if (this.#asking !== session || this.#isClosed || !told) return;
      this.#told = told;
      if (this.#options.settings.dial && Number.isInteger(told.port)) this.#peerPort = told.port;
      this.#options.onNews(told.news);
      this.#changed();
    });
    news.once('close', () => {
      session.destroy();
      if (this.#asking !== session) return;
      this.#asking = undefined;
      this.#told = undefined;
      this.#changed();
    });
  }

  #answer(stream: ServerHttp2Stream, path: string | undefined): void {
    if (path === '/flow') void acceptFlow(stream, (flow) => this.#lead(flow));
    else if (path === '/api') {
      const { host, port } = this.#options.api;
      connectStream(host, port).then(
        (api) => pipeBothWays(stream, api),
        (error: unknown) => stream.destroy(error as Error),
      );
    } else if (path === '/news') {
      this.#readers.add(stream);
      stream.resume().once('close', () => {
        this.#readers.delete(stream);
        this.#changed();
      });
      this.announce();
      this.#changed();
    } else stream.close();
  }

  async #lead(flow: Flow): Promise<Duplex> {
    const admission = this.#options.admit(flow);
    // A denied connection times out, as it does within a cluster.
    if (admission === 'stopped')
      throw errorWithCode('ETIMEDOUT', 'a NetworkPolicy denies the connection');
    if (admission === 'unknown') throw errorWithCode('EHOSTUNREACH', 'the Service is not exported');
    const connect = flow.protocol === 'tcp' ? connectStream : connectDatagrams;
    return await connect(flow.address, flow.port);
  }
}
