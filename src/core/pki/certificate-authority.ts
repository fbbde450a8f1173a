// Creates CAs, and the certificates that they issue for the components of the cluster.
import {
  createPrivateKey,
  generateKeyPairSync,
  X509Certificate,
  type KeyObject,
} from 'node:crypto';
import {
  contextTag,
  DER,
  partsOf,
  readDer,
  readOid,
  requirePart,
  type DerValue,
} from '../api/certificates/der.ts';
import { parseIp } from '../api/meta/ip-address.ts';
import {
  alternativeNames,
  authorityExtension,
  authorityKeyExtension,
  buildCertificate,
  encodeNames,
  keyId,
  SUBJECT_KEY_ID,
  subjectKeyExtension,
  subjectName,
  usageExtensions,
} from './certificate-builder.ts';

/** A certificate and its private key, both as PEM. */
export interface KeyedCertificate {
  readonly certificate: string;
  readonly key: string;
}

const YEAR_MS = 365 * 86_400_000;
const AUTHORITY_YEARS = 10;
/** The earliest plausible current time. A system clock that shows an earlier time must be wrong. */
export const EARLIEST_NOW_MS = Date.UTC(2026, 0, 1);

/**
 * Exports EC keys as SEC 1, like Kubernetes' tools, because Java clients rely on that header.
 * An early build stored them as PKCS#8.
 */
export function keyText(key: KeyObject): string {
  const type = key.asymmetricKeyType === 'ec' ? 'sec1' : 'pkcs8';
  return key.export({ type, format: 'pem' }).toString();
}

function newKeys(): { privateKey: KeyObject; publicKey: Buffer; key: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    privateKey,
    publicKey: publicKey.export({ type: 'spki', format: 'der' }),
    key: keyText(privateKey),
  };
}

/** Valid from the epoch and well into the future, so that a wrong clock locks nobody out. */
const validity = (nowMs: number) => ({
  notBeforeMs: 0,
  notAfterMs: Math.max(nowMs, EARLIEST_NOW_MS) + AUTHORITY_YEARS * YEAR_MS,
});

type Period = ReturnType<typeof validity>;

/** A self-signed CA, valid for ten years from `nowMs`. */
export function makeAuthority(nowMs: number, name: string): KeyedCertificate {
  const { privateKey, publicKey, key } = newKeys();
  const subject = subjectName(name);
  const id = keyId(publicKey);
  const extensions = [
    ...usageExtensions(['digital signature', 'cert sign', 'crl sign']),
    authorityExtension(true),
    subjectKeyExtension(id),
  ];
  const content = { issuer: subject, subject, publicKey, extensions, ...validity(nowMs) };
  const ca = { certificate: buildCertificate(content, privateKey), key };
  signers.set(ca, { subject, keyId: id, privateKey });
  return ca;
}

export interface Authority {
  /** The CA's subject in DER. */
  readonly subject: Buffer;
  readonly keyId: Buffer | undefined;
  readonly notAfterMs: number;
}

/**
 * Reads from a CA certificate (PEM) the fields needed to issue certificates with it, such as its
 * subject and key ID. Throws Error.
 */
export function readAuthority(certificate: string): Authority {
  const { raw, validTo } = new X509Certificate(certificate);
  const body = partsOf(requirePart(partsOf(readDer(raw)), 0, DER.sequence));
  // The fields of the body are: version, serial number, algorithm, issuer, validity, subject, key
  // and extensions.
  const subject = requirePart(body, 5, DER.sequence).raw;
  const wrapped = body.find(({ tag }) => tag === contextTag(3, { constructed: true }));
  const extensions = wrapped ? partsOf(wrapped).flatMap(partsOf).map(partsOf) : [];
  const isKeyId = ([oid]: readonly DerValue[]) => oid && readOid(oid) === SUBJECT_KEY_ID;
  const value = extensions.find(isKeyId)?.at(-1)?.content;
  return { subject, keyId: value && readDer(value).content, notAfterMs: Date.parse(validTo) };
}

/**
 * Caches the parsed key and certificate of each CA. OpenSSL 3 takes milliseconds to parse them, and
 * a CA issues several certificates.
 */
const signers = new WeakMap<KeyedCertificate, Signer>();

type Signer = Pick<Authority, 'subject' | 'keyId'> & { readonly privateKey: KeyObject };

function signerOf(ca: KeyedCertificate): Signer {
  const signer = signers.get(ca) ?? {
    ...readAuthority(ca.certificate),
    privateKey: createPrivateKey(ca.key),
  };
  signers.set(ca, signer);
  return signer;
}

function issue(
  ca: KeyedCertificate,
  options: {
    subject: Buffer;
    usages: readonly string[];
    names?: Buffer;
    nowMs: number;
    period?: Period;
  },
): KeyedCertificate {
  const { publicKey, key } = newKeys();
  const authority = signerOf(ca);
  const extensions = [
    ...usageExtensions(['digital signature', ...options.usages]),
    authorityExtension(false),
    ...(authority.keyId ? [authorityKeyExtension(authority.keyId)] : []),
    ...(options.names ? [alternativeNames(options.names)] : []),
  ];
  const { subject, nowMs } = options;
  const content = {
    issuer: authority.subject,
    subject,
    publicKey,
    extensions,
    ...validity(nowMs),
    ...options.period,
  };
  return { certificate: buildCertificate(content, authority.privateKey), key };
}

/** A server's certificate, for the given names and addresses; by default the API server's. */
export function issueServer(
  ca: KeyedCertificate,
  {
    names,
    nowMs,
    subject: whose = 'kube-apiserver',
  }: { names: readonly string[]; nowMs: number; subject?: string },
): KeyedCertificate {
  const subject = subjectName(whose);
  return issue(ca, { subject, usages: ['server auth'], names: namesOf(names), nowMs });
}

/** Issues a certificate for both server and client authentication. */
export function issuePeer(
  ca: KeyedCertificate,
  { names, ...times }: { names: readonly string[]; nowMs: number; period?: Period },
): KeyedCertificate {
  const usages = ['server auth', 'client auth'];
  return issue(ca, {
    subject: subjectName(names[0] ?? ''),
    usages,
    names: namesOf(names),
    ...times,
  });
}

function namesOf(names: readonly string[]): Buffer {
  const dns = names.filter((name) => parseIp(name) === undefined);
  const addresses = names.map(parseIp).filter((address) => address !== undefined);
  return encodeNames(
    dns,
    addresses.map((address) => Buffer.from(address)),
  );
}

/** A client certificate of a user in some groups (API-1102). */
export function issueClient(
  ca: KeyedCertificate,
  { user, groups, nowMs }: { user: string; groups: readonly string[]; nowMs: number },
): KeyedCertificate {
  return issue(ca, { subject: subjectName(user, groups), usages: ['client auth'], nowMs });
}
