// Keeps a tunnel for each link, reports its state on the link's Secret, and provides the cluster
// set that these tunnels form.
import type { Duplex } from 'node:stream';
import { translateAddress } from '../../../core/api/core/node/pod-network.ts';
import type { Secret } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, splitKey } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import type {
  ClusterSet,
  ClusterSetPeer,
  ExportedService,
} from '../../../core/api/multicluster/exported-service.ts';
import {
  clusterIdOf,
  LINK_SECRETS,
  readLink,
  type Link,
} from '../../../core/api/multicluster/link-secret.ts';
import {
  STATE_ANNOTATION,
  tunnelStateOf,
  type LinkTunnel,
} from '../../../core/api/multicluster/link-tunnel.ts';
import {
  assignLinkedPodNetworks,
  type LinkedPodNetworkMapping,
} from '../../../core/api/multicluster/stand-ins.ts';
import { secrets } from '../../../core/api/resources.ts';
import type { Timer } from '../../../core/base/clock.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { Controller, ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import type { Informer } from '../../../core/client/informer.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import type { Flow } from '../../net/transport/flow.ts';
import { createFlowAdmission } from './flow-admission.ts';
import type {
  FlowAdmissionResult,
  LinkTransport,
  Tunnel,
  TunnelOptions,
} from './link-transport.ts';
import {
  translatePeerExports,
  readPeerAnnouncement,
  type PeerAnnouncement,
} from './plan/peer-exports.ts';

export interface LinkControllerOptions extends Pick<TunnelOptions, 'api'> {
  readonly carrier: LinkTransport;
  /** The name of this cluster while it has no link. */
  readonly name: string;
}

interface Kept {
  readonly link: Link;
  readonly tunnel: Tunnel;
  readonly number: number;
  /**
   * The pod network and the exports that the other cluster has reported. The network may have been
   * reported before this server started.
   */
  podNetwork: PeerAnnouncement['podNetwork'];
  told?: PeerAnnouncement['exports'];
  /** The other cluster's pod network, and the addresses that represent it in this cluster. */
  pods?: LinkedPodNetworkMapping | undefined;
  exports?: ClusterSetPeer['exports'];
  forgetting?: Timer | undefined;
}

/**
 * How long a peer's endpoints are kept after a disconnect. They should survive a short one, because
 * clients cache failed DNS lookups.
 */
const ENDPOINTS_KEPT_MS = 5000;

export class LinkController implements ClusterSet, Runnable {
  readonly #context: ControllerContext;
  readonly #options: LinkControllerOptions;
  readonly #secrets: Informer<Secret>;
  readonly #controller: Controller;
  readonly #admit: (flow: Flow) => FlowAdmissionResult;
  /** The state of each link, keyed by the `namespace/name` of its Secret. */
  readonly #kept = new Map<string, Kept>();
  readonly #published = new Map<string, ExportedService>();
  readonly #listeners = new Set<(keys?: readonly string[]) => void>();
  #leaveFlows: (() => void) | undefined;

  constructor(context: ControllerContext, options: LinkControllerOptions) {
    this.#context = context;
    this.#options = options;
    this.#secrets = context.informers.informer(secrets, LINK_SECRETS);
    this.#admit = createFlowAdmission(context.informers);
    this.#controller = createController({
      ...context,
      informers: [],
      name: 'link',
      watches: [watchObjects(this.#secrets)],
      reconcile: (key) => this.#reconcile(key),
    });
  }

  start(): Promise<void> {
    return this.#controller.start();
  }

