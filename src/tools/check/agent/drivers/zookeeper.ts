// ZooKeeper: one znode for each ID.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import zookeeper, { type Exception } from 'node-zookeeper-client';
import type { Address } from '../../plan/workloads/agent-messages.ts';
import {
  DATA_NAME,
  DEFAULT_WRITES_PER_SECOND,
  Failure,
  hostAndPortOf,
  onClose,
  tlsOptionsOf,
  type ConnectionTarget,
  type Driver,
} from '../driver.ts';

/**
 * The number of IDs under one parent znode. It is limited because the names of all children must
 * fit into one response.
 */
const IDS_PER_PARENT = 1000;
const ROOT = `/${DATA_NAME}`;
const { NO_AUTH, NO_NODE, NODE_EXISTS } = zookeeper.Exception;

type Callback<T> = (error: Error | Exception | null, result: T) => void;

/** Resolves with nothing after the error `tolerated`. */
function settle<T>(
  tolerated: number,
  request: (done: Callback<T>) => void,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    request((error, result) => {
      const code = (error as Exception | null)?.code;
      if (!error || code === tolerated) return resolve(error ? undefined : result);
      reject(new Failure(code === NO_AUTH ? 'login' : undefined, error.toString()));
    });
  });
}

function dial(target: ConnectionTarget): Socket {
  const { host, port } = target;
  const socket = target.tls
    ? connectTls({ host, port, ...tlsOptionsOf(target) })
    : connect(port, host);
  onClose(target, () => socket.destroySoon());
  return socket.setNoDelay();
}

/** Starts a local TCP proxy that adds TLS, because the client library has no TLS support. */
async function tunnelTo(target: ConnectionTarget): Promise<Address> {
  const server = createServer({ noDelay: true }, (inner) => {
    const outer = dial(target).on('error', () => inner.destroy());
    inner
      .on('error', () => outer.destroy())
      .pipe(outer)
      .pipe(inner);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  onClose(target, () => server.close());
  return { host: '127.0.0.1', port };
}

export const driver: Driver = {
  writesPerSecond: DEFAULT_WRITES_PER_SECOND,
  concurrency: 16,
  async connect(target) {
    // The `srvr` command also reveals why a server is unreachable, whereas the library would retry
    // silently.
    const probe = dial(target);
    probe.write('srvr');
    const status = await text(probe);
    if (!/^(Mode:|srvr is not executed)/m.test(status))
      throw new Error(/not currently serving/.test(status) ? status : 'the connection was closed');
    const client = zookeeper.createClient(
      hostAndPortOf(target.tls ? await tunnelTo(target) : target),
      {
        retries: 0,
        sessionTimeout: 10_000,
      },
    );
    const { user, password } = target.login;
    if (user && password !== undefined)
      client.addAuthInfo('digest', Buffer.from(`${user}:${password}`));
    client.connect();
    onClose(target, () => client.close());
    const lost = once(client, 'disconnected').then(() =>
      Promise.reject(new Error('the connection was closed')),
    );
    lost.catch(() => {});
    await Promise.race([once(client, 'connected'), lost]);
    const create = (path: string) =>
      settle<string>(NODE_EXISTS, (done) => client.create(path, done));
    const childrenOf = async (path: string) =>
      (await settle<string[]>(NO_NODE, (done) => client.getChildren(path, done))) ?? [];
    let parent = { path: '', created: Promise.resolve<unknown>(undefined) };
    return {
      async role() {
        const [, mode] = /^Mode: (\w+)/m.exec(status) ?? [];
        if (mode === undefined) return 'peer';
        return mode === 'leader' || mode === 'standalone' ? 'leader' : 'follower';
      },
      async prepare() {
        await create(ROOT);
      },
      async write(id) {
        const path = `${ROOT}/${Math.floor(id / IDS_PER_PARENT)}`;
        if (parent.path !== path) parent = { path, created: create(path) };
        await parent.created;
        await create(`${path}/${id}`);
      },
      async read(add) {
        for (const name of await childrenOf(ROOT))
          for (const id of await childrenOf(`${ROOT}/${name}`)) add(Number(id));
      },
    };
  },
};
