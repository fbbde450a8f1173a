// The ports of Ingresses and Gateways, for `up` and `status`.
import { OrdinalError } from '../../base/errors.ts';
import type { DataDirectory } from '../../host/directory/data-directory.ts';
import type { HttpPorts } from '../../host/network/http-settings.ts';
import { isFree, preferredPort } from '../../host/network/preferred-port.ts';
import type { ServeOptions } from '../../host/serve-options.ts';
import { SPARE_PORT, USUAL_PORT, type Scheme } from '../../proxy/plan/http/routes.ts';
import { readLastStart } from './last-options.ts';

export interface HttpOptions extends HttpPorts {
  /** Of the machine around a container. */
  readonly takenPorts?: readonly number[] | undefined;
}

const LOOPBACK = '127.0.0.1';

/** In the place of 0 the port of the last time, if that is free: bookmarks stay right. */
export function httpWishes(options: HttpOptions, directory: DataDirectory): ServeOptions['http'] {
  const last = readLastStart(directory);
  const inTurn = (port: number | undefined, before: number | undefined) =>
    port === undefined ? undefined : port === 0 && before ? [before, 0] : [port];
  return {
    asked: {
      http: inTurn(options.httpPort, last.httpPort),
      https: inTurn(options.httpsPort, last.httpsPort),
    },
    takenPorts: options.takenPorts ?? [],
  };
}

/**
 * A cluster in a container has the same ports there and here: this tells it which it can't have.
 * Throws OrdinalError `ORD_LISTEN` for one that was asked for.
 */
export async function takenPortWords({ httpPort, httpsPort }: HttpPorts): Promise<string[]> {
  for (const [flag, port] of [
    ['--http-port', httpPort],
    ['--https-port', httpsPort],
  ] as const) {
    if (!port || (await isFree(LOOPBACK, port))) continue;
    throw new OrdinalError('ORD_LISTEN', `${LOOPBACK}:${port} is in use, or only for root`, {
      action: `choose another ${flag} (0: any free one)`,
    });
  }
  const taken: number[] = [];
  for (const port of [...Object.values(USUAL_PORT), ...Object.values(SPARE_PORT)]) {
    if (!(await isFree(LOOPBACK, port))) taken.push(port);
  }
  return taken.length > 0 ? [`--taken-ports=${taken.join(',')}`] : [];
}

/** Where none is open yet: the one that the first Ingress would get now; 0 is any. */
export async function httpStatus({ httpPort, httpsPort }: HttpPorts) {
  const next = (scheme: Scheme) =>
    preferredPort([USUAL_PORT[scheme], SPARE_PORT[scheme], 0], { host: LOOPBACK, last: undefined });
  return {
    httpPort: httpPort ?? (await next('http')),
    httpsPort: httpsPort ?? (await next('https')),
    httpOpen: httpPort !== undefined && httpsPort !== undefined,
  };
}

export function httpLine({
  httpPort,
  httpsPort,
  httpOpen,
}: Awaited<ReturnType<typeof httpStatus>>): string {
  const at = (scheme: Scheme, port: number) => `${scheme}://localhost:${port || '(any port)'}`;
  const when = httpOpen ? '' : ', with the first Ingress or Gateway';
  return `ingress     ${at('http', httpPort)} and ${at('https', httpsPort)}${when}`;
}
