// Adds the default objects, the bundled CRDs, the controllers and the kubelets to a started API
// server. Part of the composition root.
import { builtinResources } from '../../core/api/resources.ts';
import type { NodeConnection } from '../../core/base/node-connection.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { Client } from '../../core/client/client.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import {
  registerBuiltinApiServices,
  registerCrdApiServices,
} from '../apiserver/api-services/register-services.ts';
import { bootstrapPolicy } from '../apiserver/authorization/bootstrap-policy.ts';
import { bootstrapObjects, type BootstrapOptions } from '../apiserver/bootstrap.ts';
import { loadSchemaCompilers } from '../apiserver/custom-resources/load-schema-compilers.ts';
import { bootstrapDefaults } from '../apiserver/defaults/bootstrap-defaults.ts';
import { createCertificateSigner } from '../apiserver/identity/certificate-signer.ts';
import type { Certificates } from '../apiserver/identity/certificates.ts';
import { KubeletPorts } from '../apiserver/kubelet/kubelet-ports.ts';
import { firstAddressOf } from '../apiserver/registry/ip-range.ts';
import { relocateVolumes } from '../apiserver/registry/relocate-volumes.ts';
import { createServiceRepair } from '../apiserver/service-repair.ts';
import { createAvailabilityController } from '../controllers/apiserviceavailability/availability-controller.ts';
import { createControllers } from './controllers.ts';
import { clusterIpRangeOf, type Api } from './create-api.ts';
import { createDefaultObjects, bundledCrdsFor, updateBundledCrd } from './defaults.ts';
import type { EmbeddedOptions } from './embedded-options.ts';
import { measureVolumesViaNodes, runInPodViaNodes } from './hooks.ts';
import { createIngress } from './http-routing.ts';
import { createLinks } from './links.ts';
import {
  createExclusiveDiskAttacher,
  machineFaultBackend,
  type Machine,
  createMachines,
  type MachineParts,
} from './machines.ts';
import { createServiceProxying, createNetworkPolicyEnforcement } from './network.ts';
import { applyNodeLabelsAndTaints } from './node-labels-and-taints.ts';
import { markAbsentNodesNotReady, labelControlPlane } from './nodes.ts';
import { createOperators } from './operators.ts';

/** The components that embedded.ts has created. */
export interface ClusterCore {
  readonly isNew: boolean;
  readonly api: Api;
  readonly certificates: Certificates;
  readonly server: { readonly url: string; readonly port: number };
  readonly admin: Client;
  /** The client for writes during startup, which no webhook can reject. */
  readonly starter: Client;
  /**
   * The controllers' shared context, with the controller manager's client. Its informers have not
   * been started.
   */
  readonly context: ControllerContext;
  /** The nodes that the API server reaches, by name. */
  readonly connections: Map<string, NodeConnection>;
  /** Starts a component and registers it to be stopped with the cluster. */
  readonly start: (part: Runnable) => Promise<unknown>;
  readonly onSynced: () => void;
}

/**
 * Calls `onDefaults` when the default objects exist. Resolves with the controllers and the
 * kubelets, which are started last.
 */
export async function finishClusterStartup(
  options: EmbeddedOptions,
  core: ClusterCore,
  onDefaults: () => void,
): Promise<Runnable[]> {
  const { isNew, api, certificates, admin, starter, start } = core;
  const context = { ...options, client: admin, informers: core.context.informers };
  const policies = await createNetworkPolicyEnforcement(options, context);
  const machines = await createKubelets(options, core, policies);
  const published = publishedBy(options, api, certificates);
  await Promise.all([
    bootstrapObjects(published).then(() => options.createMoreDefaults?.(starter)),
    bootstrapPolicy(options),
    bootstrapServices(options),
    bootstrapDefaults(options, clusterIpRangeOf(options)),
  ]);
  if (isNew) await options.store.compact(options.store.revision);
  await start(createServiceRepair({ ...options, ...published }));
  onDefaults();
  if (!isNew) await settleOldData(options, starter);

  const controllers = [
    ...createComponents(options, core, machines),
    ...createOperators(options, context, { url: core.server.url, certificates }),
  ];
  const traffic = await createServiceProxying(options, context);
  const ingress = createIngress(options, context, certificates);
  await start(context.informers);
  core.onSynced();
  for (const part of [traffic, policies, ingress]) if (part) await start(part);
  const last = [...controllers, ...machines.values()];
  await Promise.all(last.map(start));
  await markNodes(options, starter);
  return last;
}

