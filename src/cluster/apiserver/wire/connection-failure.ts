// Describes connection errors with upstream's wording.
/** Maps the error codes of Node.js to Go's messages. */
const FAILURES: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: 'x509: certificate signed by unknown authority',
  SELF_SIGNED_CERT_IN_CHAIN: 'x509: certificate signed by unknown authority',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'x509: certificate signed by unknown authority',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'x509: certificate signed by unknown authority',
  CERT_SIGNATURE_FAILURE: 'x509: certificate signed by unknown authority',
  CERT_HAS_EXPIRED: 'x509: certificate has expired or is not yet valid',
  CERT_NOT_YET_VALID: 'x509: certificate has expired or is not yet valid',
};

interface SystemFailure extends Error {
  readonly code?: string;
  readonly address?: string;
  readonly port?: number;
  readonly hostname?: string;
  readonly reason?: string;
}

/** Formats a connection error as Go does, because users search for those messages. */
export function connectionErrorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { code = '', address, port, hostname, reason } = error as SystemFailure;
  const x509 = FAILURES[code];
  if (x509 !== undefined) return `tls: failed to verify certificate: ${x509}`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return `tls: failed to verify certificate: x509: ${reason ?? error.message}`;
  }
  if (code === 'ECONNREFUSED') return `dial tcp ${address}:${port}: connect: connection refused`;
  if (code === 'ENOTFOUND') return `dial tcp: lookup ${hostname}: no such host`;
  // The DNS server did not respond.
  if (code === 'EAI_AGAIN') {
    return `dial tcp: lookup ${hostname}: Temporary failure in name resolution`;
  }
  if (code === 'ECONNRESET') return 'EOF';
  return error.message;
}
