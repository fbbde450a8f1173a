// The key that members share, and the users of the spec with the passwords of their Secrets.
import { createHmac, randomBytes } from 'node:crypto';
import { ignoring, isNotFound, secrets, type ReconcileContext } from 'ordinalset';
import { controllerReference } from 'ordinalset';
import type { MongoDB } from './mongodb-kind.ts';
import { labelsOf, nameOf } from './objects.ts';
import type { Run } from './session.ts';

type Texts = Record<string, string>;
export type Context = ReconcileContext<MongoDB>;

/** A value of the Secret NAME-PART, which is made if there is none and never changed. */
async function secretOf(mongodb: MongoDB, context: Context, [part, first]: [string, Texts]) {
  const api = context.client.resource(secrets);
  const name = { namespace: mongodb.metadata.namespace ?? '', name: nameOf(mongodb, part) };
  const ownerReferences = [controllerReference(mongodb)];
  const metadata = { ...name, labels: labelsOf(mongodb), ownerReferences };
  const { data } =
    context.cached(secrets).get(name) ??
    (await api.get(name).catch(ignoring(isNotFound))) ??
    (await api.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: first }));
  const [field = ''] = Object.keys(first);
  if (!data?.[field]) throw new Error(`the Secret ${name.name} has no ${field}`);
  return Buffer.from(data[field], 'base64').toString();
}

export const keyOf = (mongodb: MongoDB, context: Context) =>
  secretOf(mongodb, context, ['keyfile', { key: randomBytes(96).toString('base64') }]);

/** Users that others have made in the database are left alone. `run` is the primary's. */
export async function keepUsers(mongodb: MongoDB, context: Context, run: Run): Promise<void> {
  type User = { user: string; db: string; customData?: { ordinal?: string } };
  const { users } = await run<{ users: User[] }>({ usersInfo: { forAllDBs: true } });
  const key = await keyOf(mongodb, context);
  const writeConcern = { w: 'majority', wtimeout: 10_000 };
  for (const { name, database, roles: texts } of mongodb.spec.users) {
    const first = { password: randomBytes(24).toString('hex'), username: name };
    const pwd = await secretOf(mongodb, context, [`user-${name}`, first]);
    // Tells whether anything has changed, and nothing of the password.
    const mark = createHmac('sha256', key).update(JSON.stringify([pwd, texts]));
    const customData = { ordinal: mark.digest('hex') };
    const known = users.find(({ user, db }) => user === name && db === database);
    if (known?.customData?.ordinal === customData.ordinal) continue;
    const pairs = texts.map((text) => text.split('@'));
    const roles = pairs.map(([role, db = database]) => ({ role, db }));
    const verb = known ? 'updateUser' : 'createUser';
    await run({ [verb]: name, pwd, roles, customData, writeConcern }, database);
  }
  for (const { user, db, customData } of users) {
    const isWanted = mongodb.spec.users.some((one) => one.name === user && one.database === db);
    if (customData?.ordinal && !isWanted) await run({ dropUser: user, writeConcern }, db);
  }
}
