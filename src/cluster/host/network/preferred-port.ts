// Chooses ports. `--port 0` takes any free port but prefers the previous one, so that existing
// kubeconfigs and resolver settings stay valid.
import { createSocket } from 'node:dgram';
import { createServer, type AddressInfo } from 'node:net';

/**
 * Returns the first free port of `wanted`, or else its last port. For 0, `last` is preferred if it
 * is free.
 */
export async function preferredPort(
  wanted: readonly number[],
  { host, last, udpToo = false }: { host: string; last: number | undefined; udpToo?: boolean },
): Promise<number> {
  const ports = wanted.flatMap((port) => (port === 0 && last !== undefined ? [last, 0] : [port]));
  for (const port of ports.slice(0, -1)) {
    if ((await isPortFree(host, port)) && (!udpToo || (await isFreeForUdp(host, port))))
      return port;
  }
  return ports.at(-1) ?? 0;
}

/** Replaces 0 with a currently free loopback port, for callers that need a fixed number. */
export function resolveZeroPort(port: number): Promise<number> {
  if (port !== 0) return Promise.resolve(port);
  const server = createServer();
  return new Promise((resolve, reject) => {
    server.once('error', reject).listen(0, '127.0.0.1', () => {
      const { port: free } = server.address() as AddressInfo;
      server.close(() => resolve(free));
    });
  });
}

export function isPortFree(host: string, port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, host, () => server.close(() => resolve(true)));
  });
}

function isFreeForUdp(host: string, port: number): Promise<boolean> {
  const socket = createSocket('udp4');
  return new Promise((resolve) => {
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind(port, host, () => socket.close(() => resolve(true)));
  });
}
