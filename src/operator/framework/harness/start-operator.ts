// Runs an operator in a test with the ServiceAccount and roles of its manifests, so that a missing
// permission fails as it would in a cluster.
import { serviceAccounts } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { silentLogger, type LogFields, type Logger } from '../../../core/base/logger.ts';
import { stopAll } from '../../../core/base/runnable.ts';
import { applyManifests } from '../../../core/client/apply-manifests.ts';
import type { Client } from '../../../core/client/client.ts';
import {
  createHttpTransport,
  type HttpConnection,
} from '../../../core/client/connection/http-transport.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createOperator, type OperatorOptions } from '../create-operator.ts';
import { definitionsOf, type OperatorDefinition } from '../define-operator.ts';
import { rbacObjects } from '../operator-manifests.ts';
import { PermissionUsageRecorder } from './permission-usage-recorder.ts';

export type TrialOptions = Pick<OperatorOptions, 'namespaces' | 'logger' | 'metricsAddress'> & {
  /** Enables leader election, with the Lease in the namespace `default`. */
  readonly leaderElection?: Omit<NonNullable<OperatorOptions['leaderElection']>, 'namespace'>;
};

export interface StartedOperator {
  /** Set only if there is a `metricsAddress`. */
  readonly metricsUrl: string | undefined;
  /** The permissions in `uses` that no request has needed so far, such as `['delete pods']`. */
  unusedRights(): string[];
  /** Throws OrdinalError `ORD_RIGHTS`, with the declaration to add, if a request was denied. */
  stop(): Promise<void>;
}

interface Plane {
  readonly client: Client;
  readonly connection: HttpConnection;
}

const namespace = 'default';
const COMPLAINTS_MAX = 5;

/**
 * Starts the operator with only its declared permissions. `complaints` returns its latest errors
 * and the permissions that it lacks.
 */
export async function startWithOwnPermissions(
  plane: Plane,
  operator: OperatorDefinition,
  { leaderElection, logger = silentLogger, ...options }: TrialOptions,
): Promise<StartedOperator & { readonly complaints: () => string[] }> {
  const { name } = operator;
  const definitions = definitionsOf(operator);
  const objects = [...definitions, ...rbacObjects(operator, { ...options, namespace })];
  await applyManifests(plane.client, objects);
  const record = new PermissionUsageRecorder();
  const connection = { ...(await connectionAs(name, plane)), onUpgrade: record.onUpgrade };
  const tools = { userAgent: name, clock: systemClock, logger };
  const transport = record.watching(createHttpTransport({ ...connection, ...tools }));
  const errors = new Set<string>();
  const running = createOperator({
    ...operator,
    ...options,
    ...(leaderElection && { leaderElection: { ...leaderElection, namespace } }),
    client: createClient(transport),
    connection,
    logger: noting(logger, errors),
    webhookServer: { client: plane.client },
  });
  const stop = async () => {
    await stopAll([running, { stop: () => transport.close() }]);
    if (record.missing.length === 0) return;
    const message = `${name} lacks RBAC permissions: ${record.missing.join(', ')}`;
    throw new OrdinalError('ORD_RIGHTS', message, { action: 'add them to its `uses`' });
  };
  // Stop waiting as soon as a request is denied, because an informer without permission would never
  // sync.
  const started = running.start().then(() => true);
  const hasStarted = await Promise.race([started, record.refused]).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  if (!hasStarted) await stop();
  const uses = [operator, ...operator.controllers].flatMap((part) => part.uses ?? []);
  return {
    metricsUrl: running.metricsUrl,
    unusedRights: () => record.unused(uses),
    complaints: () => [
      ...record.missing.map((right) => `${name} lacks ${right}`),
      ...[...errors].slice(-COMPLAINTS_MAX).map((error) => `${name}: ${error}`),
    ],
    stop,
  };
}

async function connectionAs(name: string, { client, connection }: Plane): Promise<HttpConnection> {
  const request = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    spec: { expirationSeconds: 365 * 86_400 },
  };
  const target = { namespace, name, subresource: 'token' };
  const answer = await client.resource(serviceAccounts).createSubresource(target, request);
  const { token } = (answer as { status: { token: string } }).status;
  const { server, ca } = connection;
  return { server, token, ...(ca !== undefined && { ca }) };
}

/** Wraps a logger to collect its warnings and errors, the newest last. */
function noting(logger: Logger, errors: Set<string>): Logger {
  const note = (level: 'warn' | 'error') => (message: string, fields?: LogFields) => {
    const line = [fields?.['key'], message, fields?.['error']].filter(Boolean).join(': ');
    errors.delete(line);
    errors.add(line);
    logger[level](message, fields);
  };
  return {
    debug: (message, fields) => logger.debug(message, fields),
    info: (message, fields) => logger.info(message, fields),
    warn: note('warn'),
    error: note('error'),
    child: (fields) => noting(logger.child(fields), errors),
  };
}
