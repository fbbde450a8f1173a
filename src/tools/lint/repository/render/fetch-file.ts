// Gets a file over HTTP, through the proxy that the environment names. It is loaded on demand.
import {
  createConnections,
  type Connections,
} from '../../../../cluster/node/image/registry/connections.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { withTimeout } from '../../../../core/base/with-timeout.ts';
import { withoutLogin } from '../../../catalog/plan/hide-secrets.ts';
import { inputError, type ProcessContext } from '../../render/application-source.ts';

/** The manifests of an operator with all its CRDs have a few MiB. */
const FILE_MIB_MAX = 32;
const FILE_SECONDS_MAX = 120;
const REDIRECTS_MAX = 10;

export async function fetchFile(url: string, tools: ProcessContext): Promise<Buffer> {
  const connections = createConnections({ env: tools.environment, tlsOf: () => undefined });
  connections.trustMachine();
  const signal = withTimeout(tools.signal, FILE_SECONDS_MAX * 1000);
  try {
    return await follow(new URL(url), connections, signal);
  } catch (error) {
    tools.signal.throwIfAborted();
    throw inputError(withoutLogin(`cannot download ${url}: ${errorMessage(error)}`));
  } finally {
    await connections.close();
  }
}

async function follow(first: URL, connections: Connections, signal: AbortSignal) {
  for (let url = first, count = 0; count < REDIRECTS_MAX; count++) {
    const request = { origin: url.origin, path: url.pathname + url.search, method: 'GET', signal };
    const { statusCode, headers, body } = await (await connections.to(url)).request(request);
    if (statusCode === 200) return await contentOf(body);
    await body.dump();
    if (typeof headers['location'] !== 'string')
      throw new Error(`the server answered ${statusCode}`);
    url = new URL(headers['location'], url);
  }
  throw new Error('the server redirects without end');
}

async function contentOf(body: AsyncIterable<Buffer>): Promise<Buffer> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of body) {
    size += part.length;
    if (size > FILE_MIB_MAX * 2 ** 20) throw new Error(`it is larger than ${FILE_MIB_MAX} MiB`);
    parts.push(part);
  }
  return Buffer.concat(parts);
}
