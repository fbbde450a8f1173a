// Decides what a helper pod gets to reach the repository of one namespace. Whoever controls its
// namespace can read all of that.
import { readFile } from 'node:fs/promises';
import { ignoring, isHidden } from '../../../core/api/meta/status-error.ts';
import { secrets, serviceAccounts } from '../../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import type { Environment } from '../../../core/client/connection/proxy.ts';
import { OWN_ACCESS, RESTIC } from '../plan/restic-names.ts';
import { s3Settings } from '../storage/s3/s3-settings.ts';
import { limitedKeys } from './limited-keys.ts';
import { bucketOf, parseLocation, volumeRepository } from './location.ts';
import type { Repositories } from './repositories.ts';

export type Variables = Readonly<Record<string, string>>;

/** For restic, these name a file. Here they have its content. */
export const FILE_VARIABLES = ['RESTIC_CACERT', 'GOOGLE_APPLICATION_CREDENTIALS'];

const SETTINGS =
  /^(AWS_(DEFAULT_)?REGION|AZURE_(ACCOUNT_NAME|ENDPOINT_SUFFIX)|GOOGLE_PROJECT_ID|RESTIC_(CACERT|COMPRESSION|PACK_SIZE|READ_CONCURRENCY))$/;
/** By the backend that they are for. */
const CREDENTIALS: Readonly<Record<string, RegExp>> = {
  s3: /^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN)$/,
  azure: /^AZURE_(ACCOUNT_(KEY|SAS)|CLIENT_(ID|SECRET)|TENANT_ID)$/,
  gs: /^GOOGLE_(APPLICATION_CREDENTIALS|ACCESS_TOKEN)$/,
  b2: /^B2_ACCOUNT_(ID|KEY)$/,
  swift: /^(OS|ST)_[A-Z_]+$/,
  rest: /^RESTIC_REST_(USERNAME|PASSWORD)$/,
};
const PROXIES = /^(HTTPS?|NO)_PROXY$/;

export interface Access {
  readonly client: Client;
  /** Of the helper pod. */
  readonly namespace: string;
  /** The namespace whose repository it needs. */
  readonly owner: string;
}

/** Throws OrdinalError `ORD_RESTIC` rather than pass on credentials that reach other backups. */
export async function helperVariables(
  repositories: Repositories,
  access: Access,
): Promise<Variables> {
  const { base, environment } = repositories;
  const inPods = environment['ORDINAL_RESTIC_IN_PODS'];
  return {
    ...(await withFiles(picked(environment, SETTINGS))),
    ...(await credentialsFor(repositories, access)),
    RESTIC_REPOSITORY: volumeRepository(
      inPods ? parseLocation(RESTIC + inPods.replace(RESTIC, '')).base : base,
      access.owner,
    ),
    RESTIC_PASSWORD: repositories.keyOf(access.owner),
    ...repositories.hintFor(access.owner, 'namespace'),
  };
}

async function credentialsFor(
  { base, environment, work }: Repositories,
  { client, namespace, owner }: Access,
): Promise<Variables> {
  const credentials = CREDENTIALS[base.split(':')[0]!]!;
  const unlessHidden = ignoring(isHidden);
  for (const one of new Set([owner, namespace])) {
    const name = { namespace: one, name: OWN_ACCESS };
    const secret = await client.resource(secrets).get(name).catch(unlessHidden);
    if (!secret) continue;
    const values = Object.entries(secret.data ?? {}).map(
      ([key, value]) => [key, Buffer.from(value, 'base64').toString().trim()] as const,
    );
    return picked(Object.fromEntries(values), credentials, SETTINGS, PROXIES);
  }
  const account = { namespace, name: OWN_ACCESS };
  if (await client.resource(serviceAccounts).get(account).catch(unlessHidden)) return {};
  const prefix = bucketOf(volumeRepository(base, owner));
  const s3 = prefix && (await s3Settings(environment).catch(() => undefined));
  const keys = s3 && { ...(await s3.credentials()), region: s3.region };
  const own = keys ? variablesOf(keys) : await withFiles(picked(environment, credentials));
  // Without any, this machine has an identity of its own, and the nodes may have one too.
  if (work.shareCredentials || Object.keys(own).length === 0) return own;
  if (!prefix || !keys) throw notShared(namespace, 'they cannot be limited to its repository');
  const limited = await limitedKeys(prefix, { keys, environment }).catch((error: unknown) => {
    throw notShared(namespace, `the storage has issued no limited ones (${errorMessage(error)})`);
  });
  return variablesOf(limited);
}

function notShared(namespace: string, reason: string): OrdinalError {
  const message = `your storage credentials would let whoever controls namespace ${namespace} delete other backups, and ${reason}`;
  const action = `create the Secret ${OWN_ACCESS} there, with credentials for that namespace's repository only, or add --share-credentials`;
  return new OrdinalError('ORD_RESTIC', message, { action });
}

const variablesOf = (keys: Awaited<ReturnType<typeof limitedKeys>>): Variables => ({
  AWS_ACCESS_KEY_ID: keys.accessKeyId,
  AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
  ...(keys.sessionToken && { AWS_SESSION_TOKEN: keys.sessionToken }),
});

function picked(environment: Environment, ...patterns: RegExp[]): Variables {
  const entries = Object.entries(environment).flatMap(([name, value]) =>
    value && patterns.some((pattern) => pattern.test(name)) ? [[name, value] as const] : [],
  );
  return Object.fromEntries(entries);
}

async function withFiles(variables: Variables): Promise<Variables> {
  const result = { ...variables };
  for (const name of FILE_VARIABLES.filter((one) => one in variables))
    result[name] = await readFile(variables[name]!, 'utf8');
  return result;
}
