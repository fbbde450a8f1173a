// Asks the program `etcd` for its data directory.
import { get } from 'node:http';
import { isAbsolute } from 'node:path';
import { isLoopback } from '../../core/api/meta/ip-address.ts';
import { DATA_DIRECTORY_PATH } from './etcd.ts';
import type { Flags } from './flags.ts';

/**
 * How long to wait for etcd's reply. envtest starts the API server only after etcd has answered,
 * and gives the API server 20 seconds to start.
 */
const TIMEOUT_MS = 3000;
const REPLY_LENGTH_MAX = 8192;

/**
 * Returns etcd's data directory. Warns and returns undefined if `--etcd-servers` is not Ordinal's
 * `etcd` on this machine.
 */
export async function findDataDirectory(flags: Flags): Promise<string | undefined> {
  const [server] = flags.list('etcd-servers');
  if (server === undefined) return undefined;
  try {
    const url = new URL(DATA_DIRECTORY_PATH, server);
    if (!isLoopback(url.hostname)) throw new Error('it is on another machine');
    const { dataDirectory } = JSON.parse(await download(url)) as { dataDirectory?: string };
    return dataDirectory !== undefined && isAbsolute(dataDirectory) ? dataDirectory : undefined;
  } catch {
    const reason = `${server} is not the etcd of "ordinal envtest", so objects stay in memory`;
    flags.ignore('etcd-servers', reason);
    return undefined;
  }
}

function download(url: URL): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
    const request = get(url, options, (response) => {
      let text = '';
      response.setEncoding('utf8').on('error', reject);
      response.on('data', (chunk: string) => {
        text += chunk;
        if (text.length > REPLY_LENGTH_MAX) request.destroy(new Error('the reply is too long'));
      });
      response.on('end', () => resolve(response.statusCode === 200 ? text : ''));
    });
    request.on('error', reject);
  });
}
