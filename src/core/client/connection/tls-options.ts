// The TLS settings of a connection to an API server, and the CAs that this machine trusts.
import { readFile } from 'node:fs/promises';
import type { HttpConnection } from './http-transport.ts';
import type { Environment } from './proxy.ts';

/** Where distributions keep the CAs that a machine trusts. */
const MACHINE_AUTHORITIES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** All CA certificates that Node.js, the machine and the user's environment trust. Never fails. */
export async function trustedCaCertificates(env: Environment): Promise<string[]> {
  const read = (file: string) => readFile(file, 'utf8').catch(() => '');
  const texts: string[] = [];
  for (const file of [env['SSL_CERT_FILE'], env['NODE_EXTRA_CA_CERTS']]) {
    if (file) texts.push(await read(file));
  }
  for (const file of MACHINE_AUTHORITIES) {
    const text = await read(file);
    texts.push(text);
    if (text !== '') break;
  }
  const tls = await import('node:tls');
  // From 22.15, Node.js reads the stores of macOS and Windows.
  const { getCACertificates } = tls as { getCACertificates?: (store: 'system') => string[] };
  const ofSystem = process.platform === 'linux' ? [] : (getCACertificates?.('system') ?? []);
  return [...tls.rootCertificates, ...ofSystem, ...texts.filter((text) => text !== '')];
}

export async function tlsOptions(connection: HttpConnection) {
  const { server, cert, key, insecureSkipTlsVerify = false, tlsServerName } = connection;
  const isVerified = server.startsWith('https:') && !insecureSkipTlsVerify;
  const ca = connection.ca ?? (isVerified ? await trustedCaCertificates(process.env) : undefined);
  return {
    rejectUnauthorized: !insecureSkipTlsVerify,
    // As in Go, any of these certificates is a trust anchor, even the server's own.
    ...(ca === undefined ? {} : { ca, allowPartialTrustChain: true }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(tlsServerName === undefined ? {} : { servername: tlsServerName }),
  };
}