  async stop(): Promise<void> {
    await this.#controller.stop();
    this.#leaveFlows?.();
    for (const key of this.#kept.keys()) this.#close(key);
  }

  ownId(): string {
    const names = this.#links().map(([, { ownName }]) => ownName);
    return clusterIdOf(names.toSorted()[0] ?? this.#options.name);
  }

  peers(): ClusterSetPeer[] {
    return this.#links().map(([key, { name }]) => ({
      id: clusterIdOf(name),
      exports: this.#kept.get(key)?.exports,
    }));
  }

  publish(key: string, service: ExportedService | undefined): void {
    if (jsonEqual(this.#published.get(key), service)) return;
    if (service) this.#published.set(key, service);
    else this.#published.delete(key);
    for (const { tunnel } of this.#kept.values()) tunnel.announce();
  }

  subscribe(listener: (keys?: readonly string[]) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Connects to the API server of the named cluster. */
  openApi(name: string): Promise<Duplex> {
    return this.#openBy(
      [...this.#kept.values()].find(({ link }) => link.name === name),
      'api',
    );
  }

  #links(): (readonly [key: string, Link])[] {
    return this.#secrets.lister.list().flatMap((secret) => {
      const link = readLink(secret);
      return link?.tunnel ? [[keyOf(secret), link] as const] : [];
    });
  }

  async #openBy(kept: Kept | undefined, flow: Flow | 'api'): Promise<Duplex> {
    if (kept) return await kept.tunnel.open(flow);
    throw Object.assign(new Error('no link leads to that cluster'), { code: 'ENETUNREACH' });
  }

  #openFlow(flow: Flow): Promise<Duplex> {
    const there = ({ pods }: Kept) =>
      pods && translateAddress(flow.address, pods.knownAs, pods.network);
    const kept = [...this.#kept.values()].find(there);
    return this.#openBy(kept, { ...flow, address: (kept && there(kept)) ?? '' });
  }

  async #reconcile(key: string): Promise<void> {
    const secret = this.#secrets.lister.get(splitKey(key));
    const link = secret && readLink(secret);
    if (!jsonEqual(this.#kept.get(key)?.link, link)) {
      this.#close(key);
      if (secret && link?.tunnel) this.#open(secret, link, link.tunnel);
      this.#place();
      this.#tell();
    }
    const { tunnel, pods } = this.#kept.get(key) ?? {};
    const state = tunnel && { ...tunnel.state, ...(pods && { pods }) };
    if (!secret || !state || jsonEqual(tunnelStateOf(secret), state)) return;
    const { resourceVersion } = secret.metadata;
    const annotations = { [STATE_ANNOTATION]: JSON.stringify(state) };
    const body = { metadata: { resourceVersion, annotations } };
    await this.#context.client
      .resource(secrets)
      .patch(splitKey(key), { type: 'merge', body })
      .catch(ignoring(isNotFoundOrConflict)); // an event follows
  }

  #open(secret: Secret, link: Link, settings: LinkTunnel): void {
    const { carrier, api } = this.#options;
    const key = keyOf(secret);
    const last = tunnelStateOf(secret);
    this.#leaveFlows ??= carrier.takeFlows((flow) => this.#openFlow(flow));
    const tunnel = carrier.openTunnel({
      settings,
      last,
      api,
      news: (): PeerAnnouncement => ({
        podNetwork: carrier.podNetwork,
        exports: [...this.#published.values()],
      }),
      onNews: (news) => this.#heard(kept, readPeerAnnouncement(news)),
      onState: () => {
        this.#controller.enqueue(key);
        this.#watchSilence(kept);
      },
      admit: (flow) => {
        const { pods } = kept;
        const source = pods && translateAddress(flow.source, pods.network, pods.knownAs);
        return source === undefined ? 'unknown' : this.#admit({ ...flow, source });
      },
    });
    const kept: Kept = { link, tunnel, number: settings.number, podNetwork: last?.pods?.network };
    this.#kept.set(key, kept);
  }

  #watchSilence(kept: Kept): void {
    if (kept.tunnel.state.isUp || !kept.exports) return;
    kept.forgetting ??= this.#context.clock.schedule(ENDPOINTS_KEPT_MS, () => {
      if (kept.tunnel.isHeard) return void (kept.forgetting = undefined);
      const exports = (kept.told ?? []).map((service) => ({ ...service, slices: [] }));
      this.#heard(kept, { podNetwork: kept.podNetwork, exports });
    });
  }

  #heard(kept: Kept, { podNetwork, exports }: PeerAnnouncement): void {
    kept.forgetting?.cancel();
    kept.forgetting = undefined;
    const hasMoved = kept.podNetwork !== podNetwork;
    kept.podNetwork = podNetwork;
    kept.told = exports;
    if (hasMoved) this.#place();
    this.#import(kept);
  }

  /**
   * Decides under which local CIDR each peer's pods are reached. All peers are handled together,
   * because overlapping pod networks need NAT addresses.
   */
  #place(): void {
    const { carrier } = this.#options;
    if (carrier.podNetwork === undefined) return;
    const networks = [...this.#kept.values()].flatMap(({ number, podNetwork }) =>
      podNetwork === undefined ? [] : [[number, podNetwork] as const],
    );
    const placed = assignLinkedPodNetworks(carrier.podNetwork, new Map(networks));
    carrier.setLinked([...placed.values()].map(({ knownAs }) => knownAs));
    for (const [key, kept] of this.#kept) {
      const pods = placed.get(kept.number);
      if (jsonEqual(kept.pods, pods)) continue;
      kept.pods = pods;
      this.#controller.enqueue(key);
      this.#import(kept);
    }
  }

  #import(kept: Kept): void {
    if (!kept.told) return;
    const before = kept.exports;
    const exports = translatePeerExports(kept.told, kept.pods);
    kept.exports = exports;
    if (!before) return this.#tell();
    const keys = new Set([...before.keys(), ...exports.keys()]);
    this.#tell([...keys].filter((key) => !jsonEqual(before.get(key), exports.get(key))));
  }

  #tell(keys?: readonly string[]): void {
    for (const listener of this.#listeners) listener(keys);
  }

  #close(key: string): void {
    const kept = this.#kept.get(key);
    this.#kept.delete(key);
    kept?.forgetting?.cancel();
    kept?.tunnel.close();
  }
}
