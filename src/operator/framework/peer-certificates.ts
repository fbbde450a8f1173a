// Certificates for the members of a database, which are servers and each other's clients.
import { createPrivateKey } from 'node:crypto';
import { issuePeer, makeAuthority } from '../../core/pki/certificate-authority.ts';

/**
 * A new CA and the one certificate that it issues, for host names and addresses. All are PEM, the
 * key as PKCS#8, and valid for ten years.
 */
export function peerCertificates(wanted: { names: readonly string[]; nowMs: number }) {
  const authority = makeAuthority(wanted.nowMs, `${wanted.names[0]} authority`);
  const { certificate, key } = issuePeer(authority, wanted);
  const pkcs8 = createPrivateKey(key).export({ type: 'pkcs8', format: 'pem' }).toString();
  return { ca: authority.certificate, certificate, key: pkcs8 };
}
