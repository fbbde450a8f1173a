// Turns connection errors into RegistryFailures with advice.
import { errorMessage, systemErrorCode } from '../../../../core/base/errors.ts';
import { RegistryFailure, type FailureDetails } from './registry-failure.ts';

const NETWORK = "Check the registry's name, this machine's network and DNS, and HTTPS_PROXY.";

/** Errors for which an immediate retry is useless. */
const UNREACHABLE: Readonly<Record<string, string>> = {
  ENOTFOUND: 'no such host',
  EAI_AGAIN: 'the DNS lookup failed because the DNS server does not respond',
  ECONNREFUSED: 'connection refused',
  ENETUNREACH: 'network is unreachable',
  EHOSTUNREACH: 'no route to host',
  EADDRNOTAVAIL: 'network is unreachable',
  ETIMEDOUT: 'no response',
  UND_ERR_CONNECT_TIMEOUT: 'no response',
};

/** Transient errors, which are worth a retry. */
const PASSING: Readonly<Record<string, string>> = {
  ECONNRESET: 'closed the connection',
  EPIPE: 'closed the connection',
  UND_ERR_SOCKET: 'closed the connection',
  UND_ERR_CLOSED: 'closed the connection',
  UND_ERR_HEADERS_TIMEOUT: 'did not respond in time',
  UND_ERR_BODY_TIMEOUT: 'stopped sending',
  UND_ERR_RES_CONTENT_LENGTH_MISMATCH: 'sent less than it announced',
};

/** Errors for an unknown CA, which may be in the system's trust store. */
const UNKNOWN_AUTHORITY = [
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
];

export function isUnknownCaError(error: unknown): boolean {
  return UNKNOWN_AUTHORITY.includes(systemErrorCode(error) ?? '');
}

/** Makes a RegistryFailure of whatever a connection to `host` threw. */
export function connectionFailure(host: string, cause: unknown): RegistryFailure {
  if (cause instanceof RegistryFailure) return cause;
  const code = systemErrorCode(cause) ?? '';
  const unreachable = (reason: string, details: FailureDetails) =>
    new RegistryFailure('unreachable', `cannot reach ${host}: ${reason}`, { ...details, cause });
  const gone = UNREACHABLE[code];
  if (gone !== undefined) return unreachable(gone, { advice: NETWORK });
  const broken = PASSING[code];
  if (broken !== undefined) {
    return new RegistryFailure('failing', `${host} ${broken}`, { retryAfterMs: 0, cause });
  }
  if (/CERT|_SIGNATURE|ALTNAME/.test(code)) {
    const advice =
      `Specify its CA certificate in registries.yaml (configs, "${host}", tls, ca_file), or ` +
      'add it to the trust store of this machine.';
    return unreachable(`its certificate is not accepted: ${errorMessage(cause)}`, { advice });
  }
  if (code === 'EPROTO' || code.startsWith('ERR_SSL')) {
    const advice =
      `If it uses plain HTTP, specify that in registries.yaml: mirrors, "${host}", endpoint, ` +
      `"http://${host}".`;
    return unreachable('it does not support HTTPS', { advice });
  }
  // undici's messages for proxy errors.
  if (/^Proxy (response|Authentication)/.test(errorMessage(cause))) {
    const advice = 'Check HTTP_PROXY and HTTPS_PROXY, and whether the proxy requires credentials.';
    return unreachable(`the proxy refused the connection: ${errorMessage(cause)}`, { advice });
  }
  // An AggregateError of several addresses has no message of its own.
  const text = errorMessage(cause) || code || 'no response';
  return new RegistryFailure('failing', `${host}: ${text}`, { advice: NETWORK, cause });
}
