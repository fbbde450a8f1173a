// Makes the database users match `spec.users` and their Secrets. Users that were created directly
// in the database are left alone.
import { createHmac } from 'node:crypto';
import { BlockedError, keyOf, needsAction } from 'ordinalset';
import { passwordOf } from './credentials.ts';
import type { MongoDB } from './mongodb-kind.ts';
import { userSecretName } from './names.ts';
import type { MongoDBContext } from './observe.ts';
import type { RunCommand } from './session.ts';

const writeConcern = { w: 'majority', wtimeout: 10_000 };

interface StoredUser {
  readonly user: string;
  readonly db: string;
  readonly customData?: {
    /** A fingerprint of the password and the roles. Only managed users have it. */
    readonly ordinal?: string;
    /** `namespace/name` of the MongoDB. It differs in data that come from another one. */
    readonly ordinalOwner?: string;
    /** A fingerprint of the keyfile, by which earlier versions of the operator tell the owner. */
    readonly ordinalKeyfile?: string;
    /** The roles of the spec when they were last applied. */
    readonly ordinalRoles?: string;
  };
}

interface Database {
  readonly mongodb: MongoDB;
  readonly key: string;
  readonly runOnPrimary: RunCommand;
}

type DesiredUser = MongoDB['spec']['users'][number];

const isSameUser = (desired: DesiredUser, stored: StoredUser) =>
  desired.name === stored.user && desired.database === stored.db;

/**
 * Computes an HMAC of `value`. The key keeps somebody who can list users from testing passwords
 * against the stored fingerprints.
 */
const fingerprint = (key: string, value: unknown) =>
  createHmac('sha256', key).update(JSON.stringify(value)).digest('hex');

export async function syncUsers(database: Database, context: MongoDBContext): Promise<void> {
  const { mongodb, runOnPrimary } = database;
  const { users } = await runOnPrimary<{ users: StoredUser[] }>({ usersInfo: { forAllDBs: true } });
  // A problem with one user must not keep another from being created or dropped.
  const errors: unknown[] = [];
  for (const desired of mongodb.spec.users) {
    const stored = users.find((user) => isSameUser(desired, user));
    const isInUse = stored !== undefined && !isCopied(stored, users, database);
    await syncUser(database, { desired, stored, isInUse }, context).catch((error) =>
      errors.push(error),
    );
  }
  for (const stored of users) {
    const isDesired = mongodb.spec.users.some((desired) => isSameUser(desired, stored));
    if (isDesired || !stored.customData?.ordinal) continue;
    await runOnPrimary({ dropUser: stored.user, writeConcern }, stored.db);
  }
  if (errors.length > 0) throw errors[0];
}

/** Whether the user came with the data of another database, so that no client logs in here yet. */
function isCopied(
  user: StoredUser,
  all: readonly StoredUser[],
  { mongodb, key }: Database,
): boolean {
  const isOwn = ({ customData }: StoredUser) =>
    customData?.ordinalOwner === keyOf(mongodb) ||
    customData?.ordinalKeyfile === fingerprint(key, 'keyfile');
  if (user.customData?.ordinalOwner !== undefined) return !isOwn(user);
  return mongodb.spec.restoreFrom !== undefined && !all.some(isOwn);
}

async function syncUser(
  { mongodb, key, runOnPrimary }: Database,
  {
    desired,
    stored,
    isInUse,
  }: { desired: DesiredUser; stored: StoredUser | undefined; isInUse: boolean },
  context: MongoDBContext,
): Promise<void> {
  const { name, database } = desired;
  refuseSharedSecret(mongodb, name);
  const ordinalKeyfile = fingerprint(key, 'keyfile');
  const password = await passwordOf(mongodb, { name, isInUse }, context);
  const ordinal = fingerprint(key, [password, desired.roles]);
  const customData = {
    ordinal,
    ordinalOwner: keyOf(mongodb),
    ordinalKeyfile,
    ordinalRoles: desired.roles.join(),
  };
  const hasRoles = stored?.customData?.ordinalRoles === customData.ordinalRoles;

  if (stored?.customData?.ordinal === customData.ordinal) {
    // Users that an earlier version of the operator created lack a part of the custom data.
    if (stored.customData.ordinalOwner !== customData.ordinalOwner || !hasRoles)
      await runOnPrimary({ updateUser: name, customData, writeConcern }, database);
    return;
  }
  const roles = desired.roles.map((text) => {
    const [role, db = database] = text.split('@');
    return { role, db };
  });
  const verb = stored ? 'updateUser' : 'createUser';
  // A new password or keyfile does not revoke the roles that were granted in the database.
  const changes = { pwd: password, ...(!hasRoles && { roles }), customData };
  await runOnPrimary({ [verb]: name, ...changes, writeConcern }, database);
}

/** Of `shop-app` and `shop_app`, only the first may have the Secret that is named after both. */
function refuseSharedSecret(mongodb: MongoDB, name: string): void {
  const secretName = userSecretName(mongodb, name);
  const other = mongodb.spec.users.find(
    (user) => user.name !== name && userSecretName(mongodb, user.name) === secretName,
  );
  if (!other || secretName.endsWith(`-user-${name}`)) return;
  const message = `The users ${other.name} and ${name} would share Secret ${secretName}. Rename ${name}`;
  throw new BlockedError(needsAction('InvalidSpec', message));
}
