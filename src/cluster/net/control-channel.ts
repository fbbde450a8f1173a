// What the server and the network process tell each other, over a unix socket in the data
// directory: one JSON value a line.
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import type { DnsRecord } from './dns/plan/record.ts';
import type { Traffic } from './services/plan/traffic.ts';
import type { TrafficContent } from './services/traffic-feeder.ts';
import type { AccessPolicy } from './egress/plan/access.ts';

/** Holds from now on; names and traffic replace all that was known. */
export interface Orders {
  readonly policy: AccessPolicy;
  /** `cluster.local` */
  readonly domain: string;
  readonly names: readonly (readonly [owner: string, records: readonly DnsRecord[]])[];
  readonly traffic: TrafficContent;
  /** Of the machine's loopback, for SOCKS; 0: none. */
  readonly socksPort: number;
}

export type ServerMessage =
  | ({ readonly kind: 'serve' } & Orders)
  | { readonly kind: 'names'; readonly owner: string; readonly records: readonly DnsRecord[] }
  | { readonly kind: 'traffic'; readonly owner: string; readonly traffic: Traffic }
  /** Whether the kernel carries what pods ask Services for; until this comes, it does. */
  | { readonly kind: 'carrier'; readonly isKernel: boolean }
  /** Where pods of linked clusters are known; holds while servers come and go. */
  | { readonly kind: 'linked'; readonly networks: readonly string[] }
  /** Take nothing new, and end with the last connection. */
  | { readonly kind: 'retire' }
  | { readonly kind: 'end' };

/** How the machine looks up names, for pods that are to do the same. */
export interface MachineDns {
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

export type ProcessMessage =
  /** The first. */
  | { readonly kind: 'hello'; readonly build: string }
  /** The answer to new orders. */
  | { readonly kind: 'serving'; readonly dns: MachineDns }
  /** The machine has joined another network. */
  | { readonly kind: 'dns'; readonly dns: MachineDns }
  /** Ports of a Service or a pod on the machine have been tried; why some are closed, if any. */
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
