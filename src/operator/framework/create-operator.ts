// Runs an operator: starts its controllers with their caches and servers, and handles leader
// election.
import { hostname } from 'node:os';
import { systemClock } from '../../core/base/clock.ts';
import { createConsoleLogger } from '../../core/base/console-logger.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { MetricRegistry, type Metric } from '../../core/base/metric-registry.ts';
import { systemRandom } from '../../core/base/random.ts';
import { inSequence, stopAll, type Runnable } from '../../core/base/runnable.ts';
import { untilSignal } from '../../core/base/until-stopped.ts';
import { BUILD, VERSION } from '../../core/base/version.ts';
import { unusableCaches } from '../../core/client/cache-health.ts';
import type { Client } from '../../core/client/client.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createEventRecorder } from '../../core/client/event-recorder.ts';
import { createInformerFactory } from '../../core/client/informer-factory.ts';
import type { InformerFactory } from '../../core/client/informer.ts';
import type { LeaderElectionOptions } from '../../core/client/leader-election.ts';
import { createManager } from '../../core/client/manager.ts';
import { limitRequests } from '../../core/client/request-limit.ts';
import { createWriteFence } from '../../core/client/write-fence.ts';
import type { OperatorDefinition } from './define-operator.ts';
import { inNamespaces } from './in-namespaces.ts';
import { createMetricsServer } from './metrics-server.ts';
import type { OperatorContext } from './reconcile-context.ts';
import { hasWebhooks } from './webhooks/webhook-objects.ts';
import { createWebhookServer, type WebhookServerAddress } from './webhooks/webhook-server.ts';

type Durations = 'leaseDurationMs' | 'renewDeadlineMs' | 'retryPeriodMs';

export interface OperatorOptions extends OperatorDefinition {
  readonly client: Client;
  /** For controllers that run commands in pods or connect to them. */
  readonly connection?: HttpConnection;
  /** The only namespace to watch. Default: all. */
  readonly namespace?: string;
  /** Like `namespace`, for several namespaces. */
  readonly namespaces?: readonly string[];
  /** Only the replica that holds the Lease runs its controllers. Omit it for a single replica. */
  readonly leaderElection?: Pick<LeaderElectionOptions, Durations> & {
    readonly namespace: string;
    /** The name of the Lease. Default: the operator's name. */
    readonly name?: string;
    /** Called as soon as the lease is lost, before the controllers have stopped. */
    readonly onLost?: () => void;
    /**
     * The holder identity in the Lease. Default: the host name (in a pod, the pod's name) and a
     * UUID.
     */
    readonly identity?: string;
  };
  /** `HOST:PORT` of `/metrics`, `/healthz` and `/readyz`; absent: they are not served. */
  readonly metricsAddress?: string;
  /** Where the webhooks listen and are called. Default: on loopback, for an embedded cluster. */
  readonly webhookServer?: WebhookServerAddress;
  /** Default: lines on standard error. */
  readonly logger?: Logger;
  /** The level of the default logger. Default: `warn`. */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent';
}

export interface Operator extends Runnable {
  /** `http://HOST:PORT`, once it is started with a `metricsAddress`. */
  readonly metricsUrl: string | undefined;
  /**
   * Runs the operator until SIGINT or SIGTERM. Throws OrdinalError `ORD_LEADERSHIP_LOST` if the
   * lease is lost, so run it under a supervisor that restarts it.
   */
  run(): Promise<void>;
}

const LEADS: Metric = {
  name: 'leader_election_master_status',
  type: 'gauge',
  help: '1 if this replica is the leader, otherwise 0',
};

const BUILD_INFO: Metric = {
  name: 'ordinal_build_info',
  type: 'gauge',
  help: 'Always 1; the labels identify the build of Ordinal that this replica runs',
};

/**
 * Creates an operator. Its `start()` resolves when the controllers run or, with leader election,
 * when it has begun to fill its caches, after which it competes for the Lease. Its `stop()`
 * resolves when everything has shut down.
 */
