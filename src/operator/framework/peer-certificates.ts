// Certificates for the members of a database, which are servers and each other's clients.
import { createPrivateKey } from 'node:crypto';
import { issuePeer, makeAuthority } from '../../core/pki/certificate-authority.ts';

/**
 * Creates a new CA and one certificate from it for the given host names and addresses. The
 * certificates are valid for ten years. All results are PEM, and the key is PKCS#8.
 */
export function peerCertificates(wanted: { names: readonly string[]; nowMs: number }) {
  const authority = makeAuthority(wanted.nowMs, `${wanted.names[0]} authority`);
  const { certificate, key } = issuePeer(authority, wanted);
  const pkcs8 = createPrivateKey(key).export({ type: 'pkcs8', format: 'pem' }).toString();
  return { ca: authority.certificate, certificate, key: pkcs8 };
}
