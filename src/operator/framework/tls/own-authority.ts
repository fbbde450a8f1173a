// The operator's own CA for one object, and the certificates that it issues and renews.
import { randomBytes, X509Certificate } from 'node:crypto';
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import { secrets } from '../../../core/api/resources.ts';
import {
  issuePeer,
  makeAuthority,
  type KeyedCertificate,
} from '../../../core/pki/certificate-authority.ts';
import { nameConflict } from '../refuse-foreign.ts';
import { storedData, type StoredDataOptions } from '../stored-data.ts';
import { asPkcs8, expiryOf, hasSubjectAltNames, type KeyMaterial } from './key-material.ts';

export const DAY_MS = 86_400_000;
const VALIDITY_MS = 365 * DAY_MS;
/** As in cert-manager, a certificate is renewed after two thirds of its validity. */
const RENEW_BEFORE_MS = VALIDITY_MS / 3;

/** True for a root CA that would expire before a certificate that it issues now. */
export const isCaDueForRenewal = (ca: string, nowMs: number) =>
  expiryOf({ ca, certificate: ca }) < nowMs + VALIDITY_MS;

/** The operator's CAs, unlike others, are valid from the epoch. */
export const isOwnAuthority = (ca: string) =>
  ca !== '' && Date.parse(new X509Certificate(ca).validFrom) === 0;

/**
 * Returns `current` if the present CA has issued it, it covers `names` and it is not due for
 * renewal. Otherwise issues a new certificate.
 */
export async function selfIssuedKeyMaterial(
  current: KeyMaterial | undefined,
  { names, nowMs }: { readonly names: readonly string[]; readonly nowMs: number },
  storage: StoredDataOptions,
): Promise<KeyMaterial> {
  const authority = await keepAuthority(storage, nowMs);
  const ca = authority.certificate;
  const isFresh = current && expiryOf({ ...current, ca }) > nowMs + RENEW_BEFORE_MS;
  if (isFresh && hasSubjectAltNames(current.certificate, names)) return { ...current, ca };
  const { certificate, key } = issuePeer(authority, {
    names,
    nowMs,
    // Backdate the certificate by a day to allow for clock skew. The default start of validity is
    // the epoch, which mongod rejects.
    period: { notBeforeMs: nowMs - DAY_MS, notAfterMs: nowMs + VALIDITY_MS },
  });
  return { ca, certificate, key: asPkcs8(key) };
}

/**
 * Returns the operator's CA for this object from the Secret `NAME-ca-key`, which no pod mounts. It
 * creates a new CA if the Secret is missing, if the CA is due for renewal, or if the Secret was
 * restored from another object.
 */
async function keepAuthority(storage: StoredDataOptions, nowMs: number): Promise<KeyedCertificate> {
  const { owner } = storage;
  const name = `${nameOf(owner)}-ca-key`;
  const secret = await storedData(secrets, name, storage);
  if (secret.isForeign) throw nameConflict('Secret', name, owner);
  const { 'ca.crt': certificate = '', 'ca.key': key } = secret.data;
  const authority =
    key && secret.data['for'] === keyOf(owner) && !isCaDueForRenewal(certificate, nowMs)
      ? { certificate, key }
      : makeAuthority(nowMs, `${nameOf(owner)} CA ${randomBytes(4).toString('hex')}`);
  await secret.write({
    for: keyOf(owner),
    'ca.crt': authority.certificate,
    'ca.key': authority.key,
  });
  return authority;
}
