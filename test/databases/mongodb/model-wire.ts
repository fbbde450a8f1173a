// A member of the model as a client meets it: logins and commands in MongoDB's wire protocol.
import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';
import { Duplex, PassThrough } from 'node:stream';
import { ObjectId, Timestamp } from 'bson';
import type { ReplicaSetConfig as Config } from '../../../operators/mongodb/member-report.ts';
import { encodeMessage, readMessages, type Document } from '../../../operators/mongodb/session.ts';
import { refuse, type Mongod, type ReplicaSets } from './replica-set-model.ts';

const ROLES = ['root', 'read', 'readWrite', 'dbAdmin'];
const OPEN_TO_ALL = ['hello', 'saslStart', 'saslContinue'];
const SALT = randomBytes(28);
const salted = new Map<string, Buffer>();
const hmac = (key: Buffer, text: string) => createHmac('sha256', key).update(text).digest();

type Commands = Record<string, (command: Document) => object | void>;

export function connectToModel(sets: ReplicaSets, server: Mongod, signal?: AbortSignal): Duplex {
  signal?.throwIfAborted();
  const asked = new PassThrough();
  const answered = new PassThrough();
  const client = Duplex.from({ writable: asked, readable: answered }).on('error', () => {});
  signal?.addEventListener('abort', () => client.destroy(), { once: true });
  const login = loginCommands(server);
  const commands = {
    ...login.commands,
    ...setCommands(sets, server),
    ...dataCommands(sets, server),
  };
  const answer = (command: Document): Document => {
    const [name = ''] = Object.keys(command);
    try {
      sets.step();
      const handle = commands[name] ?? refuse('CommandNotFound', `no such command: '${name}'`);
      if (!login.isIn() && !OPEN_TO_ALL.includes(name)) refuse('Unauthorized', 'log in first');
      return { ...handle(command), ok: 1 };
    } catch (error) {
      return (error as { reply?: Document }).reply ?? { ok: 0, code: 1, errmsg: String(error) };
    }
  };
  const serve = async () => {
    for await (const command of readMessages(asked)) {
      // As over a network: who asks in a loop must not starve all else.
      await new Promise(setImmediate);
      if (!server.isUp) break;
      answered.write(encodeMessage(answer(command), 1));
    }
  };
  void serve()
    .catch(String)
    .then(() => client.destroy());
  return client;
}

function loginCommands(server: Mongod) {
  let isIn = false;
  let said = '';
  let password = '';
  const commands: Commands = {
    saslStart({ payload, $db }) {
      const [, first, name, nonce] = /^n,,(n=([^,]*),r=(.*))$/.exec(String(payload)) ?? [];
      const user = server.disk.data?.users.find(
        (document) => document['user'] === name && document['db'] === $db,
      );
      const known = name === '__system' && $db === 'local' ? server.key : user?.['pwd'];
      password = typeof known === 'string' ? known : refuse('AuthenticationFailed', 'failed');
      const challenge = `r=${nonce}more,s=${SALT.toString('base64')},i=4096`;
      said = `${first},${challenge}`;
      return { conversationId: 1, done: false, payload: Buffer.from(challenge) };
    },
    saslContinue({ payload }) {
      const [last, proof = ''] = String(payload).split(',p=');
      const secret = salted.get(password) ?? pbkdf2Sync(password, SALT, 4096, 32, 'sha256');
      salted.set(password, secret);
      const key = hmac(secret, 'Client Key');
      const signature = hmac(createHash('sha256').update(key).digest(), `${said},${last}`);
      isIn = key.equals(
        Buffer.from(proof, 'base64').map((byte, at) => byte ^ (signature[at] ?? 0)),
      );
      if (!isIn) refuse('AuthenticationFailed', 'Authentication failed.');
      const verifier = hmac(hmac(secret, 'Server Key'), `${said},${last}`).toString('base64');
      return { conversationId: 1, done: true, payload: Buffer.from(`v=${verifier}`) };
    },
  };
  return { commands, isIn: () => isIn };
}

