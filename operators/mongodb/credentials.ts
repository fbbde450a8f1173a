// The Secrets with the keyfile and the users' passwords. Like the volumes, they have no owner, so
// a MongoDB that is deleted and created again still accepts the same passwords.
import { randomBytes } from 'node:crypto';
import {
  BlockedError,
  needsAction,
  secrets,
  storedData,
  trimCommand,
  type Waiting,
} from 'ordinalset';
import type { MongoDB } from './mongodb-kind.ts';
import {
  keyfileSecretName,
  labelsOf,
  nameOf,
  namespaceOf,
  OWNER_LABEL,
  userSecretName,
} from './names.ts';
import { isRunning, type MongoDBContext } from './observe.ts';
import type { ObservedReplicaSet } from './observed-replica-set.ts';

export function storedSecretData(mongodb: MongoDB, name: string, { client }: MongoDBContext) {
  const labels = labelsOf(mongodb);
  return storedData(secrets, name, { client, owner: mongodb, goesWithOwner: false, labels });
}

/** Earlier versions of the operator made the MongoDB the owner of its Secrets. */
export async function disownSecrets(mongodb: MongoDB, context: MongoDBContext): Promise<void> {
  for (const { metadata } of context.cached(secrets).list(namespaceOf(mongodb))) {
    const isOwned = metadata.ownerReferences?.some(({ uid }) => uid === mongodb.metadata.uid);
    if (!isOwned || metadata.labels?.[OWNER_LABEL] !== nameOf(mongodb)) continue;
    const secret = await storedSecretData(mongodb, metadata.name ?? '', context);
    if (Object.keys(secret.data).length > 0) await secret.write(secret.data);
  }
}

interface Credential {
  readonly secretName: string;
  readonly field: string;
  /** Returns the data of a new Secret, or throws if a new value would lock somebody out. */
  readonly generate: () => Record<string, string>;
}

/**
 * Reads a credential from its Secret, and creates the Secret if it is missing. The data of an
 * existing Secret is never changed, whoever created it.
 */
async function readOrCreate(mongodb: MongoDB, credential: Credential, context: MongoDBContext) {
  const { secretName, field, generate } = credential;
  const secret = await storedSecretData(mongodb, secretName, context);
  const exists = secret.isForeign || Object.keys(secret.data).length > 0;
  const value = (exists ? secret.data : await secret.write(generate()))[field];
  if (value) return value;
  const message =
    `Secret ${secretName} has no entry "${field}". Add it, or delete the Secret if ` +
    'nothing else uses it';
  throw new BlockedError(needsAction('Failing', message));
}

/**
 * The key with which the members, and the operator, authenticate to each other. `mounted` is the
 * members' copy, which takes the place of a missing Secret.
 */
export async function keyfileOf(
  { mongodb, pods }: Pick<ObservedReplicaSet, 'mongodb' | 'pods'>,
  mounted: string | undefined,
  context: MongoDBContext,
): Promise<{ key: string; wait?: Waiting }> {
  const secretName = keyfileSecretName(mongodb);
  const generate = () => {
    // The data do not depend on the key, but running members would reject a new one. While they
    // run, the Secret is left to the user, who may be about to create it again.
    const running = [...pods.values()].find(isRunning);
    if (!running) return { key: mounted ?? randomBytes(96).toString('base64') };
    const kubectl = `kubectl -n ${namespaceOf(mongodb)}`;
    const message =
      `Secret ${secretName} is missing, and the running members still use its key. Recreate it: ` +
      `\`${kubectl} exec ${running.metadata.name} -c mongod -- cat /tmp/key | ` +
      `${kubectl} create secret generic ${secretName} --from-file=key=/dev/stdin\``;
    throw new BlockedError(needsAction('SecretMissing', message));
  };
  try {
    return { key: await readOrCreate(mongodb, { secretName, field: 'key', generate }, context) };
  } catch (error) {
    if (!(error instanceof BlockedError) || mounted === undefined) throw error;
    return { key: mounted, wait: error.waiting };
  }
}

/**
 * Returns a user's password from its Secret. A missing Secret is generated unless `isInUse` is
 * set, because clients may then still use the old password.
 */
export async function passwordOf(
  mongodb: MongoDB,
  user: { readonly name: string; readonly isInUse: boolean },
  context: MongoDBContext,
) {
  const secretName = userSecretName(mongodb, user.name);
  const generate = () => {
    if (!user.isInUse) return { username: user.name, password: randomBytes(24).toString('hex') };
    const message =
      `Secret ${secretName} is missing. The password of ${user.name} is unchanged. Recreate the ` +
      `Secret from a file with that password or a new one: \`kubectl -n ${namespaceOf(mongodb)} create secret ` +
      `generic ${secretName} --from-literal=username=${user.name} --from-file=password=PASSWORD_FILE\``;
    throw new BlockedError(needsAction('SecretMissing', message));
  };
  const password = await readOrCreate(
    mongodb,
    { secretName, field: 'password', generate },
    context,
  );
  // Check for control characters here, because MongoDB refuses them with an error that names
  // neither the cause nor the user.
  if (!/\p{Cc}/u.test(password)) return password;
  const problem = `In Secret ${secretName}, the password of ${user.name}`;
  const message = /^\P{Cc}+[\r\n]+$/u.test(password)
    ? `${problem} ends in a newline, which MongoDB refuses. Remove it: \`${trimCommand(namespaceOf(mongodb), secretName, 'password')}\``
    : `${problem} has a control character, which MongoDB refuses. Choose another password`;
  throw new BlockedError(needsAction('InvalidPassword', message));
}
