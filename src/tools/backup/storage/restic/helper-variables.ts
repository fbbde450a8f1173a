// Chooses the credentials and settings with which a helper pod reaches the repository of one
// namespace. Anyone who controls the pod's namespace can read them.
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import { secrets, serviceAccounts } from '../../../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import { NAMESPACE_ACCESS_NAME, RESTIC } from '../../plan/restic-names.ts';
import { s3Settings, type S3AccessKeys } from '../s3/s3-settings.ts';
import { withInlinedFileContents, type ResticVariables } from './file-variables.ts';
import { requestTemporaryKeys } from './limited-keys.ts';
import { bucketOf, parseLocation, volumeRepository } from './location.ts';
import type { Repositories } from './repositories.ts';

const SETTINGS =
  /^(AWS_(DEFAULT_)?REGION|AZURE_(ACCOUNT_NAME|ENDPOINT_SUFFIX)|GOOGLE_PROJECT_ID|RESTIC_(CACERT|COMPRESSION|PACK_SIZE|READ_CONCURRENCY))$/;
/** By the backend that they are for. */
const CREDENTIALS: Readonly<Record<string, RegExp>> = {
  s3: /^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|CREDENTIAL_EXPIRATION)$/,
  azure: /^AZURE_(ACCOUNT_(KEY|SAS)|CLIENT_(ID|SECRET)|TENANT_ID)$/,
  gs: /^GOOGLE_(APPLICATION_CREDENTIALS|ACCESS_TOKEN)$/,
  b2: /^B2_ACCOUNT_(ID|KEY)$/,
  swift: /^(OS|ST)_[A-Z_]+$/,
  rest: /^RESTIC_REST_(USERNAME|PASSWORD)$/,
};
/**
 * Variables that belong to the credentials, and are passed on only together with the credentials.
 */
const COMPANIONS = /^RESTIC_(TLS_CLIENT_CERT|AWS_ASSUME_ROLE_[A-Z_]+)$/;
const PROXIES = /^(HTTPS?|NO)_PROXY$/i;

export interface HelperAccessRequest {
  readonly client: Client;
  /** The namespace of the helper pod. */
  readonly namespace: string;
  /** The namespace whose repository it needs. */
  readonly owner: string;
}

export interface HelperVariables {
  readonly variables: ResticVariables;
  /** Where the credentials are from, and what to do if the storage refuses them. */
  readonly advice: string;
}

type Location = Pick<Repositories, 'base' | 'environment' | 'work' | 'keyOf'>;

/**
 * Returns the environment for restic in a helper pod. Throws OrdinalError `ORD_RESTIC` rather than
 * pass on credentials that give access to other backups.
 */
export async function helperVariables(
  location: Location,
  access: HelperAccessRequest,
): Promise<HelperVariables> {
  const { base, environment } = location;
  const inPods = environment['ORDINAL_RESTIC_IN_PODS'];
  const { variables: credentials, advice } = await credentialsFor(location, access);
  const variables = {
    ...(await withInlinedFileContents(picked(environment, SETTINGS))),
    // If this command runs in a pod, it shares the network with its helper pods, so they get its
    // proxy settings.
    ...(environment['KUBERNETES_SERVICE_HOST'] && proxyVariables(location)),
    ...credentials,
    RESTIC_PASSWORD: location.keyOf(access.owner),
    RESTIC_REPOSITORY: volumeRepository(
      inPods ? parseLocation(RESTIC + inPods.replace(RESTIC, '')).base : base,
      access.owner,
    ),
  };
  return { variables, advice };
}

/** Undefined if this machine has no proxy, or one with a password that is not to be shared. */
export function proxyVariables({ environment, work }: Location): ResticVariables | undefined {
  const addresses = Object.values(picked(environment, /^HTTPS?_PROXY$/i));
  const isSecret = addresses.some((address) => address.includes('@')) && !work.shareCredentials;
  return addresses.length === 0 || isSecret ? undefined : picked(environment, PROXIES);
}

