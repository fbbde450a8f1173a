// The certificates of webhooks. Each vouches for itself. A successor is trusted long before it is
// shown, so no replica and no API server has to learn of it at a certain moment.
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
/** With so much life left a certificate gets a successor, */
const SUCCEEDED_MS = 120 * DAY_MS;
/** and with so much the successor is shown. */
const RETIRED_MS = 60 * DAY_MS;

export interface Certificates {
  /** All that are trusted, the oldest first. */
  readonly all: readonly KeyedCertificate[];
  readonly shown: KeyedCertificate;
}

/** Keeps those that are good for the host, and adds a new one when it is time. */
export function renew(
  known: readonly KeyedCertificate[],
  { host, nowMs }: { host: string; nowMs: number },
): Certificates {
  const leftMs = (one: KeyedCertificate) => endMsOf(one, host) - nowMs;
  const good = known.filter((one) => leftMs(one) > 0);
  const newest = good.findLast((one) => leftMs(one) > SUCCEEDED_MS) ?? issue(host, nowMs);
  const all = good.includes(newest) ? good : [...good, newest];
  // After a long pause the successor is new itself: the old one is shown for a day more.
  const isKnown = leftMs(newest) < LIFE_MS - DAY_MS;
  return { all, shown: all.find((one) => !isKnown || leftMs(one) > RETIRED_MS) ?? newest };
}

/** 0 for what is of no use: damaged, or for another host. */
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
  // Of its own: clients find the one that they trust by its name.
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