export function createOperator(options: OperatorOptions): Operator {
  const { name, client, metricsAddress, logger = linesOf(options.logLevel) } = options;
  const metrics = new MetricRegistry();
  metrics.set(BUILD_INFO, { name, version: VERSION, build: BUILD }, 1);
  const tools = { client, clock: systemClock, random: systemRandom, logger, metrics };
  const namespaces = [options.namespace ?? [], options.namespaces ?? []].flat();
  const informers = inNamespaces(createInformerFactory(tools), namespaces);
  let onLost = () => {};
  const lost = new Promise<'lost'>((resolve) => (onLost = () => resolve('lost')));
  const manager = managerOf(options, { tools, informers, onLost });
  const webhooks = hasWebhooks(options)
    ? createWebhookServer(options, { ...tools, namespaces, place: options.webhookServer ?? {} })
    : undefined;
  // With webhooks, readiness must not depend on the caches. A cache may need this operator's
  // conversion webhook, which is reachable only once the pod is ready.
  const waitsFor = () => (webhooks ? webhooks.waitsFor() : unusableCaches(informers));
  const server =
    metricsAddress === undefined
      ? undefined
      : createMetricsServer(metricsAddress, { metrics, waitsFor });
  const servers = inSequence([server, webhooks].filter((part) => part !== undefined));
  const whole = server || webhooks ? behind(servers, manager) : manager;
  return {
    get metricsUrl() {
      return server?.url();
    },
    start: () => whole.start(),
    stop: () => whole.stop(),
    async run() {
      const failed = whole.start().then(() => lost);
      try {
        if ((await untilSignal(failed)) === undefined) return;
      } finally {
        await whole.stop();
      }
      throw new OrdinalError('ORD_LEADERSHIP_LOST', `${name} has lost its leader election Lease`);
    },
  };
}

/** Starts `work` after the servers, unless it is stopped while they start. */
function behind(servers: Runnable, work: Runnable): Runnable {
  let listening: Promise<void> | undefined;
  let isStopped = false;
  return {
    async start() {
      await (listening = servers.start());
      if (!isStopped) await work.start();
    },
    async stop() {
      isStopped = true;
      await listening?.catch(() => {});
      await stopAll([work, servers]);
    },
  };
}

interface Parts {
  readonly tools: Pick<LeaderElectionOptions, 'client' | 'clock' | 'random' | 'logger'> & {
    readonly metrics: MetricRegistry;
  };
  readonly informers: InformerFactory;
  readonly onLost: () => void;
}

function managerOf(options: OperatorOptions, { tools, informers, onLost }: Parts): Runnable {
  const { name, connection, leaderElection } = options;
  const recorder = createEventRecorder({ ...tools, component: name });
  const fence = createWriteFence(tools.client.transport, systemClock);
  // The Lease and the informers use `tools.client`, so they never wait behind the controllers. A
  // write passes the fence after it has waited, because the Lease may be lost in the meantime.
  const client = createClient(
    limitRequests(leaderElection ? fence.transport : tools.client.transport),
  );
  const context: OperatorContext = {
    ...tools,
    client,
    informers,
    recorder,
    connection,
    operatorName: name,
    ...(leaderElection && { whileLeading: (transport) => limitRequests(fence.around(transport)) }),
  };
  const controllers = options.controllers.map((create) => create(context));
  const parts = { informers, background: [recorder], controllers };
  if (!leaderElection) return createManager(parts);
  const { namespace, name: lease = name, onLost: onLeaseLost, ...rest } = leaderElection;
  const { identity = `${hostname()}_${systemRandom.uuid()}`, ...times } = rest;
  checkDurations(times);
  const lead = async (value: number) => tools.metrics.set(LEADS, { name }, value);
  void lead(0);
  const lock = { namespace, name: lease };
  const ends = {
    ...(onLeaseLost && { onLeaseLost }),
    onLost() {
      onLeaseLost?.();
      onLost();
    },
  };
  return createManager({
    ...parts,
    controllers: [{ start: () => lead(1), stop: () => lead(0) }, ...controllers],
    leaderElection: { ...tools, ...times, recorder, fence, identity, lock, ...ends },
  });
}

/**
 * The jitter factor of leader election retries. The renew deadline must be long enough for one
 * retry with this jitter.
 */
export const RETRY_JITTER = 1.2;

export function areLeaseDurationsValid(
  times: Required<Pick<LeaderElectionOptions, Durations>>,
): boolean {
  const { leaseDurationMs, renewDeadlineMs, retryPeriodMs } = times;
  const retryMs = RETRY_JITTER * retryPeriodMs;
  return leaseDurationMs > renewDeadlineMs && renewDeadlineMs > retryMs && retryMs > 0;
}

function checkDurations(times: Pick<LeaderElectionOptions, Durations>): void {
  const { leaseDurationMs = 15_000, renewDeadlineMs = 10_000, retryPeriodMs = 2_000 } = times;
  if (areLeaseDurationsValid({ leaseDurationMs, renewDeadlineMs, retryPeriodMs })) return;
  const given = `lease ${leaseDurationMs}, renewal ${renewDeadlineMs}, retry ${retryPeriodMs} ms`;
  throw new OrdinalError(
    'ORD_OPERATOR',
    `the leader election durations are inconsistent: ${given}`,
    {
      action:
        'make the lease duration longer than the renew deadline, and that longer than 1.2 ' +
        'times the retry period',
    },
  );
}

function linesOf(level: OperatorOptions['logLevel'] = 'warn'): Logger {
  const write = (line: string) => void process.stderr.write(line);
  return createConsoleLogger({ level, json: false, write, nowMs: () => systemClock.now() });
}
