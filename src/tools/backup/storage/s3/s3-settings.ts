// Finds the credentials, the region and the endpoint for S3 where the AWS CLI looks for them. The
// AWS SDK is loaded only for profiles and web identity.
import { join } from 'node:path';
import { systemClock } from '../../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import type { S3Credentials } from './s3-signature.ts';

export type S3AccessKeys = Omit<S3Credentials, 'region'> & {
  readonly expiration?: Date | undefined;
};
type Provider = () => Promise<S3AccessKeys>;

export interface S3Settings {
  readonly region: string;
  /** The URL of an S3-compatible service. Absent for Amazon S3. */
  readonly endpoint?: string | undefined;
  /** Has the proxy variables. */
  readonly environment: Environment;
  /** Call it for each request, because temporary credentials expire during a long backup. */
  readonly credentials: () => Promise<S3AccessKeys>;
}

/** Temporary credentials are renewed this long before they expire. */
const RENEWAL_MS = 5 * 60_000;
const STS_TIMEOUTS = {
  connectionTimeout: 10_000,
  requestTimeout: 30_000,
  throwOnRequestTimeout: true,
};

const HOW_TO_CONFIGURE =
  'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE';

/** Throws OrdinalError `ORD_S3` if no credentials are configured. */
export async function s3Settings(environment: Environment): Promise<S3Settings> {
  const variable = (name: string) => environment[name] || undefined;
  const keys = keysOf(environment);
  const hasAll =
    keys &&
    (variable('AWS_REGION') ?? variable('AWS_DEFAULT_REGION')) &&
    (variable('AWS_ENDPOINT_URL_S3') ?? variable('AWS_ENDPOINT_URL'));
  const profile = hasAll && !variable('AWS_PROFILE') ? undefined : await profileOf(environment);
  const region =
    variable('AWS_REGION') ??
    variable('AWS_DEFAULT_REGION') ??
    profile?.values['region'] ??
    'us-east-1';
  const endpointFor = (service: string) =>
    variable(`AWS_ENDPOINT_URL_${service}`) ??
    variable('AWS_ENDPOINT_URL') ??
    profile?.services?.[`${service.toLowerCase()}.endpoint_url`] ??
    profile?.values['endpoint_url'];
  const settings = { region, endpoint: endpointFor('S3'), environment };
  if (keys) return { ...settings, credentials: async () => keys };

  const endpoint = endpointFor('STS');
  const clientConfig = { region, requestHandler: STS_TIMEOUTS, ...(endpoint && { endpoint }) };
  const webIdentityTokenFile = variable('AWS_WEB_IDENTITY_TOKEN_FILE');
  const roleArn = variable('AWS_ROLE_ARN');
  if (webIdentityTokenFile && roleArn && !variable('AWS_PROFILE')) {
    const { fromTokenFile } = await import('./aws-providers.ts');
    const roleSessionName = variable('AWS_ROLE_SESSION_NAME') ?? 'ordinal-backup';
    const provider = fromTokenFile({
      webIdentityTokenFile,
      roleArn,
      roleSessionName,
      clientConfig,
    });
    return { ...settings, credentials: renewing(provider, `the role ${roleArn}`) };
  }
  if (!profile) {
    throw new OrdinalError('ORD_S3', 'there are no credentials for S3', {
      action: HOW_TO_CONFIGURE,
    });
  }
  const { fromIni } = await import('./aws-providers.ts');
  const provider = fromIni({ ...profile.files, profile: profile.name, clientConfig });
  return { ...settings, credentials: renewing(provider, `the AWS profile ${profile.name}`) };
}

function keysOf(environment: Environment): S3AccessKeys | undefined {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = environment;
  if (!accessKeyId || !secretAccessKey) return undefined;
  return {
    accessKeyId,
    secretAccessKey,
    sessionToken: environment['AWS_SESSION_TOKEN'] || undefined,
  };
}

/** Reads only the files that `environment` leads to. Throws if a named profile is missing. */
async function profileOf(environment: Environment) {
  const {
    AWS_PROFILE: named,
    AWS_CONFIG_FILE: config,
    AWS_SHARED_CREDENTIALS_FILE: keys,
  } = environment;
  const home = environment['HOME'] || environment['USERPROFILE'];
  const inHome = (file: string) => (home ? join(home, '.aws', file) : '');
  const files = {
    configFilepath: config || inHome('config'),
    filepath: keys || inHome('credentials'),
  };
  const { parseKnownFiles } = await import('./aws-providers.ts');
  const name = named || 'default';
  const sections = await parseKnownFiles(files);
  const values = sections[name];
  if (values) return { name, files, values, services: sections[`services.${values['services']}`] };
  if (!named) return undefined;
  const action = 'check AWS_PROFILE, ~/.aws/config and ~/.aws/credentials';
  throw new OrdinalError('ORD_S3', `the AWS profile ${name} does not exist`, { action });
}

function renewing(provider: Provider, source: string): () => Promise<S3AccessKeys> {
  let current: Awaited<ReturnType<Provider>> | undefined;
  let pending: ReturnType<Provider> | undefined;
  return async () => {
    const expiresMs = current?.expiration?.getTime() ?? Infinity;
    if (current && expiresMs - systemClock.now() > RENEWAL_MS) return current;
    try {
      current = await (pending ??= provider().finally(() => (pending = undefined)));
      return current;
    } catch (cause) {
      const message = `cannot get S3 credentials from ${source}: ${errorMessage(cause)}`;
      throw new OrdinalError('ORD_S3', message, { cause });
    }
  };
}
