// The messages between the server and the network process, over a unix socket in the data
// directory: one JSON value per line.
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import type { DnsRecord } from './dns/plan/record.ts';
import type { EgressAccessPolicy } from './egress/plan/access.ts';
import type { TrafficPlan } from './services/plan/traffic.ts';
import type { TrafficByOwner } from './services/traffic-feeder.ts';

/** The full configuration. Its DNS records and Service traffic replace all earlier ones. */
export interface NetworkConfig {
  readonly policy: EgressAccessPolicy;
  /** `cluster.local` */
  readonly domain: string;
  readonly names: readonly (readonly [owner: string, records: readonly DnsRecord[]])[];
  readonly traffic: TrafficByOwner;
  /** The SOCKS port on the host's loopback interface; 0 disables it. */
  readonly socksPort: number;
}

export type ServerMessage =
  | ({ readonly kind: 'serve' } & NetworkConfig)
  | { readonly kind: 'names'; readonly owner: string; readonly records: readonly DnsRecord[] }
  | { readonly kind: 'traffic'; readonly owner: string; readonly traffic: TrafficPlan }
  /** Whether the kernel routes the pods' Service traffic, which is the default. */
  | { readonly kind: 'carrier'; readonly isKernel: boolean }
  /** The pod CIDRs of linked clusters. They persist across server restarts. */
  | { readonly kind: 'linked'; readonly networks: readonly string[] }
  /** Stop accepting connections, and exit when the last one closes. */
  | { readonly kind: 'retire' }
  | { readonly kind: 'end' };

/** The host's resolver settings, for pods that inherit them. */
export interface MachineDns {
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

export type ProcessMessage =
  /** The first message on a connection. */
  | { readonly kind: 'hello'; readonly build: string }
  /** Acknowledges a new configuration. */
  | { readonly kind: 'serving'; readonly dns: MachineDns }
  /** The host's resolver settings have changed, as when it joins another network. */
  | { readonly kind: 'dns'; readonly dns: MachineDns }
  /**
   * The result of opening the host ports of a Service or pod, with the reasons for any failures.
   */
  | { readonly kind: 'doors'; readonly owner: string; readonly problems: readonly string[] };

/** Calls `onMessage` for every line; a connection that sends anything else is closed. */
export function readLines<T>(socket: Readable, onMessage: (message: T) => void): void {
  let rest = '';
  socket.setEncoding('utf8');
  socket.on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      let message: T;
      try {
        message = JSON.parse(line) as T;
      } catch {
        socket.destroy();
        return;
      }
      onMessage(message);
    }
  });
}

export function writeLine(socket: Socket, message: ServerMessage | ProcessMessage): void {
  if (socket.writable) socket.write(`${JSON.stringify(message)}\n`);
}
