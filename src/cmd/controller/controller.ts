// `ordinal controller`: the engine alone, against any Kubernetes API: for OrdinalSets, and for
// StatefulSets where the built-in controller is switched off.
import { hostname } from 'node:os';
import type { EmulatedVersion } from '../../api/emulated-version.ts';
import type { OperatorName } from '../../api/ordinal/operator-names.ts';
import { systemClock } from '../../base/clock.ts';
import { OrdinalError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { MetricRegistry } from '../../base/metric-registry.ts';
import { systemRandom } from '../../base/random.ts';
import { createClient } from '../../client/create-client.ts';
import { createEventRecorder } from '../../client/event-recorder.ts';
import { createHttpTransport } from '../../client/connection/http-transport.ts';
import { createInformerFactory } from '../../client/informer-factory.ts';
import { connectByHttp, followLinks } from '../../client/linked-clusters.ts';
import { createManager, type ManagerOptions } from '../../client/manager.ts';
import type { Transport } from '../../client/transport.ts';
import { createWriteFence } from '../../client/write-fence.ts';
import { overLinks } from '../../controllers/statefulset/divided/over-links.ts';
import { engineOptions } from '../../controllers/statefulset/engine-options.ts';
import type { RunInPod } from '../../controllers/statefulset/hook-runner.ts';
import { runOver } from '../../controllers/statefulset/run-over.ts';
import { ordinalSetKind, STATEFUL_SETS } from '../../controllers/statefulset/set-kind.ts';
import { createStatefulSetController } from '../../controllers/statefulset/statefulset-controller.ts';
import { findConnection } from '../../host/cluster/api-connection.ts';
import { runOperator } from './operators.ts';
import { serveMetrics } from './serve-metrics.ts';
import { untilStopped } from '../../host/until-stopped.ts';

/** The kinds of sets that the engine can work on. */
export type SetKindName = 'statefulset' | 'ordinalset';

export interface ControllerCommandOptions {
  readonly kinds: readonly SetKindName[];
  /** Runs in the place of the engine. */
  readonly operator?: OperatorName;
  /** `HOST:PORT`; absent: nothing listens. */
  readonly metricsAddress?: string;
  readonly guardImage?: string;
  readonly copyImage?: string;
  /** Absent: found as findConnection does. */
  readonly kubeconfig?: string;
  readonly workers: number;
  readonly featureGates: Readonly<Record<string, boolean>>;
  readonly emulatedVersion: EmulatedVersion;
  /** The other options of this name say how, in milliseconds. */
  readonly leaderElect: boolean;
  readonly leaderElectLeaseDuration: number;
  readonly leaderElectRenewDeadline: number;
  readonly leaderElectRetryPeriod: number;
  readonly leaderElectResourceName: string;
  readonly leaderElectResourceNamespace: string;
}

/** Waiting candidates retry after up to 2.2 periods; the deadline must leave time for one. */
const RETRY_JITTER = 1.2;

/**
 * Runs until told to stop or leadership is lost; resolves with the exit code. Throws OrdinalError
 * for an unusable kubeconfig (`ORD_KUBECONFIG`) or lease (`ORD_LEADER_ELECTION`).
 */
export async function controller(
  options: ControllerCommandOptions,
  logger: Logger,
): Promise<number> {
  checkDurations(options);
  const connection = findConnection(options.kubeconfig, process.env);
  if (options.operator) return runOperator(options.operator, options, logger).then(() => 0);
  const transport = createHttpTransport({
    ...connection,
    userAgent: 'ordinal-controller',
    clock: systemClock,
    logger,
    environment: process.env,
  });
  const metrics = new MetricRegistry();
  const manager = createManager(
    managerOptions(options, { transport, logger, metrics, runInPod: runOver(connection) }),
  );
  const server =
    options.metricsAddress === undefined
      ? undefined
      : await serveMetrics(options.metricsAddress, metrics);
  await manager.start();
  process.stdout.write(`ordinal controller runs against ${connection.server}\n`);
  await untilStopped({
    async stop() {
      await manager.stop();
      await transport.close();
      server?.close();
    },
  });
  return 0;
}

function checkDurations(options: ControllerCommandOptions): void {
  const { leaderElect, leaderElectLeaseDuration, leaderElectRenewDeadline } = options;
  if (!leaderElect) return;
  const retry = options.leaderElectRetryPeriod * RETRY_JITTER;
  const ordered =
    leaderElectLeaseDuration > leaderElectRenewDeadline && leaderElectRenewDeadline > retry;
  if (ordered && options.leaderElectRetryPeriod > 0) return;
  throw new OrdinalError('ORD_LEADER_ELECTION', 'the durations of the lease do not fit together', {
    action:
      'make --leader-elect-lease-duration longer than --leader-elect-renew-deadline, and that ' +
      `longer than ${RETRY_JITTER} times --leader-elect-retry-period`,
  });
}

interface ManagerTools {
  readonly transport: Transport;
  readonly logger: Logger;
  readonly metrics: MetricRegistry;
  readonly runInPod: RunInPod;
}

/**
 * Half of the requests for a pod are for the counts in its set's status while pods come and go.
 * Over a connection each costs two processes, so there are fewer than inside the control plane.
 */
const STATUS_PERIOD_MS = 500;

/** At once: what is stopped in good order may go on for as long as the API does not answer. */
function exitWithoutLease(logger: Logger): never {
  logger.error('leadership was lost');
  process.exit(1);
}

/** The engine, and who may run it. */
function managerOptions(
  options: ControllerCommandOptions,
  { transport, logger, metrics, runInPod }: ManagerTools,
): ManagerOptions {
  const { emulatedVersion, workers } = options;
  const client = createClient(transport);
  const fence = createWriteFence(transport, systemClock);
  const tools = { client, clock: systemClock, random: systemRandom, logger };
  const work = options.leaderElect ? { ...tools, client: createClient(fence.transport) } : tools;
  const informers = createInformerFactory(tools);
  const gates = { featureGates: new Map(Object.entries(options.featureGates)), emulatedVersion };
  const { guardImage, copyImage } = options;
  const guard = guardImage === undefined ? undefined : { image: guardImage };
  const connect = connectByHttp({ ...tools, environment: process.env });
  const links = followLinks(informers, (link) => {
    const direct = connect(link);
    return options.leaderElect ? { ...direct, ...fence.around(direct) } : direct;
  });
  const engine = { workers, guard, copyImage, statusPeriodMs: STATUS_PERIOD_MS };
  const engines = options.kinds.map((name) =>
    createStatefulSetController(
      { ...work, informers, metrics },
      { ...engineOptions(gates), ...engine, loadDivided: overLinks(links) },
      name === 'ordinalset' ? ordinalSetKind(gates, runInPod) : STATEFUL_SETS,
    ),
  );
  const controllers = [links, ...engines];
  if (!options.leaderElect) return { informers, controllers };
  const identity = `${hostname()}_${systemRandom.uuid()}`;
  const recorder = createEventRecorder({ ...tools, component: 'ordinal-controller' });
  return {
    informers,
    background: [recorder],
    controllers,
    leaderElection: {
      ...tools,
      recorder,
      fence,
      identity,
      lock: {
        namespace: options.leaderElectResourceNamespace,
        name: options.leaderElectResourceName,
      },
      leaseDurationMs: options.leaderElectLeaseDuration,
      renewDeadlineMs: options.leaderElectRenewDeadline,
      retryPeriodMs: options.leaderElectRetryPeriod,
      onLeaseLost: () => exitWithoutLease(logger),
      // The work itself has failed.
      onLost: () => exitWithoutLease(logger),
    },
  };
}
