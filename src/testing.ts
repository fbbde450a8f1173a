// `ordinalset/testing`: a whole control plane for tests, in memory, or with nodes that run pods.
import { resolve } from 'node:path';
import { kubeconfigText } from './cluster/apiserver/identity/kubeconfig-file.ts';
import {
  NODE_MONITOR_PERIODS,
  type NodeMonitorPeriods,
} from './cluster/controllers/nodelifecycle/nodelifecycle-controller.ts';
import { selectControllers } from './cluster/embedded/controller-names.ts';
import { startEmbedded } from './cluster/embedded/embedded.ts';
import { nodelessOptions } from './cluster/embedded/without-nodes.ts';
import { createMemoryStore } from './cluster/storage/memory-store.ts';
import type { CustomObject, DefinedKind } from './core/api/custom/define-custom-kind.ts';
import { DEFAULT_VERSION, type EmulatedVersion } from './core/api/emulated-version.ts';
import type { KubernetesObject } from './core/api/meta/object.ts';
import { selectedBreakages, type BreakageFlags } from './core/api/ordinal/breakage.ts';
import { systemClock, keepAlive } from './core/base/clock.ts';
import { silentLogger, type Logger } from './core/base/logger.ts';
import { systemRandom } from './core/base/random.ts';
import type { Client } from './core/client/client.ts';
import type { HttpConnection } from './core/client/connection/http-transport.ts';
import type { NamedClient } from './core/client/named-client.ts';
import type { OperatorDefinition } from './operator/framework/define-operator.ts';
import type { StartedOperator, TrialOptions } from './operator/framework/harness/start-operator.ts';
import type { AwaitedObject } from './tools/explain/wait-for.ts';

export type { StartedOperator, TrialOptions };

export interface ControlPlaneOptions {
  /**
   * How many nodes run pods; default 0: pods stay Pending. With nodes it is `ordinal up` in a
   * process of its own, which ends with this one.
   */
  readonly nodes?: number;
  /**
   * A checkpoint that `ordinal save` has written. The cluster runs in a process of its own, and has
   * the checkpoint's nodes and settings unless you give others.
   */
  readonly from?: string;
  /** The container runtime of the nodes; default `auto`. */
  readonly runtime?: 'auto' | 'sandbox' | 'process';
  /** With `host`, containers run this machine's programs instead of images. */
  readonly images?: 'registry' | 'host';
  /**
   * Files and folders, or the text of a file, that are applied at first, such as your
   * CustomResourceDefinitions.
   */
  readonly manifests?: readonly string[];
  /** The controllers to run, in the format of Kubernetes' `--controllers`; default `*`. */
  readonly controllers?: string;
  readonly featureGates?: Readonly<Record<string, boolean>>;
  readonly emulatedVersion?: EmulatedVersion;
  readonly logger?: Logger;
  /** The timeouts for nodes without heartbeats. Omitted values have Kubernetes' defaults. */
  readonly nodeMonitor?: Partial<NodeMonitorPeriods>;
}

export interface ControlPlane {
  /** An administrator's client. Without nodes it runs in process. */
  readonly client: Client;
  /** An administrator's connection, for `execInPod` and `connectToPod`. */
  readonly connection: HttpConnection;
  /** Text of a kubeconfig for other clients. */
  readonly kubeconfig: string;
  /** `https://127.0.0.1:<port>`. */
  readonly server: string;
  /** Ends everything; nothing is left behind. */
  stop(): Promise<void>;
}

interface StartedControlPlane extends ControlPlane {
  readonly client: NamedClient;
}

/**
 * Starts an API server and the controllers on a free port of loopback. Throws OrdinalError if this
 * machine cannot run the requested nodes: `ordinal doctor` tells what is missing.
 *
 * @example
 * ```ts
 * import { statefulSets } from 'ordinalset';
 * import { startControlPlane } from 'ordinalset/testing';
 *
 * const plane = await startControlPlane({ nodes: 1, manifests: ['deploy/web.yaml'] });
 * try {
 *   const sets = plane.client.resource(statefulSets);
 *   const web = await sets.get({ namespace: 'default', name: 'web' });
 *   console.log(web.spec?.replicas);
 * } finally {
 *   await plane.stop();
 * }
 * ```
 */
