// Carries out what was planned: in the pods, and with them.
import { connect } from 'node:tls';
import { connectToPod, ignoring, isNotFound, outputInPod } from 'ordinalset';
import { persistentVolumeClaims, pods, type ReconcileContext } from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { BAD_CREDENTIALS, logIn, quoted, type Login } from './cql.ts';
import type { Action, Facts } from './draft.ts';
import { SCRIPT } from './node-script.ts';
import { CQL_PORT, named } from './objects.ts';

export type Reach = ReconcileContext<Cassandra> & Login & { cassandra: Cassandra; ca: string };

/** A JVM on a busy machine needs its time. */
function target({ cassandra, signal }: Reach, node: string, ms = 120_000) {
  const place = { namespace: cassandra.metadata.namespace ?? '', pod: named(cassandra, node) };
  return { ...place, signal: AbortSignal.any([signal, AbortSignal.timeout(ms)]) };
}

export const runIn = (reach: Reach, [node = '', ...command]: string[], ms?: number) =>
  outputInPod(reach.connection, { ...target(reach, node, ms), container: 'cassandra', command });

async function runCql(reach: Reach, node: string, statement: string): Promise<void> {
  const socket = await connectToPod(reach.connection, { ...target(reach, node), port: CQL_PORT });
  const stream = connect({ socket, ca: reach.ca, servername: 'localhost' });
  socket.on('error', (error) => stream.destroy(error));
  const done = logIn(stream, reach).then((run) => run(statement));
  await done.finally(() => [stream, socket].forEach((one) => one.destroy()));
}

/** Cassandra begins with a superuser whose password everybody knows. */
async function secure(reach: Reach, node: string): Promise<void> {
  const known = { ...reach, username: 'cassandra', password: 'cassandra' };
  const role = `${quoted(reach.username)} WITH PASSWORD = ${quoted(reach.password)} AND LOGIN = true`;
  const isKnown = reach.username === known.username;
  const make = isKnown
    ? `ALTER ROLE ${role}`
    : `CREATE ROLE IF NOT EXISTS ${role} AND SUPERUSER = true`;
  // It is refused when this was done before, or too early: the next login tells which.
  const isRefused = (error: unknown) => Object(error).code === BAD_CREDENTIALS;
  await runCql(known, node, make).catch(ignoring(isRefused));
  const lock = 'ALTER ROLE cassandra WITH SUPERUSER = false AND LOGIN = false';
  await runCql(reach, node, isKnown ? 'LIST ROLES' : lock);
}

export async function act(reach: Reach, facts: Facts, [type, node, ...words]: Action) {
  const copies = `{'class': 'NetworkTopologyStrategy', '${reach.cassandra.spec.datacenter}': 3}`;
  const replicate = `ALTER KEYSPACE system_auth WITH replication = ${copies}`;
  if (type === 'order' || type === 'task') return runIn(reach, [node, ...SCRIPT, type, ...words]);
  if (type === 'secure') return secure(reach, node);
  if (type === 'replicate') return runCql(reach, node, replicate);
  // Or a decommission skips what an earlier one has sent, though that is old or cleaned up since.
  if (type === 'forget-streams')
    return runCql(reach, node, 'TRUNCATE system.transferred_ranges_v2');
  const isPod = type !== 'delete-claim';
  const {
    name,
    namespace = '',
    uid,
  } = (isPod ? facts.pods : facts.claims).get(node)?.metadata ?? {};
  // On a lost machine a pod would never end; in one that ends slowly a decommission goes on.
  const gracePeriodSeconds = type === 'kill' ? 0 : 1;
  const options = { preconditions: { uid }, ...(isPod && { gracePeriodSeconds }) };
  const api = isPod ? reach.client.resource(pods) : reach.client.resource(persistentVolumeClaims);
  return name && api.delete({ namespace, name }, options).catch(ignoring(isNotFound));
}
