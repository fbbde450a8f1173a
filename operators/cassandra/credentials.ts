// The Secrets with the superuser's password. They are kept or deleted together with the volumes,
// and are never generated again while something depends on the old values.
import { randomBytes } from 'node:crypto';
import {
  BlockedError,
  nameConflict,
  needsAction,
  secrets,
  storedData,
  trimCommand,
  type StoredDataOptions,
} from 'ordinalset';
import type { Login } from './cql.ts';
import { childName, labelsOf, namespaceOf, purgeCommand } from './names.ts';
import { FILES_DIR } from './node-script.ts';
import type { CassandraContext } from './observe.ts';

export interface Credentials extends Login {
  /** The CAs that clients trust. */
  readonly ca: string;
}

const DEFAULT_USERNAME = 'admin';

/**
 * The `storedData` options for the Secrets and ConfigMaps that are retained or deleted together
 * with the volumes.
 */
export function retentionOptions({ client, cassandra }: CassandraContext): StoredDataOptions {
  const goesWithOwner = cassandra.spec.whenDeleted === 'Delete';
  return { client, owner: cassandra, goesWithOwner, labels: labelsOf(cassandra) };
}

/**
 * Returns the superuser's login from its Secret, and generates a password if there is none. If
 * `isInData` is true, the volumes may already contain a superuser with the old password, so a
 * missing password is an error.
 */
export async function superuserLogin(context: CassandraContext, isInData: boolean): Promise<Login> {
  const { cassandra } = context;
  const name = childName(cassandra, 'superuser');
  const secret = await storedData(secrets, name, retentionOptions(context));
  const { username = DEFAULT_USERNAME, password } = secret.data;
  await refuseNewlines(context, secret.data, isInData);
  // A complete Secret that the user has created is only read.
  if (secret.isForeign && password) return { username, password };
  // A user-created Secret that has only a user name gets a generated password.
  const hasOnlyUsername = Object.keys(secret.data).join() === 'username';
  if (secret.isForeign && !hasOnlyUsername) throw nameConflict('Secret', name, cassandra);

  if (!password && isInData) {
    const message =
      `Secret ${name} is missing or has no password, but the volumes have data. Recreate it with ` +
      `the existing password, which running pods have in ${FILES_DIR}/superuser. To start empty ` +
      `instead, delete the Cassandra and run: ${purgeCommand(cassandra)}`;
    throw new BlockedError(needsAction('SecretMissing', message));
  }
  const login = { username, password: password || randomBytes(24).toString('base64url') };
  await secret.write({ ...secret.data, ...login });
  return login;
}

/**
 * Cassandra would accept a newline as a part of the login, but nobody types it. A value that is
 * already in the database stays, because clients that read the Secret depend on it.
 */
async function refuseNewlines(
  context: CassandraContext,
  data: Readonly<Record<string, string>>,
  isInData: boolean,
): Promise<void> {
  const { cassandra } = context;
  const entries = ['username', 'password'].filter((entry) => /[\r\n]$/.test(data[entry] ?? ''));
  if (entries.length === 0) return;
  const appliedName = childName(cassandra, 'applied-login');
  const applied = await storedData(secrets, appliedName, retentionOptions(context));
  const entry = entries.find(
    (candidate) => !isInData || (applied.data[candidate] ?? data[candidate]) !== data[candidate],
  );
  if (entry === undefined) return;
  const name = childName(cassandra, 'superuser');
  const command = trimCommand(namespaceOf(cassandra), name, entry);
  const message = `In Secret ${name}, the ${entry} ends in a newline. Remove it: \`${command}\``;
  throw new BlockedError(needsAction('InvalidPassword', message));
}

/**
 * Reads the login that is currently set in the database. It differs from `wanted` after the user
 * has changed their Secret, and after a restore, which resets it to the login in the backup.
 */
export async function appliedLogin(context: CassandraContext, wanted: Login, isInData: boolean) {
  const name = childName(context.cassandra, 'applied-login');
  const secret = await storedData(secrets, name, retentionOptions(context));
  if (secret.isForeign) throw nameConflict('Secret', name, context.cassandra);
  const record = ({ username, password }: Login) => secret.write({ username, password });
  const { username = DEFAULT_USERNAME, password } = secret.data;
  const login = await record(password && isInData ? { username, password } : wanted);
  const isCurrent = login.username === wanted.username && login.password === wanted.password;
  return { login, isCurrent, record };
}
