// `ordinal controller`: runs the set controller, or one of the database operators, against any
// Kubernetes API.
import { loadOperators } from '../../cluster/host/bundled-operators.ts';
import { openClusterAsController } from '../../cluster/host/connection/open-cluster.ts';
import type { OperatorName } from '../../core/api/ordinal/operator-names.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { untilStopped } from '../../core/base/until-stopped.ts';
import { BUILD, VERSION } from '../../core/base/version.ts';
import {
  createOperator,
  areLeaseDurationsValid,
  RETRY_JITTER,
} from '../../operator/framework/create-operator.ts';
import type { OperatorDefinition } from '../../operator/framework/define-operator.ts';
import {
  defineSetOperator,
  type SetControllerSettings,
} from '../../operator/install/set-controller.ts';

export interface ControllerCommandOptions extends SetControllerSettings {
  /** Runs instead of the set controller. */
  readonly operator?: OperatorName;
  /** For `operator`: its pods get no user or group IDs. */
  readonly openshift?: boolean;
  /** `HOST:PORT`; absent: nothing listens. */
  readonly metricsAddress?: string;
  readonly kubeconfig?: string;
  readonly logLevel?: string;
  /** The other `leaderElect*` options configure the election. Durations are in milliseconds. */
  readonly leaderElect: boolean;
  readonly leaderElectLeaseDuration: number;
  readonly leaderElectRenewDeadline: number;
  readonly leaderElectRetryPeriod: number;
  readonly leaderElectResourceName: string;
  readonly leaderElectResourceNamespace: string;
}

/**
 * Runs until it is stopped or loses its lease; resolves with the exit code. Throws OrdinalError
 * `ORD_KUBECONFIG`, `ORD_LEADER_ELECTION` and `ORD_METRICS`.
 */
export async function controller(
  options: ControllerCommandOptions,
  logger: Logger,
): Promise<number> {
  const lease = leaseOf(options);
  if (options.operator) return await runDatabaseOperator(options.operator, options, logger);
  const { metricsAddress, leaderElectResourceName: name } = options;
  const definition = defineSetOperator({ ...options, environment: process.env });
  const { client, connection } = openClusterAsController(
    { ...options, userAgent: definition.name },
    logger,
  );
  logBuild(definition.name, options);
  const running = createOperator({
    ...definition,
    client,
    connection,
    logger,
    ...(lease && { leaderElection: { ...lease, name, onLost: () => exitWithoutLease(logger) } }),
    ...(metricsAddress && { metricsAddress }),
  });
  await running.start().catch((cause: unknown) => {
    if (!(cause instanceof OrdinalError) || cause.code !== 'ORD_LISTEN') throw cause;
    const action = 'choose another --metrics-address';
    throw new OrdinalError('ORD_METRICS', cause.message, { cause, action });
  });
  process.stdout.write(`ordinal controller is running against ${connection.server}\n`);
  return await untilStopped(running);
}

/**
 * The exports of the operators' bundle. Its own copy of the library must be used, because the
 * operators recognise only that copy's errors.
 */
interface Bundle {
  readonly createOperator: typeof createOperator;
  readonly openCluster: typeof openClusterAsController;
  readonly operators: Record<
    OperatorName,
    { define(settings: { openshift: boolean }): OperatorDefinition }
  >;
}

async function runDatabaseOperator(
  name: OperatorName,
  options: ControllerCommandOptions,
  logger: Logger,
): Promise<number> {
  const bundle = loadOperators<Bundle>();
  const definition = bundle.operators[name].define({ openshift: options.openshift ?? false });
  const { metricsAddress } = options;
  const leaderElection = leaseOf(options);
  const { client, connection } = bundle.openCluster({ ...options, userAgent: definition.name });
  logBuild(definition.name, options);
  const how = {
    ...(leaderElection && { leaderElection }),
    ...(metricsAddress && { metricsAddress }),
  };
  await bundle.createOperator({ ...definition, client, connection, logger, ...how }).run();
  return 0;
}

/** It bypasses the logger, whose default level would hide it. */
function logBuild(name: string, { logLevel }: ControllerCommandOptions): void {
  if (logLevel !== 'silent') process.stderr.write(`${name} ${VERSION}, build ${BUILD}\n`);
}

function leaseOf(options: ControllerCommandOptions) {
  if (!options.leaderElect) return undefined;
  const lease = {
    namespace: options.leaderElectResourceNamespace,
    leaseDurationMs: options.leaderElectLeaseDuration,
    renewDeadlineMs: options.leaderElectRenewDeadline,
    retryPeriodMs: options.leaderElectRetryPeriod,
  };
  if (areLeaseDurationsValid(lease)) return lease;
  throw new OrdinalError('ORD_LEADER_ELECTION', 'the leader election durations are inconsistent', {
    action:
      'make --leader-elect-lease-duration longer than --leader-elect-renew-deadline, and that ' +
      `longer than ${RETRY_JITTER} times --leader-elect-retry-period`,
  });
}

/** Exits immediately, because a graceful stop would hang while the API server is unreachable. */
function exitWithoutLease(logger: Logger): never {
  logger.error('leadership was lost');
  process.exit(1);
}
