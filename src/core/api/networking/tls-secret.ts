// Reads the certificate and key from the Secret that an Ingress or a Gateway names, or reports why
// the Secret is unusable.
import { keyPairFault } from '../core/secret-warnings.ts';
import type { Secret } from '../generated/types.ts';

/** A certificate and its private key, both as PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

export interface UnusableSecret {
  readonly reason: 'SecretNotFound' | 'InvalidCertificate';
  readonly message: string;
}

/**
 * Reads the key pair from a TLS Secret, or explains why it cannot be used. `name` appears only in
 * that message.
 */
export function readKeyPair(name: string, secret: Secret | undefined): KeyPair | UnusableSecret {
  if (!secret) return { reason: 'SecretNotFound', message: `the Secret ${name} does not exist` };
  const fault = keyPairFault(secret);
  if (fault !== undefined) {
    const message = `tls.crt and tls.key of the Secret ${name} are of no use: ${fault}`;
    return { reason: 'InvalidCertificate', message };
  }
  const text = (key: string) => Buffer.from(secret.data?.[key] ?? '', 'base64').toString('utf8');
  return { certificate: text('tls.crt'), key: text('tls.key') };
}
