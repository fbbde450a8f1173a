// The TLS settings of a connection to an API server.

export interface TlsSettings {
  /** PEM. Absent: those of `defaultCas`, or else the certificate authorities that Node trusts. */
  readonly ca?: string | Buffer;
  readonly defaultCas?: () => Promise<string[]>;
  /** PEM of the client certificate and its key. */
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
  readonly insecureSkipTlsVerify?: boolean;
  /** Name to expect in the server's certificate, if not that of the URL. */
  readonly tlsServerName?: string;
}

export async function tlsOptions(settings: TlsSettings) {
  const { cert, key, insecureSkipTlsVerify, tlsServerName } = settings;
  const ca = settings.ca ?? (await settings.defaultCas?.());
  return {
    rejectUnauthorized: insecureSkipTlsVerify !== true,
    // As in Go, any of these certificates is a trust anchor, even the server's own.
    ...(ca === undefined ? {} : { ca, allowPartialTrustChain: true }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(tlsServerName === undefined ? {} : { servername: tlsServerName }),
  };
}
