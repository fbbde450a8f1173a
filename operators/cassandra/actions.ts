// Carries out the actions of a plan.
import { connect } from 'node:tls';
import {
  BlockedError,
  connectToPod,
  deleteClaim,
  ignoring,
  isNotFound,
  needsAction,
  pods,
} from 'ordinalset';
import { isLoginRefused, logIn, quoteCqlString, type Login } from './cql.ts';
import type { Credentials } from './credentials.ts';
import { childName, CQL_PORT, namespaceOf, podName } from './names.ts';
import { inPodOf, runScript, type CassandraContext } from './observe.ts';
import type { NodeAction, ObservedRing } from './observed-ring.ts';

export interface ActionContext extends CassandraContext {
  readonly credentials: Credentials;
  readonly facts: ObservedRing;
}

/** Every new Cassandra cluster has this superuser. */
const DEFAULT_LOGIN = { username: 'cassandra', password: 'cassandra' };
const ROLES_REPLICATION_FACTOR = 3;

export async function runAction(action: NodeAction, context: ActionContext): Promise<void> {
  try {
    await dispatch(action, context);
  } catch (error) {
    // A new cluster refuses all logins until it has created its default role.
    const isFounding = action.type === 'create-superuser' && !context.facts.ledger.wasRebuilt;
    if (!isLoginRefused(error) || isFounding) throw error;
    const message =
      `Cassandra refuses the login in Secret ${childName(context.cassandra, 'superuser')}. ` +
      "Put the superuser's current name and password there";
    throw new BlockedError(needsAction('LoginRefused', message));
  }
}

function dispatch(action: NodeAction, context: ActionContext): Promise<unknown> {
  const { node } = action;
  switch (action.type) {
    case 'start': {
      const address = action.replacesAddress ? [action.replacesAddress] : [];
      return runScript(context, { node }, 'order', action.seeds, ...address);
    }
    case 'task':
      return runScript(context, { node }, 'task', action.id, ...action.command.split(' '));
    case 'create-superuser':
      return createSuperuser(context, node);
    case 'apply-login':
      return applyLogin(context, node, action.previous);
    case 'replicate-roles':
      return replicateRoles(context, node);
    case 'forget-streamed-ranges':
      // Otherwise a new decommission would skip the ranges that an earlier attempt has streamed,
      // although the data sent then is outdated.
      return runCql(context, node, 'TRUNCATE system.transferred_ranges_v2');
    case 'restart-pod':
      // The pod is restarted to cancel its decommission, which would continue during the usual
      // grace period.
      return deletePod(context, node, 1);
    case 'force-delete-pod':
      // The grace period is 0, because a pod on an unreachable machine would never finish
      // terminating.
      return deletePod(context, node, 0);
    case 'delete-claim':
      return deleteData(context, node);
  }
}

async function runCql(
  context: ActionContext,
  node: string,
  ...statements: string[]
): Promise<void> {
  const { connection, credentials } = context;
  await inPodOf(context, { node }, async (target) => {
    const socket = await connectToPod(connection, { ...target, port: CQL_PORT });
    // The host name is not checked: the port-forward already selects the pod, and a user-provided
    // certificate need not list the pod's name.
    const stream = connect({ socket, ca: credentials.ca, checkServerIdentity: () => undefined });
    socket.on('error', (error) => stream.destroy(error));
    try {
      const run = await logIn(stream, credentials);
      for (const statement of statements) await run(statement);
    } finally {
      stream.destroy();
      socket.destroy();
    }
  });
}

const withLogin = (context: ActionContext, login: Login): ActionContext => ({
  ...context,
  credentials: { ...context.credentials, ...login },
});

const canLogIn = (context: ActionContext, node: string) =>
  runCql(context, node).then(() => true, ignoring(isLoginRefused));

/**
 * Unless the login in the user's Secret already works, logs in as `previous` and creates or alters
 * the role to match the Secret.
 */
async function applyLogin(context: ActionContext, node: string, previous: Login): Promise<void> {
  if (await canLogIn(context, node)) return;
  const { username, password } = context.credentials;
  const alter = `ALTER ROLE ${quoteCqlString(username)} WITH PASSWORD = ${quoteCqlString(password)}`;
  // A role may not change its own privileges.
  const statements =
    username === previous.username
      ? [alter]
      : [
          `CREATE ROLE IF NOT EXISTS ${quoteCqlString(username)}`,
          `${alter} AND LOGIN = true AND SUPERUSER = true`,
        ];
  await runCql(withLogin(context, previous), node, ...statements);
  // Nodes cache passwords for two seconds, so the next reconciliation checks the result.
  const message = `Applying the login in Secret ${childName(context.cassandra, 'superuser')}`;
  throw new BlockedError({ reason: 'Securing', message });
}

async function createSuperuser(context: ActionContext, node: string): Promise<void> {
  const { username, password } = context.credentials;
  const isDefaultRole = username === DEFAULT_LOGIN.username;
  const role = `${quoteCqlString(username)} WITH PASSWORD = ${quoteCqlString(password)} AND LOGIN = true`;
  const create = isDefaultRole
    ? `ALTER ROLE ${role}`
    : `CREATE ROLE IF NOT EXISTS ${role} AND SUPERUSER = true`;
  const asDefault = withLogin(context, DEFAULT_LOGIN);
  // The default login is refused if this step has already run, or if Cassandra has not created the
  // default role yet. Only in the first case does the next login succeed.
  await runCql(asDefault, node, create).catch(ignoring(isLoginRefused));
  const disableDefault = 'ALTER ROLE cassandra WITH SUPERUSER = false AND LOGIN = false';
  await runCql(context, node, isDefaultRole ? 'LIST ROLES' : disableDefault);
  // The node's caches may still accept the default login. They are invalidated now, because the
  // node joins the Service after this step.
  for (const cache of ['roles', 'credentials']) {
    if (await canLogIn(asDefault, node))
      await runScript(context, { node }, 'nodetool', `invalidate${cache}cache`);
  }
}

function replicateRoles(context: ActionContext, node: string): Promise<void> {
  const factor = `${quoteCqlString(context.cassandra.spec.datacenter)}: ${ROLES_REPLICATION_FACTOR}`;
  const replication = `{'class': 'NetworkTopologyStrategy', ${factor}}`;
  return runCql(context, node, `ALTER KEYSPACE system_auth WITH replication = ${replication}`);
}

// Deletions name the UID that the plan saw, so that they never hit a successor of the same name.

async function deletePod(context: ActionContext, node: string, gracePeriodSeconds: number) {
  const { cassandra, client, facts } = context;
  const uid = facts.pods.get(node)?.metadata.uid;
  if (uid === undefined) return;
  const name = { namespace: namespaceOf(cassandra), name: podName(cassandra, node) };
  const options = { preconditions: { uid }, gracePeriodSeconds };
  await client.resource(pods).delete(name, options).catch(ignoring(isNotFound));
}

async function deleteData({ client, facts }: ActionContext, node: string) {
  const claim = facts.claims.get(node);
  const reason = { is: 'asked', by: 'spec.replace, or a smaller rack' } as const;
  if (claim) await deleteClaim(client, claim, { reason });
}
