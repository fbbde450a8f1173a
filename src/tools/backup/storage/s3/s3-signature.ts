// Signs requests to S3 and compatible services: AWS Signature Version 4, with the digest of the
// body.
import { escapeUri } from '@smithy/core/protocols';
import { Hash } from '@smithy/core/serde';
import { SignatureV4 } from '@smithy/signature-v4';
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

/** The headers to send. */
export async function signS3(
  { method, url, headers, body, digest = sha256(body), service = 's3' }: S3Request,
  { region, sessionToken, ...keys }: S3Credentials,
  nowMs: number,
): Promise<Record<string, string>> {
  const { protocol, hostname, host, pathname: path } = url;
  const signed = await new SignatureV4({
    service,
    region,
    credentials: { ...keys, ...(sessionToken !== undefined && { sessionToken }) },
    sha256: Hash.bind(null, 'sha256'),
    uriEscapePath: false,
  }).sign(
    {
      method,
      protocol,
      hostname,
      path,
      query: Object.fromEntries(url.searchParams),
      headers: { ...headers, host, 'x-amz-content-sha256': digest },
    },
    { signingDate: new Date(nowMs) },
  );
  return signed.headers;
}

/** Encodes a component of a path or a query as the signature does. */
export const encodeS3 = escapeUri;
