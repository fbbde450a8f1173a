// The cluster's certificates, keys and administrator token. They are generated at the first start,
// and later starts read them from their files. Certificates are renewed before they expire.
import { createPrivateKey, generateKeyPairSync, randomBytes, X509Certificate } from 'node:crypto';
import { parseIp } from '../../../core/api/meta/ip-address.ts';
import type { Clock } from '../../../core/base/clock.ts';
import {
  EARLIEST_NOW_MS,
  issueClient,
  issueServer,
  keyText,
  makeAuthority,
  type KeyedCertificate,
} from '../../../core/pki/certificate-authority.ts';
import { MASTERS_GROUP } from '../api-request.ts';

/**
 * Storage for the certificate files, which the composition root provides. File names contain no
 * directories.
 */
export interface CertificateFiles {
  /** The text of a file, undefined when there is none. */
  read(name: string): Promise<string | undefined>;
  write(name: string, data: string, mode: number): Promise<void>;
}

export interface Certificates {
  /** All certificates and keys are in PEM format. */
  readonly ca: string;
  readonly caKey: string;
  readonly serverCertificate: string;
  readonly serverKey: string;
  readonly adminCertificate: string;
  readonly adminKey: string;
  readonly adminToken: string;
  /** Signs the certificates of proxies in front of the server. */
  readonly frontProxyCa: string;
  /** The client certificate of the front proxy. */
  readonly frontProxyCertificate: string;
  readonly frontProxyKey: string;
  /** Signs service account tokens. */
  readonly serviceAccountKey: string;
}

export interface CertificateOptions {
  readonly files: CertificateFiles;
  readonly clock: Clock;
  /** Names and addresses of the server besides the standard ones. */
  readonly names: readonly string[];
}

const DAY_MS = 86_400_000;
/** Certificates with less time left than this are renewed. */
const RENEW_BEFORE_MS = 30 * DAY_MS;
/** The user of the generated kubeconfig (API-1104). */
const ADMINISTRATOR = 'kubernetes-admin';
/** The name in the certificate of a proxy in front of the server. */
export const FRONT_PROXY = 'front-proxy-client';
const SECRET_MODE = 0o600;
const PUBLIC_MODE = 0o644;

/** Names that the server's certificate always carries (API-1101). */
export const SERVER_NAMES: readonly string[] = [
  'localhost',
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
  '127.0.0.1',
  '::1',
  '10.96.0.1',
];

async function readPair(
  files: CertificateFiles,
  name: string,
): Promise<KeyedCertificate | undefined> {
  const [certificate, key] = await Promise.all([
    files.read(`${name}.crt`),
    files.read(`${name}.key`),
  ]);
  return certificate !== undefined && key !== undefined ? { certificate, key } : undefined;
}

async function writePair(files: CertificateFiles, name: string, pair: KeyedCertificate) {
  await files.write(`${name}.key`, pair.key, SECRET_MODE);
  await files.write(`${name}.crt`, pair.certificate, PUBLIC_MODE);
}

interface Wanted {
  readonly issuer: string | undefined;
  readonly names: readonly string[];
  readonly nowMs: number;
}

/**
 * True if the certificate can be parsed, is signed by `issuer`, covers all `names`, is already
 * valid and is not about to expire.
 */
function isUsable(pem: string, { issuer, names, nowMs }: Wanted): boolean {
  try {
    const certificate = new X509Certificate(pem);
    if (Date.parse(certificate.validTo) - nowMs < RENEW_BEFORE_MS) return false;
    // Replace a certificate that is not valid yet. Either an early build issued it while the clock
    // was ahead, or the clock is behind now.
    if (Date.parse(certificate.validFrom) > nowMs && nowMs >= EARLIEST_NOW_MS) return false;
    if (issuer !== undefined && !certificate.verify(new X509Certificate(issuer).publicKey)) {
      return false;
    }
    return names.every((name) =>
      parseIp(name) ? certificate.checkIP(name) : certificate.checkHost(name),
    );
  } catch {
    return false;
  }
}

/** True if the key matches the certificate. A mismatch would fail the first connection. */
function isOfKey({ certificate, key }: KeyedCertificate): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

async function storedOrNew(
  files: CertificateFiles,
  name: string,
  { make, wanted }: { make: () => KeyedCertificate; wanted: Wanted },
): Promise<KeyedCertificate> {
  const stored = await readPair(files, name);
  const isLeaf = wanted.issuer !== undefined;
  if (stored && isUsable(stored.certificate, wanted) && (!isLeaf || isOfKey(stored))) return stored;
  const made = make();
  await writePair(files, name, made);
  return made;
}

async function secretOrNew(files: CertificateFiles, name: string, make: () => string) {
  const stored = (await files.read(name))?.trim();
  if (stored !== undefined && stored !== '') return stored;
  const made = make();
  await files.write(name, `${made}\n`, SECRET_MODE);
  return made;
}

function newSigningKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString().trim();
}

/**
 * Reads the certificates, keys and tokens, and creates the missing ones. A certificate is replaced
 * if it is nearly expired, is signed by another CA or lacks a name.
 */
export async function ensureCertificates({
  files,
  clock,
  names,
}: CertificateOptions): Promise<Certificates> {
  const nowMs = clock.now();
  const serverNames = [...new Set([...SERVER_NAMES, ...names])];
  const authority = (name: string, subject: string) =>
    storedOrNew(files, name, {
      make: () => makeAuthority(nowMs, subject),
      wanted: { issuer: undefined, names: [], nowMs },
    });
  const [ca, frontProxyCa, adminToken, serviceAccountKey] = await Promise.all([
    authority('ca', 'ordinal-ca'),
    authority('front-proxy-ca', 'ordinal-front-proxy-ca'),
    secretOrNew(files, 'admin.token', () => randomBytes(32).toString('hex')),
    secretOrNew(files, 'service-account.key', newSigningKey),
  ]);
  const [server, admin, frontProxy] = await Promise.all([
    storedOrNew(files, 'apiserver', {
      make: () => issueServer(ca, { names: serverNames, nowMs }),
      wanted: { issuer: ca.certificate, names: serverNames, nowMs },
    }),
    storedOrNew(files, 'admin', {
      make: () => issueClient(ca, { user: ADMINISTRATOR, groups: [MASTERS_GROUP], nowMs }),
      wanted: { issuer: ca.certificate, names: [], nowMs },
    }),
    storedOrNew(files, 'front-proxy-client', {
      make: () => issueClient(frontProxyCa, { user: FRONT_PROXY, groups: [], nowMs }),
      wanted: { issuer: frontProxyCa.certificate, names: [], nowMs },
    }),
  ]);
  return {
    ca: ca.certificate,
    caKey: ca.key,
    serverCertificate: server.certificate,
    serverKey: server.key,
    adminCertificate: admin.certificate,
    adminKey: keyText(createPrivateKey(admin.key)),
    frontProxyCa: frontProxyCa.certificate,
    frontProxyCertificate: frontProxy.certificate,
    frontProxyKey: frontProxy.key,
    adminToken,
    serviceAccountKey,
  };
}
