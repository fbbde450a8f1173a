// The self-signed certificates of webhooks. A successor is trusted long before it is served, so
// replicas and API servers need not switch at the same moment.
import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { parseIp } from '../../../core/api/meta/ip-address.ts';
import type { KeyedCertificate } from '../../../core/pki/certificate-authority.ts';
import {
  alternativeNames,
  authorityExtension,
  buildCertificate,
  encodeNames,
  keyId,
  subjectKeyExtension,
  subjectName,
  usageExtensions,
} from '../../../core/pki/certificate-builder.ts';

const DAY_MS = 86_400_000;
const LIFE_MS = 360 * DAY_MS;
/** The remaining validity at which a certificate gets a successor. */
const SUCCEEDED_MS = 120 * DAY_MS;
/** The remaining validity at which the successor is served instead. */
const RETIRED_MS = 60 * DAY_MS;

export interface Certificates {
  /** All trusted certificates, the oldest first. */
  readonly all: readonly KeyedCertificate[];
  readonly shown: KeyedCertificate;
}

/** Keeps the certificates that are valid for the host, and adds a successor when one is due. */
export function renewCertificates(
  known: readonly KeyedCertificate[],
  { host, nowMs }: { host: string; nowMs: number },
): Certificates {
  const leftMs = (certificate: KeyedCertificate) => endMsOf(certificate, host) - nowMs;
  const good = known.filter((certificate) => leftMs(certificate) > 0);
  const newest =
    good.findLast((certificate) => leftMs(certificate) > SUCCEEDED_MS) ?? issue(host, nowMs);
  const all = good.includes(newest) ? good : [...good, newest];
  // A successor that was only just created, as after a long downtime, is not trusted yet. So keep
  // serving the old certificate for another day.
  const isKnown = leftMs(newest) < LIFE_MS - DAY_MS;
  return {
    all,
    shown: all.find((certificate) => !isKnown || leftMs(certificate) > RETIRED_MS) ?? newest,
  };
}

/** The expiry time, or 0 for a certificate that is damaged or is for another host. */
function endMsOf({ certificate, key }: KeyedCertificate, host: string): number {
  try {
    const read = new X509Certificate(certificate);
    const name = parseIp(host) ? read.checkIP(host) : read.checkHost(host);
    return name && read.checkPrivateKey(createPrivateKey(key)) ? Date.parse(read.validTo) : 0;
  } catch {
    return 0;
  }
}

function issue(host: string, nowMs: number): KeyedCertificate {
  const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const publicKey = keys.publicKey.export({ type: 'spki', format: 'der' });
  const address = parseIp(host);
  // The subject is unique, because clients look up a trusted certificate by its subject.
  const subject = subjectName(`webhook ${keyId(publicKey).toString('hex')}`);
  const extensions = [
    ...usageExtensions(['digital signature', 'cert sign', 'server auth']),
    authorityExtension(true),
    subjectKeyExtension(keyId(publicKey)),
    alternativeNames(address ? encodeNames([], [Buffer.from(address)]) : encodeNames([host], [])),
  ];
  const validity = { notBeforeMs: 0, notAfterMs: nowMs + LIFE_MS };
  const content = { issuer: subject, subject, publicKey, extensions, ...validity };
  return {
    certificate: buildCertificate(content, keys.privateKey),
    key: keys.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}

/** As the data of a Secret: `0.crt`, `0.key`, `1.crt` … */
export function secretData(all: readonly KeyedCertificate[]): Record<string, string> {
  const encoded = (text: string) => Buffer.from(text).toString('base64');
  return Object.fromEntries(
    all.flatMap(({ certificate, key }, index) => [
      [`${index}.crt`, encoded(certificate)],
      [`${index}.key`, encoded(key)],
    ]),
  );
}

export function certificatesIn(data: Readonly<Record<string, string>> = {}): KeyedCertificate[] {
  const decoded = (name: string) => Buffer.from(data[name] ?? '', 'base64').toString();
  const names = Object.keys(data).filter((name) => name.endsWith('.crt'));
  return names.sort().map((name) => ({
    certificate: decoded(name),
    key: decoded(name.replace(/crt$/, 'key')),
  }));
}
