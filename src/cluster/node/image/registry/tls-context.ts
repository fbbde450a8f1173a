// The CAs and client certificates of TLS connections: the CAs of Node.js, the files that the user
// names for a host, and if necessary the machine's own CAs.
import { readFile } from 'node:fs/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import { decodePemFile } from '../../../../core/api/meta/text-encoding.ts';
import { errorMessage, systemErrorCode } from '../../../../core/base/errors.ts';
import { RegistryFailure } from './registry-failure.ts';

/** `tls` of a host in registries.yaml. */
export interface TlsFiles {
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly insecureSkipVerify?: boolean | undefined;
}

/**
 * Creates the TLS context for a host. It trusts the host's CA file and `authorities`, or the CAs of
 * Node.js if there are neither. Throws a RegistryFailure that names the faulty file.
 */
export async function createTlsContext(
  { caFile, certFile, keyFile }: TlsFiles,
  authorities: readonly string[],
): Promise<SecureContext> {
  const own = caFile === undefined ? [] : [await readPem('ca_file', caFile)];
  const ca = [...own, ...authorities];
  const options = {
    // As in Go, any of these certificates is a trust anchor, even the server's own.
    ...(ca.length === 0 ? {} : { ca, allowPartialTrustChain: true }),
    ...(certFile === undefined ? {} : { cert: await readPem('cert_file', certFile) }),
    ...(keyFile === undefined ? {} : { key: await readPem('key_file', keyFile) }),
  };
  try {
    return createSecureContext(options);
  } catch (cause) {
    const names = [caFile, certFile, keyFile].filter((name) => name !== undefined).join(', ');
    throw fileFault(`cannot use the certificates of ${names}: ${errorMessage(cause)}`, cause);
  }
}

async function readPem(field: string, file: string): Promise<string> {
  try {
    return decodePemFile(await readFile(file));
  } catch (cause) {
    const reason = systemErrorCode(cause) ?? errorMessage(cause);
    throw fileFault(`cannot read the ${field} ${file}: ${reason}`, cause);
  }
}

function fileFault(message: string, cause: unknown): RegistryFailure {
  const advice = 'Correct the tls entry of this host in registries.yaml.';
  return new RegistryFailure('unreachable', message, { advice, cause });
}
