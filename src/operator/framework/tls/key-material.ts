// Reads and checks a certificate with its key and its CAs, as a TLS library would. Pure.
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';

/** All in PEM. */
export interface KeyMaterial {
  /** The CAs that members and clients trust. */
  readonly ca: string;
  /** The members' certificate, followed by any intermediate CAs. */
  readonly certificate: string;
  /** As PKCS#8, the only form that Java reads. */
  readonly key: string;
}

const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';
const RSA_BITS_MIN = 2048;
/** The limit on certificates in one Secret. Even a bundle of all public CAs has fewer. */
const CERTIFICATES_MAX = 200;
const CHAIN_LENGTH_MAX = 10;

export const pemBlocks = (text: string, label = 'CERTIFICATE'): string[] =>
  [...text.matchAll(new RegExp(`-----BEGIN ${label}-----[^-]+-----END ${label}-----`, 'g'))].map(
    ([block]) => `${block}\n`,
  );

/** Empty if any certificate is damaged. */
function parse(text: string): X509Certificate[] {
  try {
    return pemBlocks(text).map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}

const endOf = ({ validTo }: X509Certificate) => Date.parse(validTo);
const isSelfSigned = (certificate: X509Certificate) =>
  certificate.subject === certificate.issuer && certificate.verify(certificate.publicKey);

/** Returns the chain from the certificate to a root in `ca`, or an empty list if there is none. */
function chainOf({ ca, certificate }: Omit<KeyMaterial, 'key'>): X509Certificate[] {
  // The CA that expires last comes first, because a bundle may contain both the old and the renewed
  // certificate of one CA.
  const trusted = parse(ca).sort((a, b) => endOf(b) - endOf(a));
  const [leaf, ...intermediates] = parse(certificate);
  const chain = leaf ? [leaf] : [];
  for (const last of chain) {
    if (isSelfSigned(last)) return trusted.some(({ raw }) => raw.equals(last.raw)) ? chain : [];
    const issuer = [...trusted, ...intermediates].find(
      (candidate) =>
        candidate.ca && last.checkIssued(candidate) && last.verify(candidate.publicKey),
    );
    if (issuer && chain.length < CHAIN_LENGTH_MAX) chain.push(issuer);
  }
  return [];
}

/** The CA at the end of the certificate's chain, or an empty string. */
export const rootOf = (material: Omit<KeyMaterial, 'key'>) =>
  chainOf(material).at(-1)?.toString() ?? '';

/** When the first certificate of the chain expires. It is 0 without a chain. */
export function expiryOf(material: Omit<KeyMaterial, 'key'>): number {
  const chain = chainOf(material);
  return chain.length > 0 ? Math.min(...chain.map(endOf)) : 0;
}

/** The whole period of validity of the certificate of the chain that expires first. */
export function lifetimeMsOf(material: Omit<KeyMaterial, 'key'>): number | undefined {
  const [first] = chainOf(material).sort((a, b) => endOf(a) - endOf(b));
  return first && endOf(first) - Date.parse(first.validFrom);
}

export function hasSubjectAltNames(certificate: string, names: readonly string[]): boolean {
  const entries = parse(certificate)[0]?.subjectAltName?.split(', ') ?? [];
  return names.every(
    (name) => entries.includes(`DNS:${name}`) || entries.includes(`IP Address:${name}`),
  );
}

export const asPkcs8 = (key: string) =>
  createPrivateKey(key).export({ type: 'pkcs8', format: 'pem' }).toString();

export interface KeyMaterialRequirements {
  /** The certificate must be valid for one name of each list. */
  readonly requiredNames: readonly (readonly string[])[];
  readonly nowMs: number;
}

/**
 * Reads and checks the data of a Secret in cert-manager's layout. Returns an error message as a
 * string if the data is unusable.
 */
export function readKeyMaterial(
  data: Readonly<Record<string, string>>,
  demands: KeyMaterialRequirements,
): KeyMaterial | string {
  const missing = ['tls.crt', 'tls.key', 'ca.crt'].find((entry) => !data[entry]);
  if (missing) return `the entry ${missing} is missing`;
  const { 'tls.crt': chain = '', 'tls.key': key = '', 'ca.crt': bundle = '' } = data;
  if (pemBlocks(chain + bundle).length > CERTIFICATES_MAX) {
    return `it has more than ${CERTIFICATES_MAX} certificates`;
  }
  // The certificates are encoded again, so that a key in ca.crt is never published.
  const certificates = parse(chain);
  const authorities = parse(bundle);
  const [leaf] = certificates;
  if (!leaf || authorities.length === 0)
    return `${leaf ? 'ca.crt' : 'tls.crt'} is not a certificate in PEM`;
  const material = { ca: authorities.join(''), certificate: certificates.join('') };
  const problem =
    keyProblem(leaf, key) ?? chainProblem(chainOf(material), demands) ?? useProblem(leaf, demands);
  return problem ?? { ...material, key: asPkcs8(key) };
}

function keyProblem(leaf: X509Certificate, text: string): string | undefined {
  let key: KeyObject;
  try {
    key = createPrivateKey(text);
  } catch {
    return 'tls.key is not an unencrypted private key in PEM';
  }
  if (!leaf.checkPrivateKey(key)) return 'the key in tls.key does not match the certificate';
  const bits = key.asymmetricKeyType === 'rsa' ? key.asymmetricKeyDetails?.modulusLength : 0;
  if (key.asymmetricKeyType === 'ec' || (bits ?? 0) >= RSA_BITS_MIN) return undefined;
  return `the key must be ECDSA, or RSA with at least ${RSA_BITS_MIN} bits`;
}

function chainProblem(
  chain: readonly X509Certificate[],
  { nowMs }: KeyMaterialRequirements,
): string | undefined {
  if (chain.length === 0) return 'the certificate does not lead to a root CA in ca.crt';
  for (const [index, one] of chain.entries()) {
    const what = index === 0 ? 'the certificate' : 'a CA of the certificate';
    const from = new Date(one.validFrom);
    const to = new Date(one.validTo);
    if (to.getTime() <= nowMs) return `${what} expired at ${to.toISOString()}`;
    if (from.getTime() > nowMs) return `${what} is not valid before ${from.toISOString()}`;
  }
  return undefined;
}

function useProblem(
  leaf: X509Certificate,
  { requiredNames }: KeyMaterialRequirements,
): string | undefined {
  if (Date.parse(leaf.validFrom) === 0)
    return 'the certificate begins at the epoch, which mongod takes for an error';
  // A certificate without the extended key usage extension is valid for every use.
  const usages = leaf.keyUsage as readonly string[] | undefined;
  if (usages && !usages.includes(SERVER_AUTH))
    return 'the certificate lacks the usage "server auth"';
  const uncovered = requiredNames.find(
    (names) => !names.some((name) => leaf.checkHost(name, { subject: 'never' })),
  );
  return uncovered && `the certificate is not valid for the name ${uncovered.join(' or ')}`;
}
