// The ports of Ingresses and Gateways and of the registry, for `up` and `status`.
import { OrdinalError } from '../../../core/base/errors.ts';
import type { ClusterLayout } from '../../embedded/layout.ts';
import { SCHEMES, candidatePorts, type Scheme } from '../../net/ingress/plan/routes.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import type { ServerRecord } from '../directory/server-record.ts';
import type { HttpPorts } from '../network/http-settings.ts';
import { isPortFree, preferredPort } from '../network/preferred-port.ts';
import { readLastStart } from './last-options.ts';
import type { ServeOptions } from './serve-options.ts';

export interface PortOptions extends HttpPorts {
  readonly registryPort?: number | 'none' | undefined;
  /** For a cluster in a container, the ports that are in use on the host. */
  readonly takenPorts?: readonly number[] | undefined;
  /** The settings from `--config`. */
  readonly layout?: ClusterLayout | undefined;
}

const LOOPBACK = '127.0.0.1';
/** The port of kind's usual local registry, which existing manifests refer to. */
const REGISTRY_PORT = 5001;

/** For port 0, tries the previous port first, so that bookmarks and image names stay valid. */
const inTurn = (port: number, last: number | undefined) =>
  port === 0 && last ? [last, 0] : [port];

export function requestedHttpPorts(
  options: PortOptions,
  directory: DataDirectory,
): ServeOptions['http'] {
  const { httpPort: http, httpsPort: https, takenPorts = [] } = options;
  const last = readLastStart(directory);
  const asked = {
    http: http === undefined ? undefined : inTurn(http, last.httpPort),
    https: https === undefined ? undefined : inTurn(https, last.httpsPort),
  };
  return { asked, takenPorts };
}

/** The ports to try for the registry, in order. An empty list disables it. */
export function registryPorts(
  { registryPort, takenPorts = [] }: PortOptions,
  directory: DataDirectory,
): number[] {
  const last = readLastStart(directory).registryPort;
  if (registryPort !== undefined) return registryPort === 'none' ? [] : inTurn(registryPort, last);
  return [last ?? REGISTRY_PORT, REGISTRY_PORT, 0].filter((port) => !takenPorts.includes(port));
}

/**
 * Returns the `--taken-ports` argument, which tells a cluster in a container which ports are busy
 * on the host. The container must use the same port numbers as the host. Throws OrdinalError
 * `ORD_LISTEN` if a requested port is busy.
 */
export async function takenPortArguments(options: PortOptions): Promise<string[]> {
  for (const name of ['http', 'https', 'registry'] as const) {
    const port = options[`${name}Port`];
    if (!port || port === 'none' || (await isPortFree(LOOPBACK, port))) continue;
    throw new OrdinalError('ORD_LISTEN', `${LOOPBACK}:${port} is in use or requires root`, {
      action: `choose another --${name}-port; 0 picks a free port`,
    });
  }
  const usual = SCHEMES.flatMap((scheme) => candidatePorts(scheme, options.layout?.ports));
  const taken: number[] = [];
  for (const port of [...usual, REGISTRY_PORT])
    if (!(await isPortFree(LOOPBACK, port))) taken.push(port);
  return taken.length > 0 ? [`--taken-ports=${taken.join(',')}`] : [];
}

/**
 * The HTTP and HTTPS ports for `status`. If a port is not open yet, reports the port that the first
 * Ingress would get, where 0 means any free port.
 */
export async function httpStatus({ httpPort, httpsPort, options }: ServerRecord) {
  const mappings = (options?.['layout'] as ClusterLayout | null | undefined)?.ports;
  const next = (scheme: Scheme) =>
    preferredPort([...candidatePorts(scheme, mappings), 0], { host: LOOPBACK, last: undefined });
  return {
    httpPort: httpPort ?? (await next('http')),
    httpsPort: httpsPort ?? (await next('https')),
    httpOpen: httpPort !== undefined && httpsPort !== undefined,
  };
}

export function formatHttpStatus({
  httpPort,
  httpsPort,
  httpOpen,
}: Awaited<ReturnType<typeof httpStatus>>): string {
  const at = (scheme: Scheme, port: number) => `${scheme}://localhost:${port || '(any port)'}`;
  const when = httpOpen ? '' : ', once an Ingress or Gateway exists';
  return `ingress     ${at('http', httpPort)} and ${at('https', httpsPort)}${when}`;
}
