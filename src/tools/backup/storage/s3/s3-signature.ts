// Signs requests to S3 and compatible services: AWS Signature Version 4, with the digest of the
// body.
import { createHmac } from 'node:crypto';
import { sha256 } from '../../format/backup-format.ts';

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
  readonly region: string;
}

export interface S3Request {
  readonly method: string;
  /** The URL, with its path and query encoded exactly as they are sent. */
  readonly url: URL;
  /** The headers, with lower-case names. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  /** The SHA-256 digest of a body that is sent in place of `body`. */
  readonly digest?: string | undefined;
  /** Default: `s3`. */
  readonly service?: string;
}

const hmac = (key: Buffer | string, text: string) =>
  createHmac('sha256', key).update(text).digest();

/** The headers to send. */
export function signS3(
  { method, url, headers, body, digest = sha256(body), service = 's3' }: S3Request,
  credentials: S3Credentials,
  nowMs: number,
): Record<string, string> {
  const { accessKeyId, secretAccessKey, sessionToken, region } = credentials;
  const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d{3}/g, '');
  const day = time.slice(0, 8);
  const signed: Record<string, string> = {
    ...headers,
    host: url.host,
    'x-amz-content-sha256': digest,
    'x-amz-date': time,
    ...(sessionToken === undefined ? {} : { 'x-amz-security-token': sessionToken }),
  };
  const names = Object.keys(signed).toSorted();
  const canonical = [
    method,
    url.pathname,
    url.search.slice(1).split('&').toSorted().join('&'),
    ...names.map((name) => `${name}:${signed[name]?.trim()}`),
    '',
    names.join(';'),
    digest,
  ].join('\n');
  const scope = `${day}/${region}/${service}/aws4_request`;
  const text = ['AWS4-HMAC-SHA256', time, scope, sha256(canonical)].join('\n');
  const key = [day, region, service, 'aws4_request'].reduce<Buffer | string>(
    hmac,
    `AWS4${secretAccessKey}`,
  );
  const signature = hmac(key, text).toString('hex');
  const credential = `Credential=${accessKeyId}/${scope}`;
  const authorization = `AWS4-HMAC-SHA256 ${credential}, SignedHeaders=${names.join(';')}, Signature=${signature}`;
  return { ...signed, authorization };
}

/**
 * Encodes a path or query component for the signature: every character except letters, digits and
 * `-._~` becomes %XX.
 */
export function encodeS3(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
