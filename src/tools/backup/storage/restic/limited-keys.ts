// Asks the security token service for temporary S3 keys that reach only one repository.
import { rootCertificates } from 'node:tls';
import { systemClock } from '../../../../core/base/clock.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import { readStreamUpTo } from '../../format/bounded-read.ts';
import { createS3Dispatcher, xmlValuesOf } from '../s3/s3-client.ts';
import type { S3AccessKeys } from '../s3/s3-settings.ts';
import { encodeS3, signS3, type S3Credentials } from '../s3/s3-signature.ts';

/** The lifetime of the keys, which is the longest that all supported services grant. */
const VALID_SECONDS = 12 * 3600;
const REQUEST_MS_MAX = 30_000;
const RESPONSE_BYTES_MAX = 2 ** 20;

export interface BucketPrefix {
  readonly endpoint: string;
  readonly bucket: string;
  readonly prefix: string;
}

function policyFor({ bucket, prefix }: BucketPrefix, partition: string) {
  const arn = `arn:${partition}:s3:::${bucket}`;
  const allow = (Action: string[], Resource: string) => ({ Effect: 'Allow', Action, Resource });
  const Statement = [
    allow(['s3:GetObject', 's3:PutObject', 's3:DeleteObject'], `${arn}/${prefix}/*`),
    allow(['s3:GetBucketLocation'], arn),
    { ...allow(['s3:ListBucket'], arn), Condition: { StringLike: { 's3:prefix': `${prefix}/*` } } },
  ];
  return { Version: '2012-10-17', Statement };
}

const partitionOf = (place: string) =>
  place.includes('.com.cn') ? 'aws-cn' : place.includes('us-gov-') ? 'aws-us-gov' : 'aws';

function tlsOf({ RESTIC_CACERT: ca, RESTIC_TLS_CLIENT_CERT: own }: Environment) {
  return { ...(ca && { ca: [...rootCertificates, ca] }), ...(own && { cert: own, key: own }) };
}

/**
 * Requests the temporary keys. In `environment`, restic's file variables must hold contents, not
 * paths. Throws an Error with the service's reason.
 */
export async function requestTemporaryKeys(
  wanted: BucketPrefix,
  { keys, environment }: { keys: S3Credentials; environment: Environment },
): Promise<S3AccessKeys> {
  const amazon = /\.(amazonaws\.com(\.cn)?)$/.exec(wanted.endpoint);
  const own = amazon ? `https://sts.${keys.region}.${amazon[1]}` : wanted.endpoint;
  const url = new URL(environment['AWS_ENDPOINT_URL_STS'] || own);
  const parameters = {
    // With `AssumeRole`, MinIO needs no role: it starts from the user's own permissions.
    ...(amazon ? { Action: 'GetFederationToken', Name: 'ordinal' } : { Action: 'AssumeRole' }),
    Version: '2011-06-15',
    DurationSeconds: `${VALID_SECONDS}`,
    Policy: JSON.stringify(
      policyFor(wanted, amazon ? partitionOf(`${wanted.endpoint}.${keys.region}`) : 'aws'),
    ),
  };
  const form = Object.entries(parameters).map(([name, value]) => `${name}=${encodeS3(value)}`);
  const method = 'POST';
  const body = Buffer.from(form.join('&'));
  const type = { 'content-type': 'application/x-www-form-urlencoded' };
  const request = { method, url, headers: type, body, service: 'sts' };
  const dispatcher = await createS3Dispatcher(url, environment, tlsOf(environment));
  try {
    const response = await dispatcher.request({
      origin: url.origin,
      path: url.pathname,
      method,
      body,
      headers: await signS3(request, keys, systemClock.now()),
      signal: AbortSignal.timeout(REQUEST_MS_MAX),
    });
    const xml = (await readStreamUpTo(response.body, RESPONSE_BYTES_MAX))?.toString() ?? '';
    const [accessKeyId, secretAccessKey, sessionToken, end, message] = [
      'AccessKeyId',
      'SecretAccessKey',
      'SessionToken',
      'Expiration',
      'Message',
    ].map((name) => xmlValuesOf(xml, name)[0]);
    if (accessKeyId && secretAccessKey && sessionToken)
      return {
        accessKeyId,
        secretAccessKey,
        sessionToken,
        expiration: end ? new Date(end) : undefined,
      };
    throw new Error(message?.slice(0, 300) ?? `HTTP status ${response.statusCode}`);
  } finally {
    await dispatcher.destroy();
  }
}
