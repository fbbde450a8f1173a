// Tunnels connections into the container as HTTP/2, through the standard streams of one `exec`.
// Ports open and close with Services, but a container engine publishes only the ports that are
// specified when the container starts. The tunnel needs no permissions beyond the user's access to
// the engine.
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../core/base/clock.ts';
import { pipeBothWays } from '../../net/transport/flow.ts';
import { connectSession, openStream, serveSession } from '../../net/transport/multiplexer.ts';

const POLL_MS = 250;

/** `127.0.0.1:30080` */
export type PortAddress = string;

export function splitAddress(address: PortAddress): { host: string; port: number } {
  const [host = '', port] = address.split(':');
  return { host, port: Number(port) };
}

/** Parses the IPv4 loopback listeners from the text of /proc/net/tcp. */
export function loopbackListeners(table: string): PortAddress[] {
  const rows = table.matchAll(/^ *\d+: ([0-9A-F]{6}7F):([0-9A-F]{4}) \S+ 0A /gm);
  const all = Array.from(rows, ([, address = '', port = '']) => {
    return `${Buffer.from(address, 'hex').reverse().join('.')}:${Number.parseInt(port, 16)}`;
  });
  return [...new Set(all)].toSorted();
}

/** The container's side of the tunnel. Resolves when the host disconnects. */
export function servePortTunnel(
  wire: Duplex,
  { ports, clock }: { ports: () => readonly PortAddress[]; clock: Clock },
): Promise<void> {
  serveSession(wire, (stream, headers) => {
    if (headers[':method'] === 'CONNECT') {
      const at = splitAddress(headers[':authority'] ?? '');
      return pipeBothWays(stream, connect({ ...at, allowHalfOpen: true, noDelay: true }));
    }
    const tell = (before: string) => {
      if (stream.destroyed) return;
      const line = `${JSON.stringify(ports())}\n`;
      if (line !== before) stream.write(line);
      clock.schedule(POLL_MS, () => tell(line));
    };
    tell('');
  });
  return new Promise((resolve) => {
    wire
      .on('end', resolve)
      .on('close', resolve)
      .on('error', () => resolve());
  });
}

export interface PortTunnel {
  /** `client` allows half-open connections. */
  carry(client: Socket, to: PortAddress): void;
  close(): void;
}

/**
 * The host's side of the tunnel. `onPorts` is called with the open ports, at once and with every
 * change.
 */
export function openTunnel(wire: Duplex, onPorts: (ports: PortAddress[]) => void): PortTunnel {
  const session = connectSession(wire);
  const news = openStream(session, { ':path': '/ports' });
  createInterface({ input: news })
    .on('error', () => {})
    .on('line', (line) => {
      // Only loopback addresses are accepted, so the container cannot expose itself on other host
      // networks.
      onPorts(
        (JSON.parse(line) as string[]).filter((address) => /^127(\.\d+){3}:\d+$/.test(address)),
      );
    });
  return {
    carry(client, to) {
      if (session.destroyed || session.closed) return void client.destroy();
      pipeBothWays(openStream(session, { ':method': 'CONNECT', ':authority': to }), client);
    },
    close: () => session.destroy(),
  };
}
