// A stand-in for the `etcd` binary. Ordinal's API server has its own store, so this one only
// answers health checks, and tells the API server in which directory to keep its objects.
import { mkdirSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { resolve } from 'node:path';
import { errorMessage } from '../../core/base/errors.ts';
import { flagError, Flags } from './flags.ts';
import { listen } from './listen.ts';
import { printWarnings, type RunningProgram } from './run-until-stopped.ts';

/** Where the API server asks for the data directory. */
export const DATA_DIRECTORY_PATH = '/ordinal/data-dir';

const CLIENT_URLS = 'listen-client-urls';

/**
 * Flags that are accepted without a warning. This stand-in is a single member that never waits for
 * the disk, so it already satisfies them.
 */
const FULFILLED = ['advertise-client-urls', 'listen-peer-urls', 'unsafe-no-fsync'];

/** Throws OrdinalError `ORD_ENVTEST` and `ORD_LISTEN`. */
export async function startEtcd(words: readonly string[]): Promise<RunningProgram> {
  const flags = new Flags(words);
  const urls = flags.list(CLIENT_URLS);
  const addresses = (urls.length > 0 ? urls : ['http://localhost:2379']).map(addressOf);
  const dataDirectory = createDataDirectory(flags.text('data-dir'));
  for (const name of FULFILLED) flags.text(name);
  printWarnings('etcd', flags.warnings());
  await Promise.all(addresses.map((at) => listen(createServer(answer(dataDirectory)), at)));
  return { stop: () => Promise.resolve() };
}

function addressOf(text: string): { host: string; port: number } {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'http:' || url.port === '') {
    throw flagError(CLIENT_URLS, `must have the form http://HOST:PORT, not "${text}"`);
  }
  // Use 127.0.0.1 for localhost, as Go does. Node.js may resolve localhost to ::1.
  const host = url.hostname === 'localhost' ? '127.0.0.1' : url.hostname.replace(/^\[|\]$/g, '');
  return { host, port: Number(url.port) };
}

function createDataDirectory(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    return resolve(path);
  } catch (cause) {
    throw flagError('data-dir', `cannot be created: ${errorMessage(cause)}`, cause);
  }
}

function answer(dataDirectory: string | undefined): RequestListener {
  const bodies = new Map([
    ['/health', '{"health":"true","reason":""}'],
    ['/livez', 'ok\n'],
    ['/readyz', 'ok\n'],
    [DATA_DIRECTORY_PATH, JSON.stringify({ dataDirectory })],
  ]);
  return ({ url = '' }, response) => {
    const body = bodies.get(url.split('?')[0] ?? '');
    response.statusCode = body === undefined ? 404 : 200;
    response.end(body ?? "This is Ordinal's replacement for etcd. It has no key-value API.\n");
  };
}
