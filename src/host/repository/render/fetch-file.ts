// Gets a file over HTTP, through the proxy that the environment names. It is loaded on demand.
import { EnvHttpProxyAgent, fetch } from 'undici';
import { errorMessage } from '../../../base/errors.ts';
import { withoutLogin } from '../../../catalog/plan/hide-secrets.ts';
import { inputError } from '../../application/application-source.ts';

/** The manifests of an operator with all its CRDs have a few MiB. */
const FILE_MIB_MAX = 32;
const FILE_SECONDS_MAX = 120;

export async function fetchFile(url: string, interrupt: AbortSignal): Promise<Buffer> {
  const dispatcher = new EnvHttpProxyAgent();
  const signal = AbortSignal.any([interrupt, AbortSignal.timeout(FILE_SECONDS_MAX * 1000)]);
  try {
    const response = await fetch(url, { dispatcher, signal });
    if (!response.ok) throw new Error(`the server answered ${response.status}`);
    const parts: Uint8Array[] = [];
    let size = 0;
    for await (const part of (response.body ?? []) as AsyncIterable<Uint8Array>) {
      size += part.length;
      if (size > FILE_MIB_MAX * 2 ** 20) throw new Error(`it is larger than ${FILE_MIB_MAX} MiB`);
      parts.push(part);
    }
    return Buffer.concat(parts);
  } catch (error) {
    interrupt.throwIfAborted();
    const cause = errorMessage((error instanceof Error && error.cause) || error);
    throw inputError(withoutLogin(`cannot download ${url}: ${cause}`));
  } finally {
    await dispatcher.destroy();
  }
}