async function credentialsFor(
  { base, environment, work }: Location,
  { client, namespace, owner }: HelperAccessRequest,
): Promise<HelperVariables> {
  const credentials = CREDENTIALS[base.split(':')[0]!]!;
  const unlessHidden = ignoring(isNotFoundOrForbidden);
  for (const place of new Set([owner, namespace])) {
    const name = { namespace: place, name: NAMESPACE_ACCESS_NAME };
    const secret = await client.resource(secrets).get(name).catch(unlessHidden);
    if (!secret) continue;
    const values = Object.entries(secret.data ?? {}).map(
      ([key, value]) => [key, Buffer.from(value, 'base64').toString().trim()] as const,
    );
    const variables = picked(
      Object.fromEntries(values),
      credentials,
      COMPANIONS,
      SETTINGS,
      PROXIES,
    );
    return { variables, advice: `check the Secret ${NAMESPACE_ACCESS_NAME} in namespace ${place}` };
  }
  const account = await client
    .resource(serviceAccounts)
    .get({ namespace, name: NAMESPACE_ACCESS_NAME })
    .catch(unlessHidden);
  const ofAccount = `check that the storage trusts the ServiceAccount ${namespace}/${NAMESPACE_ACCESS_NAME} of this cluster, or use keys with --share-credentials`;
  if (account && !work.shareCredentials) return { variables: {}, advice: ofAccount };
  const prefix = bucketOf(volumeRepository(base, owner));
  const s3 = prefix && (await s3Settings(environment).catch(() => undefined));
  const keys = s3 && { ...(await s3.credentials()), region: s3.region };
  const own = { ...picked(environment, credentials), ...(keys && variablesOf(keys)) };
  const companions = work.shareCredentials
    ? await withInlinedFileContents(picked(environment, COMPANIONS))
    : {};
  // There are no keys to pass on, so this machine uses a cloud identity. The nodes may have such an
  // identity too.
  if (Object.keys(own).every((name) => /^AZURE_(CLIENT|TENANT)_ID$/.test(name))) {
    const ofNode = `create the ServiceAccount ${NAMESPACE_ACCESS_NAME} with a workload identity in namespace ${namespace}, because this command has no keys that it could pass on`;
    return account
      ? { variables: companions, advice: ofAccount }
      : { variables: { ...own, ...companions }, advice: ofNode };
  }
  if (work.shareCredentials) {
    const variables = { ...(await withInlinedFileContents(own)), ...companions };
    return { variables, advice: 'check that your credentials reach that repository' };
  }
  if (!prefix || !keys) throw notShared(namespace, 'they cannot be limited to its repository');
  const tls = await withInlinedFileContents(
    picked(environment, /^RESTIC_(CACERT|TLS_CLIENT_CERT)$/),
  );
  const limited = await requestTemporaryKeys(prefix, {
    keys,
    environment: { ...environment, ...tls },
  }).catch((error: unknown) => {
    throw notShared(namespace, `the storage has issued no limited ones (${errorMessage(error)})`);
  });
  const advice = `a client certificate or a role to assume needs the Secret ${NAMESPACE_ACCESS_NAME} or --share-credentials`;
  return { variables: variablesOf(limited), advice };
}

function notShared(namespace: string, reason: string): OrdinalError {
  const message = `your storage credentials would let whoever controls namespace ${namespace} delete other backups, and ${reason}`;
  const action = `create the Secret ${NAMESPACE_ACCESS_NAME} there, with credentials for that namespace's repository only, or add --share-credentials`;
  return new OrdinalError('ORD_RESTIC', message, { action });
}

const variablesOf = (keys: S3AccessKeys): ResticVariables => ({
  AWS_ACCESS_KEY_ID: keys.accessKeyId,
  AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
  ...(keys.sessionToken && { AWS_SESSION_TOKEN: keys.sessionToken }),
  ...(keys.expiration && { AWS_CREDENTIAL_EXPIRATION: keys.expiration.toISOString() }),
});

function picked(environment: Environment, ...patterns: RegExp[]): ResticVariables {
  const entries = Object.entries(environment).flatMap(([name, value]) =>
    value && patterns.some((pattern) => pattern.test(name)) ? [[name, value] as const] : [],
  );
  return Object.fromEntries(entries);
}
