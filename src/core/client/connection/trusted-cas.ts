// The CAs that this machine trusts.
import { readdir, readFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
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
  for (const folder of (env['SSL_CERT_DIR'] ?? '').split(delimiter).filter(Boolean)) {
    const names = await readdir(folder).catch(() => []);
    const found = await Promise.all(names.map((name) => read(join(folder, name))));
    texts.push(...new Set(found.filter((text) => text.includes('-----BEGIN CERTIFICATE-----'))));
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