export async function startControlPlane(
  options: ControlPlaneOptions = {},
): Promise<StartedControlPlane> {
  const { nodes = 0, manifests = [], logger = silentLogger } = options;
  const plane = (
    nodes === 0 && options.from === undefined
      ? await startInProcess(options, logger)
      : await startInOwnProcess(options, logger)
  ) as StartedControlPlane;
  if (manifests.length === 0) return plane;
  try {
    const { applyManifests } = await import('./core/client/apply-manifests.ts');
    const { readManifests } = await import('./core/user-files/read-manifests.ts');
    await applyManifests(plane.client, readManifests(manifests, false));
  } catch (error) {
    await plane.stop();
    throw error;
  }
  return plane;
}

async function startInOwnProcess(
  options: ControlPlaneOptions,
  logger: Logger,
): Promise<ControlPlane> {
  const { startTemporaryCluster } = await import('./cluster/host/lifecycle/temporary-cluster.ts');
  return await startTemporaryCluster(argumentsFor(options), logger);
}

/** Converts the options to arguments of `ordinal up`, which has the same defaults. */
function argumentsFor(options: ControlPlaneOptions): string[] {
  const { from, nodeMonitor = {} } = options;
  const duration = (ms: number | undefined) => (ms === undefined ? undefined : `${ms}ms`);
  const gates = Object.entries(options.featureGates ?? {}).map(([name, on]) => `${name}=${on}`);
  const words = {
    ...(from === undefined ? { durability: 'memory' } : { from: resolve(from) }),
    nodes: options.nodes,
    port: 0,
    runtime: options.runtime,
    images: options.images,
    controllers: options.controllers,
    'node-monitor-period': duration(nodeMonitor.periodMs),
    'node-monitor-grace-period': duration(nodeMonitor.graceMs),
    'node-startup-grace-period': duration(nodeMonitor.startupGraceMs),
    'emulated-version': options.emulatedVersion,
    'log-level': options.logger ? 'debug' : 'warn',
    'feature-gates': gates.join() || undefined,
  };
  return Object.entries(words).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name}=${value}`,
  );
}

async function startInProcess(options: ControlPlaneOptions, logger: Logger): Promise<ControlPlane> {
  const embedded = await startEmbedded({
    ...nodelessOptions(),
    clock: systemClock,
    random: systemRandom,
    logger,
    store: createMemoryStore({ logger }),
    listen: { host: '127.0.0.1', port: 0 },
    controllers: selectControllers(options.controllers ?? '*', { hasNodes: false }),
    nodeMonitor: { ...NODE_MONITOR_PERIODS, ...options.nodeMonitor },
    featureGates: new Map(Object.entries(options.featureGates ?? {})),
    emulatedVersion: options.emulatedVersion ?? DEFAULT_VERSION,
  });
  const { certificates, server, client } = embedded;
  return {
    client,
    connection: { server, ca: certificates.ca, token: certificates.adminToken },
    server,
    kubeconfig: kubeconfigText({
      server,
      ca: certificates.ca,
      certificate: certificates.adminCertificate,
      key: certificates.adminKey,
      token: certificates.adminToken,
    }),
    stop: () => keepAlive(systemClock, embedded.stop()),
  };
}

/** Getters for the errors of running operators, keyed by their control plane's client. */
const complainers = new WeakMap<Client, Set<() => string[]>>();

/**
 * Applies the CRDs of an operator and runs it in this process, with the permissions that its
 * manifests give it and no others. Stop it before the control plane.
 *
 * @example
 * ```ts
 * import { configMaps, controllerFor, defineOperator } from 'ordinalset';
 * import { startControlPlane, startOperator } from 'ordinalset/testing';
 *
 * const controller = controllerFor(configMaps, {
 *   reconcile: async ({ metadata }) => console.log(metadata.namespace, metadata.name),
 * });
 * const operator = defineOperator({ name: 'audit', controllers: [controller] });
 *
 * const plane = await startControlPlane();
 * const started = await startOperator(plane, operator);
 * // Create objects with plane.client here, and check the results with waitFor.
 * await started.stop(); // throws if the operator lacked a permission
 * await plane.stop();
 * ```
 */
export async function startOperator(
  plane: Pick<ControlPlane, 'client' | 'connection'>,
  operator: OperatorDefinition,
  options: TrialOptions = {},
): Promise<StartedOperator> {
  const { startWithOwnPermissions } =
    await import('./operator/framework/harness/start-operator.ts');
  const started = await keepAlive(systemClock, startWithOwnPermissions(plane, operator, options));
  const all = complainers.get(plane.client) ?? new Set();
  complainers.set(plane.client, all.add(started.complaints));
  return started;
}

/**
 * The object as a server would store it, as a change of `old` if that is given; `apiVersion`,
 * `kind` and `metadata` may be left out. It needs no server. Throws OrdinalError `ORD_INVALID` with
 * all that the schema and its rules refuse, with unknown fields, or with what is wrong with the
 * definition itself.
 *
 * @example
 * ```ts
 * import { defineCustomKind, field } from 'ordinalset';
 * import { admit } from 'ordinalset/testing';
 *
 * const spec = field.object({ keys: field.integer({ default: 1000, minimum: 1 }) });
 * const names = { group: 'example.com', version: 'v1', kind: 'Cache', plural: 'caches' };
 * const caches = defineCustomKind({ ...names, spec });
 *
 * const cache = await admit(caches, { spec: {} });
 * console.log(cache.spec.keys); // 1000
 * await admit(caches, { spec: { keys: 0 } }); // throws ORD_INVALID
 * ```
 */
export async function admit<T extends CustomObject<unknown, unknown>>(
  kind: DefinedKind<T>,
  object: object,
  old?: object,
): Promise<T> {
  const { admitObject } = await import('./operator/framework/harness/admit.ts');
  return (await admitObject(kind, object, old)) as T;
}

/**
 * Returns the object once `until` is true for it. Throws OrdinalError `ORD_TIMEOUT` with the
 * reasons why it is not: what a set waits for, conditions, warnings, and the errors of what
 * `startOperator` runs.
 *
 * @example
 * ```ts
 * import { statefulSets } from 'ordinalset';
 * import { startControlPlane, waitFor } from 'ordinalset/testing';
 *
 * const plane = await startControlPlane({ nodes: 1, manifests: ['deploy/web.yaml'] });
 * await waitFor(plane, {
 *   resource: statefulSets,
 *   name: 'web',
 *   until: (set) => set?.status?.readyReplicas === 3,
 *   timeoutMs: 60_000,
 * });
 * await plane.stop();
 * ```
 */
export async function waitFor<T extends KubernetesObject>(
  { client }: Pick<ControlPlane, 'client'>,
  awaited: AwaitedObject<T>,
): Promise<T | undefined> {
  const { waitForObject } = await import('./tools/explain/wait-for.ts');
  const complaints = () => [...(complainers.get(client) ?? [])].flatMap((tell) => tell());
  return await waitForObject(client, awaited, complaints);
}

type Breaking = BreakageFlags & { readonly namespace?: string };

/**
 * As `ordinal break`: `breakObject(plane, 'pod/web-1', { freeze: true })`. Resolves when the fault
 * is in effect. Requires nodes. Throws StatusError for a missing object, and OrdinalError if the
 * fault cannot be injected.
 */
export async function breakObject(
  { client }: Pick<ControlPlane, 'client'>,
  object: string,
  { namespace = 'default', ...how }: Breaking,
): Promise<void> {
  const { injectFaults, parseFaultTargets } = await import('./cluster/faults/inject-faults.ts');
  const wanted = selectedBreakages(how);
  await injectFaults(client, parseFaultTargets([object], namespace), wanted);
}

/** Removes the injected faults of one object, or all of them, as `ordinal heal` does. */
export async function heal(
  { client }: Pick<ControlPlane, 'client'>,
  object?: string,
  { namespace = 'default' }: Pick<Breaking, 'namespace'> = {},
): Promise<void> {
  const { findObjectsWithFaults, healTarget, parseFaultTargets } =
    await import('./cluster/faults/inject-faults.ts');
  const targets =
    object === undefined
      ? (await findObjectsWithFaults(client)).map(({ target }) => target)
      : parseFaultTargets([object], namespace);
  for (const target of targets) await healTarget(client, target);
}