async function createKubelets(
  options: EmbeddedOptions,
  { api, certificates, admin, connections, start }: ClusterCore,
  policies: MachineParts['policies'],
): Promise<ReadonlyMap<string, Machine>> {
  const isConnected = (node: string) => connections.has(node);
  const ports = new KubeletPorts({ ...options, ...api, certificates, isConnected });
  await start(ports);
  return await createMachines(options, { ...api, admin, connections, policies, ports });
}

async function bootstrapServices(options: EmbeddedOptions): Promise<void> {
  await Promise.all([
    registerBuiltinApiServices(options, builtinResources),
    createDefaultObjects(options).then(() => registerCrdApiServices(options)),
  ]);
}

/** Updates the data of a previous server: outdated CRDs, absent nodes and moved volume paths. */
async function settleOldData(options: EmbeddedOptions, client: Client): Promise<void> {
  await relocateVolumes(options);
  const definitions = bundledCrdsFor(options);
  await Promise.all(definitions.map((definition) => updateBundledCrd(client, definition)));
  const started = new Set(options.nodes.map(({ name }) => name));
  await markAbsentNodesNotReady({ client, clock: options.clock, started });
}

function publishedBy(
  options: EmbeddedOptions,
  { handler }: Api,
  { ca, frontProxyCa }: Certificates,
): BootstrapOptions {
  const { podListen, apiServer } = options;
  return {
    handler,
    apiServerIp: firstAddressOf(clusterIpRangeOf(options)),
    targetPort: podListen?.port ?? apiServer?.address.port ?? 443,
    endpoint: podListen,
    authorities: { clientCa: ca + (apiServer?.clientCa ?? ''), frontProxyCa },
  };
}

function createComponents(
  options: EmbeddedOptions,
  core: ClusterCore,
  machines: ReadonlyMap<string, Machine>,
): Runnable[] {
  const { api, certificates, connections, context, server } = core;
  const { issuer, customResources, aggregation } = api;
  const { clock } = options;
  const availability = createAvailabilityController(context, {
    checkDiscovery: (name) => aggregation.discovery.check(name),
  });
  const ownApi = options.podListen ?? { host: '127.0.0.1', port: server.port };
  const { links, parts } = createLinks(options, context, ownApi);
  const controllers = createControllers(options.controllers, context, {
    ...options,
    links,
    snapshotBackend: options.snapshotBackend,
    runInPod: runInPodViaNodes(connections),
    measureVolumes: measureVolumesViaNodes(connections),
    breakageBackend: machineFaultBackend(machines, options.volumeDisks),
    attachDisk: createExclusiveDiskAttacher(machines),
    rootCa: certificates.ca,
    signCertificate: createCertificateSigner(
      { certificate: certificates.ca, key: certificates.caKey },
      clock,
    ),
    issueToken: (wanted) => issuer.issueLasting(wanted),
    remoteTypes: aggregation.discovery,
    servedTypes: {
      resources: () => [...builtinResources, ...customResources.resources()],
      async schemaOf(resource) {
        const { kindSchema } = await import('../apiserver/openapi/kind-schemas.ts');
        return kindSchema(resource);
      },
      loadExpressions: loadSchemaCompilers,
    },
  });
  return [aggregation, availability, ...parts, ...controllers];
}

async function markNodes({ nodes: all, layout, clock }: EmbeddedOptions, client: Client) {
  const names = all.map(({ name }) => name);
  if (layout) await applyNodeLabelsAndTaints({ client, clock }, names, layout);
  if (names[0]) await labelControlPlane(client, names[0]);
}
