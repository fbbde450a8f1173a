// Issues the certificates for CertificateSigningRequests, signed by the cluster's CA.
import { createPrivateKey } from 'node:crypto';
import { parseCertificateRequest } from '../../../core/api/certificates/certificate-request.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { readAuthority, type KeyedCertificate } from '../../../core/pki/certificate-authority.ts';
import {
  alternativeNames,
  authorityExtension,
  authorityKeyExtension,
  buildCertificate,
  usageExtensions,
} from '../../../core/pki/certificate-builder.ts';

export interface SigningRequest {
  /** `spec.request`: base64 of the PEM of a PKCS #10 request. */
  readonly request: string;
  /** `spec.usages`, checked. */
  readonly usages: readonly string[];
  /** How long the certificate is good for, in seconds; absent: a year. */
  readonly expirationSeconds: number | undefined;
}

/** Returns the signed certificate as PEM. Throws Error if the request cannot be parsed. */
export type CertificateSigner = (wish: SigningRequest) => string;

const YEAR_SECONDS = 365 * 24 * 3600;
const SECONDS_MIN = 600;
/** How far certificates are backdated, because the clocks of clients may be slightly behind. */
const BACKDATE_MS = 300_000;
/**
 * A certificate with a lifetime below this gets its full lifetime from now on. For a longer one,
 * the backdated minutes count towards the lifetime.
 */
const SHORT_MS = 8 * 3_600_000;

/** A signer with the CA's certificate and key (PEM). */
export function createCertificateSigner(ca: KeyedCertificate, clock: Clock): CertificateSigner {
  const key = createPrivateKey(ca.key);
  const authority = readAuthority(ca.certificate);
  return ({ request, usages, expirationSeconds }) => {
    const { subject, publicKey, alternativeNames: names } = parseCertificateRequest(request);
    const times = validity(clock.now(), expirationSeconds ?? YEAR_SECONDS, authority.notAfterMs);
    const extensions = [
      ...usageExtensions(usages),
      authorityExtension(false),
      ...(authority.keyId ? [authorityKeyExtension(authority.keyId)] : []),
      ...(names ? [alternativeNames(names)] : []),
    ];
    const content = { issuer: authority.subject, subject, publicKey, extensions, ...times };
    return buildCertificate(content, key);
  };
}

function validity(nowMs: number, wantedSeconds: number, authorityEndMs: number) {
  if (nowMs >= authorityEndMs) throw new Error('the CA certificate has expired');
  const lifeMs = Math.min(Math.max(wantedSeconds, SECONDS_MIN), YEAR_SECONDS) * 1000;
  const endMs = nowMs + lifeMs - (lifeMs < SHORT_MS ? 0 : BACKDATE_MS);
  return { notBeforeMs: nowMs - BACKDATE_MS, notAfterMs: Math.min(endMs, authorityEndMs) };
}
