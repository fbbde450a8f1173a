// The flags of kube-apiserver that name certificates, keys and tokens.
import { createPrivateKey, createPublicKey, X509Certificate, type KeyObject } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '../../core/base/errors.ts';
import {
  issueServer,
  makeAuthority,
  type KeyedCertificate,
} from '../../core/pki/certificate-authority.ts';
import type { UserInfo } from '../apiserver/api-request.ts';
import { SERVER_NAMES } from '../apiserver/identity/certificates.ts';
import type { ApiServerSettings } from '../embedded/api-server-settings.ts';
import { flagError, readFlagFile, type Flags } from './flags.ts';

/** Turns what OpenSSL throws into an error that names the flag. */
function parsed<T>(name: string, what: string, parse: () => T): T {
  try {
    return parse();
  } catch (cause) {
    throw flagError(name, `does not contain ${what} in PEM format: ${errorMessage(cause)}`, cause);
  }
}

/**
 * The certificate of the secure port. If the flags name none, one is created in `--cert-dir`, as
 * kube-apiserver does.
 */
export function readServingCertificate(flags: Flags, host: string): KeyedCertificate {
  const certificate = flags.file('tls-cert-file');
  const key = flags.file('tls-private-key-file');
  const directory = flags.text('cert-dir');
  if (certificate !== undefined && key !== undefined) {
    return checkedPair({ certificate, key }, ['tls-cert-file', 'tls-private-key-file']);
  }
  if (certificate !== undefined) throw flagError('tls-cert-file', 'needs --tls-private-key-file');
  if (key !== undefined) throw flagError('tls-private-key-file', 'needs --tls-cert-file');
  if (directory === undefined) throw flagError('cert-dir', 'or --tls-cert-file is required');
  const paths = {
    certificate: join(directory, 'apiserver.crt'),
    key: join(directory, 'apiserver.key'),
  };
  if (!existsSync(paths.certificate) && !existsSync(paths.key)) {
    createSelfSigned({ directory, ...paths }, host);
  }
  const read = (path: string) => readFlagFile('cert-dir', path);
  const pair = { certificate: read(paths.certificate), key: read(paths.key) };
  return checkedPair(pair, ['cert-dir', 'cert-dir']);
}

function checkedPair(
  pair: KeyedCertificate,
  [certificateFlag, keyFlag]: readonly [string, string],
): KeyedCertificate {
  const { certificate, key } = pair;
  const x509 = parsed(certificateFlag, 'a certificate', () => new X509Certificate(certificate));
  if (x509.checkPrivateKey(parsed(keyFlag, 'a private key', () => createPrivateKey(key)))) {
    return pair;
  }
  throw flagError(keyFlag, 'has a private key that does not belong to the certificate');
}

function createSelfSigned(
  paths: Record<'directory' | 'certificate' | 'key', string>,
  host: string,
): void {
  const nowMs = Date.now();
  const authority = makeAuthority(nowMs, 'localhost-ca');
  const names = [...new Set([...SERVER_NAMES, host])];
  const { certificate, key } = issueServer(authority, { names, nowMs });
  try {
    mkdirSync(paths.directory, { recursive: true });
    writeFileSync(paths.key, key, { mode: 0o600 });
    writeFileSync(paths.certificate, certificate + authority.certificate);
  } catch (cause) {
    throw flagError('cert-dir', `is not writable: ${errorMessage(cause)}`, cause);
  }
}

/** The certificate authorities of clients, such as those that envtest's `AddUser` creates. */
export function readClientCa(flags: Flags): string | undefined {
  const bundle = flags.file('client-ca-file');
  if (bundle === undefined) return undefined;
  parsed('client-ca-file', 'a certificate', () => new X509Certificate(bundle));
  return bundle;
}

/** Each line is `token,user,uid`, optionally followed by `,"group,group"`. */
export function readTokens(flags: Flags): [token: string, user: UserInfo][] {
  const lines = (flags.file('token-auth-file') ?? '').split(/\r?\n/);
  return lines.flatMap((line, index): [string, UserInfo][] => {
    if (line.trim() === '') return [];
    const [token, name, uid, groups = ''] = csvFields(line);
    if (!token || name === undefined || uid === undefined) {
      throw flagError('token-auth-file', `needs a token, a user and a uid in line ${index + 1}`);
    }
    return [[token, { name, uid, groups: groups === '' ? [] : groups.split(',') }]];
  });
}

function csvFields(line: string): string[] {
  const fields = `,${line}`.matchAll(/,(?:"((?:[^"]|"")*)"|([^,]*))/g);
  return Array.from(fields, ([, quoted, plain = '']) => quoted?.replaceAll('""', '"') ?? plain);
}

/**
 * Reads the flags for signing ServiceAccount tokens. If they are missing, Ordinal's own key and
 * issuer are used.
 */
export function readServiceAccountFlags(flags: Flags): ApiServerSettings['serviceAccounts'] {
  const [issuer, ...otherIssuers] = flags.all('service-account-issuer');
  for (const other of otherIssuers) {
    flags.ignore(`service-account-issuer=${other}`, 'only the first issuer is accepted');
  }
  const signing = readSigningKey(flags);
  const name = 'service-account-key-file';
  for (const path of flags.all(name)) {
    const text = readFlagFile(name, path);
    const publicKey = parsed(name, 'a key', () => createPublicKey(text));
    if (signing?.publicKey.equals(publicKey)) continue;
    flags.ignore(`${name}=${path}`, 'tokens are verified only with the key that signs them');
  }
  const audiences = flags.list('api-audiences');
  return { issuer, key: signing?.pem, audiences: audiences.length > 0 ? audiences : undefined };
}

function readSigningKey(flags: Flags): { pem: string; publicKey: KeyObject } | undefined {
  const name = 'service-account-signing-key-file';
  const pem = flags.file(name);
  if (pem === undefined) return undefined;
  const key = parsed(name, 'a private key', () => createPrivateKey(pem));
  const isP256 = key.asymmetricKeyDetails?.namedCurve === 'prime256v1';
  if (isP256 || key.asymmetricKeyType === 'rsa') return { pem, publicKey: createPublicKey(key) };
  flags.ignore(name, 'only RSA and P-256 keys are supported');
  return undefined;
}
