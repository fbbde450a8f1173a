// Redis and Valkey, also with Sentinel or as a Redis Cluster: the IDs are members of sets.
import { Redis } from 'ioredis';
import type { Address } from '../../plan/workloads/agent-messages.ts';
import {
  hostAndPortOf,
  DATA_NAME,
  onClose,
  tlsOptionsOf,
  type Driver,
  type ConnectionTarget,
} from '../driver.ts';

/** In a Redis Cluster, the IDs are spread over this many keys, so that each shard gets some. */
const CLUSTER_KEYS = 64;
const REDIRECTS_MAX = 3;
const PAGE_MEMBERS = 10_000;
const DENIED = /^(NOAUTH|WRONGPASS|NOPERM|DENIED)|invalid password|\bAUTH\b|'auth'/;

async function connect(target: ConnectionTarget): Promise<Redis> {
  const { host, port, login } = target;
  const tls = tlsOptionsOf(target);
  const client = new Redis({
    host,
    port,
    ...(tls && { tls }),
    lazyConnect: true,
    retryStrategy: null,
    enableReadyCheck: false,
    enableOfflineQueue: false,
    disableClientInfo: true,
    disconnectTimeout: 100,
  });
  onClose(target, () => client.disconnect());
  // The promise rejects with "Connection is closed", and only the event has the cause.
  await new Promise((resolve, reject) => {
    client.on('error', reject).connect().then(resolve, reject);
  });
  if (login.password === undefined) return client;
  await client.call('AUTH', ...(login.user ? [login.user] : []), login.password);
  return client;
}

/** Sends each command to the target, unless that redirects it to another member of its cluster. */
function redirecting(target: ConnectionTarget, first: Redis) {
  const others = new Map<string, Promise<Redis>>();
  const owners = new Map<string, Redis>();
  const clientAt = (address: Address) => {
    const client = others.get(hostAndPortOf(address)) ?? connect({ ...target, ...address });
    others.set(hostAndPortOf(address), client);
    return client;
  };
  return async <T>(key: string, command: (client: Redis) => Promise<T>): Promise<T> => {
    for (let count = 0, client = owners.get(key) ?? first; ; count++) {
      try {
        return await command(client);
      } catch (error) {
        const [, kind, host, port] =
          /^(MOVED|ASK) \d+ (.*):(\d+)$/.exec((error as Error).message) ?? [];
        if (!kind || count === REDIRECTS_MAX) throw error;
        client = await clientAt({ host: host || target.host, port: Number(port) });
        if (kind === 'MOVED') owners.set(key, client);
        else client.asking().catch(() => {});
      }
    }
  };
}

/**
 * Returns the server's role and cluster mode. It falls back to HELLO, which every user may send,
 * because INFO is in the ACL category `@dangerous`.
 */
async function factsOf(client: Redis) {
  const info = await client.info().catch((error: Error) => {
    if (!/^(NOPERM|ERR unknown command)/.test(error.message)) throw error;
  });
  if (info !== undefined) {
    const isCluster = /^cluster_enabled:1/m.test(info);
    const hasOnlyCopy = isCluster && /^role:master\s+connected_slaves:0\b/m.test(info);
    return { isCluster, role: /^role:(\S+)/m.exec(info)?.[1], hasOnlyCopy };
  }
  const fields = (await client.call('HELLO', '2')) as unknown[];
  const valueOf = (name: string) => String(fields[fields.indexOf(name) + 1]);
  const isCluster = valueOf('mode') === 'cluster';
  // Each slot range is listed as its start, its end, its primary and its replicas, so fewer than
  // four items means no replica.
  const ranges = isCluster ? await client.cluster('SLOTS') : [];
  return { isCluster, role: valueOf('role'), hasOnlyCopy: ranges.some(({ length }) => length < 4) };
}

export const driver: Driver = {
  writesPerSecond: 600,
  concurrency: 64,
  kindOf({ name, message }) {
    if (name !== 'ReplyError') return undefined;
    return DENIED.test(message) ? 'login' : 'refused';
  },
  async connect(target) {
    const client = await connect(target);
    const { isCluster, role, hasOnlyCopy } = await factsOf(client);
    const send = redirecting(target, client);
    const keyOf = (id: number) => (isCluster ? `${DATA_NAME}:${id % CLUSTER_KEYS}` : DATA_NAME);
    return {
      hasOnlyCopy,
      async role() {
        if (role === 'slave' || role === 'replica') return 'follower';
        return isCluster || role === 'active-replica' ? 'peer' : 'leader';
      },
      async write(id) {
        await send(keyOf(id), (redis) => redis.sadd(keyOf(id), id));
      },
      async read(add) {
        // A replica then answers for its own shard, instead of redirecting to its primary.
        if (isCluster) await client.readonly();
        for (const key of new Set(Array.from({ length: CLUSTER_KEYS }, (_, id) => keyOf(id)))) {
          let cursor = '0';
          do {
            const [next, ids] = await send(key, (redis) =>
              redis.sscan(key, cursor, 'COUNT', PAGE_MEMBERS),
            );
            for (const id of ids) add(Number(id));
            cursor = next;
          } while (cursor !== '0');
        }
      },
    };
  },
  async askSentinel(target) {
    const ask = async (login: ConnectionTarget['login']) =>
      (await (await connect({ ...target, login })).call('SENTINEL', 'MASTERS')) as string[][];
    const [fields = []] = await ask(target.login).catch(() => ask({ user: '' }));
    const valueOf = (name: string) => fields[fields.indexOf(name) + 1] ?? '';
    if (fields.length === 0) throw new Error('it monitors no server');
    return { host: valueOf('ip'), port: Number(valueOf('port')) };
  },
};
