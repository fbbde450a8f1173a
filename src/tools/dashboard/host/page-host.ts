// The host-dependent helpers of the dashboard's server.
import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import type { HttpConnection } from '../../../core/client/connection/http-transport.ts';
import { ENTRY_SCRIPT_PATH } from '../../../core/shell/printed-commands.ts';

const LISTENING_MS = 1000;

/**
 * Whether the API server or its proxy accepts connections. This is checked first, so that no link
 * is printed for a cluster that is down.
 */
export function isListening({ server, proxyUrl }: HttpConnection): Promise<boolean> {
  const { hostname, port, protocol } = new URL(proxyUrl ?? server);
  const host = hostname.replace(/^\[|\]$/g, '');
  const usual = protocol === 'https:' ? 443 : 80;
  const socket = connect({ host, port: Number(port || usual), timeout: LISTENING_MS });
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true));
    socket.on('error', () => resolve(false)).on('timeout', () => resolve(false));
  }).finally(() => socket.destroy());
}

export function readPageFile(name: string): Buffer | undefined {
  const path = join(dirname(ENTRY_SCRIPT_PATH), '../dist/ui', `${name}.gz`);
  return existsSync(path) ? readFileSync(path) : undefined;
}

export function isInForeground(): boolean {
  if (!existsSync('/proc/self/stat')) return true;
  const [, , group, , , foreground] =
    readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? [];
  return group === foreground;
}