function setCommands(sets: ReplicaSets, server: Mongod): Commands {
  const config = () => {
    const stored = server.disk.config ?? refuse('NotYetInitialized', 'no replset config');
    const id = Buffer.from(stored.setNumber.toString(16).padStart(24, '0'), 'hex');
    return {
      ...stored,
      setNumber: undefined,
      settings: { replicaSetId: new ObjectId(id) },
    };
  };
  return {
    hello: () => ({
      isWritablePrimary: sets.stateOf(server) === 'PRIMARY',
      secondary: sets.stateOf(server) === 'SECONDARY',
      setName: sets.selfOf(server) && config()._id,
    }),
    replSetInitiate: (command) => sets.initiate(server, command['replSetInitiate'] as Config),
    replSetReconfig: (command) =>
      sets.reconfigure(server, command['replSetReconfig'] as Config, command['force'] === true),
    replSetStepDown: () => sets.stepDown(server),
    replSetGetConfig({ commitmentStatus }) {
      if (!commitmentStatus) return { config: config() };
      if (!server.isPrimary) refuse('NotWritablePrimary', 'only a primary knows that');
      return { config: config(), commitmentStatus: true };
    },
    replSetGetStatus() {
      const members = config().members.map(({ host }) => ({
        name: host,
        stateStr: sets.stateOf(sets.at(host)),
        self: server.hosts.includes(host) || undefined,
      }));
      if (!sets.selfOf(server)) refuse('InvalidReplicaSetConfig', 'we are not a member of it');
      return { term: server.disk.term, members };
    },
  };
}

/** The entry with a timestamp, or the last one. The timestamp's counter is its position. */
function findInOplog(oplog: readonly number[], filter: { ts: Timestamp } | undefined) {
  const position = filter?.ts.i ?? oplog.length;
  const t = oplog[position - 1];
  const ts = new Timestamp({ t: 1, i: position });
  return t === undefined ? [] : [{ t, ts }];
}

function dataCommands(sets: ReplicaSets, server: Mongod): Commands {
  type Data = NonNullable<Mongod['disk']['data']>;
  const write = (change: (data: Data, command: Document) => void) => (command: Document) => {
    const data =
      (server.isPrimary && server.disk.data) || refuse('NotWritablePrimary', 'not primary');
    change(data, command);
    data.oplog.push(data.term);
    sets.replicate(server);
    if (!sets.canCommit(server)) refuse('WriteConcernTimeout', 'waiting for replication timed out');
    data.committed = data.oplog.length;
    sets.replicate(server);
  };
  const putUser = (data: Data, user: unknown, { $db: db, ...command }: Document) => {
    const roles = (command['roles'] ?? []) as { role: string }[];
    const unknown = roles.find(({ role }) => !ROLES.includes(role));
    if (unknown) refuse('RoleNotFound', `Could not find role: ${unknown.role}@${String(db)}`);
    const stored = data.users.find(
      (document) => document['user'] === user && document['db'] === db,
    );
    data.users = data.users.filter((document) => document !== stored);
    if (!command['dropUser']) data.users.push({ ...stored, ...command, user, db });
  };
  return {
    buildInfo: () => ({ version: '8.0.0' }),
    getParameter: () => ({
      featureCompatibilityVersion: { version: server.disk.data?.fcv ?? '8.0' },
    }),
    setFeatureCompatibilityVersion: write(
      (data, command) => (data.fcv = String(command['setFeatureCompatibilityVersion'])),
    ),
    fsync: () => ({}),
    insert: write((data, { documents }) => data.rows.push(...(documents as unknown[]))),
    find({ find, filter }) {
      const { oplog = [], rows = [] } = server.disk.data ?? {};
      const firstBatch =
        find === 'oplog.rs' ? findInOplog(oplog, filter as { ts: Timestamp }) : rows;
      return { cursor: { firstBatch } };
    },
    getDefaultRWConcern: () => ({
      defaultWriteConcernSource: server.disk.data?.concern ? 'global' : 'implicit',
    }),
    setDefaultRWConcern: write((data, command) => (data.concern = command['defaultWriteConcern'])),
    usersInfo: () => ({
      users: server.disk.data?.users.map((user) => ({ ...user, pwd: undefined })),
    }),
    createUser: write((data, command) => {
      const isIt = ({ user, db }: Document) =>
        user === command['createUser'] && db === command['$db'];
      if (data.users.some(isIt)) refuse('Location51003', 'the user exists already');
      putUser(data, command['createUser'], command);
    }),
    updateUser: write((data, command) => putUser(data, command['updateUser'], command)),
    dropUser: write((data, command) => putUser(data, command['dropUser'], command)),
  };
}
