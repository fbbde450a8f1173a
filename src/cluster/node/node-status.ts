// Registers the node and keeps its object and its lease alive.
import { isExtendedResource } from '../../core/api/core/resource-list.ts';
import type { Lease, Node, NodeStatus, NodeSystemInfo } from '../../core/api/generated/types.ts';
import { semanticEqual } from '../../core/api/meta/json-equal.ts';
import { uidOf } from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isConflict,
  isNotFound,
  StatusError,
} from '../../core/api/meta/status-error.ts';
import { leases, nodes } from '../../core/api/resources.ts';
import { monotonicMs, sleep, type Clock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { KUBELET_PORT } from '../../core/base/node-connection.ts';
import { formatMicroTime } from '../../core/base/pure/time.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { Client } from '../../core/client/client.ts';
import type { FreeSpaceReader } from './eviction-manager.ts';
import type { ImageService } from './image/image-service.ts';
import { nodeConditions } from './plan/node-conditions.ts';
import { nodeImages } from './plan/node-images.ts';
import type { ContainerRuntime } from './runtime/runtime.ts';

export interface NodeStatusOptions {
  readonly nodeName: string;
  /** InternalIP of the node. */
  readonly address: string;
  readonly port?: (() => Promise<number | undefined>) | undefined;
  readonly client: Client;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly runtime: ContainerRuntime;
  readonly capacity: Readonly<Record<string, string>>;
  readonly info: NodeSystemInfo;
  readonly room: FreeSpaceReader;
  /** Shortens the intervals of the Lease and of the status check. */
  readonly heartbeatMs?: number;
  /** Lists the attached volumes that the node's pods use. */
  readonly volumesInUse: () => Promise<string[]>;
  /** Lists the images for the node's status. Undefined if images are not supported. */
  readonly images?: Pick<ImageService, 'list'> | undefined;
}

const LEASE_NAMESPACE = 'kube-node-lease';
const LEASE_SECONDS = 40;
const LEASE_RENEW_MS = 10_000;
/** How often the Node's status is checked for changes. */
const STATUS_CHECK_MS = 10_000;
/** How often an unchanged status is written. */
const STATUS_REPORT_MS = 300_000;
/** The shortest heartbeat interval, because each heartbeat is a write to the store. */
const HEARTBEAT_MS_MIN = 100;
const RETRY_MS = 1000;
const CONFLICT_TRIES_MAX = 5;
/**
 * How long a rejected registration is retried. This is long enough for the pod of an admission
 * webhook to start on another node.
 */
const REJECTED_MS_MAX = 60_000;

/** `start()` resolves when the Node object exists, and throws OrdinalError if it stays rejected. */
export class NodeStatusKeeper implements Runnable {
  readonly #options: NodeStatusOptions;
  readonly #abort = new AbortController();
  #flights: Promise<void>[] = [];
  #node: Node | undefined;
  #lease: Lease | undefined;
  #reportedMs = 0;

  constructor(options: NodeStatusOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    await this.#untilRegistered();
    const lease = () => this.#try('cannot renew the node Lease', () => this.#renewLease());
    const status = () => this.#try('cannot update the node status', () => this.#checkStatus());
    await lease();
    this.#flights = [this.#repeat(LEASE_RENEW_MS, lease), this.#repeat(STATUS_CHECK_MS, status)];
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await Promise.all(this.#flights);
  }

  async #untilRegistered(): Promise<void> {
    const { clock, logger, nodeName } = this.#options;
    const { signal } = this.#abort;
    let rejectedSinceMs: number | undefined;
    while (!signal.aborted) {
      try {
        return await this.#register();
      } catch (error) {
        logger.warn('cannot register the node', { error: errorMessage(error) });
        // An existing Node object is enough to start pods, and one of those pods may serve the
        // webhook that is rejecting the update.
        if (this.#node) return;
        if (error instanceof StatusError) {
          rejectedSinceMs ??= monotonicMs(clock);
          if (monotonicMs(clock) - rejectedSinceMs >= REJECTED_MS_MAX)
            throw rejected(nodeName, error);
        } else {
          // A partitioned node gets no response, and keeps retrying without a time limit.
          rejectedSinceMs = undefined;
        }
      }
      await sleep(clock, RETRY_MS, signal);
    }
  }

  async #repeat(usualMs: number, action: () => Promise<boolean>): Promise<void> {
    const { signal } = this.#abort;
    const { heartbeatMs = usualMs } = this.#options;
    const periodMs = Math.min(usualMs, Math.max(heartbeatMs, HEARTBEAT_MS_MIN));
    let delayMs = periodMs;
    for (;;) {
      await sleep(this.#options.clock, delayMs, signal);
      if (signal.aborted) return;
      delayMs = (await action()) ? periodMs : Math.min(periodMs, RETRY_MS);
    }
  }

  async #try(what: string, action: () => Promise<void>): Promise<boolean> {
    try {
      await action();
      return true;
    } catch (error) {
      this.#options.logger.warn(what, { error: errorMessage(error) });
      return false;
    }
  }

  #labels(): Record<string, string> {
    const { nodeName, info } = this.#options;
    return {
      'beta.kubernetes.io/arch': info.architecture,
      'beta.kubernetes.io/os': info.operatingSystem,
      'kubernetes.io/arch': info.architecture,
      'kubernetes.io/hostname': nodeName,
      'kubernetes.io/os': info.operatingSystem,
    };
  }

  async #status(previous: NodeStatus | undefined): Promise<NodeStatus> {
    const { nodeName, address, capacity, info, runtime, clock, images, room } = this.#options;
    const inUse = await this.#options.volumesInUse();
    const all = { ...advertised(previous), ...capacity };
    return {
      ...previous,
      addresses: [
        { type: 'InternalIP', address },
        { type: 'Hostname', address: nodeName },
      ],
      capacity: all,
      allocatable: all,
      conditions: nodeConditions({
        runtimeName: runtime.name,
        abilities: runtime.abilities,
        memory: await room.memory(),
        disk: await room.disk(),
        previous: previous?.conditions ?? [],
        nowMs: clock.now(),
      }),
      daemonEndpoints: {
        kubeletEndpoint: { Port: (await this.#options.port?.()) ?? KUBELET_PORT },
      },
      nodeInfo: info,
      volumesInUse: inUse.length > 0 ? inUse : undefined,
      ...(images ? { images: nodeImages(images.list()) } : {}),
    };
  }

  async #find(): Promise<Node | undefined> {
    return await this.#options.client
      .resource(nodes)
      .get({ name: this.#options.nodeName })
      .catch(ignoring(isNotFound));
  }

  /** Reports the status now, after a change that other components wait for. */
  async report(): Promise<void> {
    await this.#checkStatus();
  }

  /** Writes only after a change, or when a heartbeat is due. A deleted Node is recreated then. */
  async #checkStatus(): Promise<void> {
    if (monotonicMs(this.#options.clock) - this.#reportedMs < STATUS_REPORT_MS) {
      const node = await this.#find();
      if (node === undefined || sameStatus(node.status, await this.#status(node.status))) return;
    }
    await this.#register();
  }

  /** Creates the Node object or updates its labels if needed, and writes its status. */
  async #register(): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        const node = await this.#find();
        // Stores the Node first, so that `start()` can continue with it even if the write fails.
        this.#node = node;
        this.#node = await (node === undefined ? this.#create() : this.#update(node));
        this.#reportedMs = monotonicMs(this.#options.clock);
        return;
      } catch (error) {
        const isRace = isConflict(error) || isAlreadyExists(error) || isNotFound(error);
        if (!isRace || tries === CONFLICT_TRIES_MAX) throw error;
      }
    }
  }

  /** Creates the Node with its status, so that it never appears without one. */
  async #create(): Promise<Node> {
    return this.#options.client.resource(nodes).create({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: this.#options.nodeName, labels: this.#labels() },
      status: await this.#status(undefined),
    });
  }

  async #update(node: Node): Promise<Node> {
    const resource = this.#options.client.resource(nodes);
    const labels = { ...node.metadata.labels, ...this.#labels() };
    const labelled = semanticEqual(labels, node.metadata.labels)
      ? node
      : await resource.update({ ...node, metadata: { ...node.metadata, labels } });
    return resource.updateStatus({ ...labelled, status: await this.#status(labelled.status) });
  }

  async #renewLease(): Promise<void> {
    const { client, clock, nodeName } = this.#options;
    const resource = client.resource(leases);
    const name = { namespace: LEASE_NAMESPACE, name: nodeName };
    const spec = {
      holderIdentity: nodeName,
      leaseDurationSeconds: LEASE_SECONDS,
      renewTime: formatMicroTime(clock.now()),
    };
    try {
      this.#lease ??= await resource.get(name);
      this.#lease = await resource.update({ ...this.#lease, spec });
    } catch (error) {
      this.#lease = undefined;
      if (!isNotFound(error)) throw error;
      const metadata = { ...name, ...this.#leaseOwner() };
      this.#lease = await resource.create({
        apiVersion: 'coordination.k8s.io/v1',
        kind: 'Lease',
        metadata,
        spec,
      });
    }
  }

  #leaseOwner(): Pick<Lease['metadata'], 'ownerReferences'> {
    if (this.#node === undefined) return {};
    const { nodeName: name } = this.#options;
    const owner = { apiVersion: 'v1', kind: 'Node', name, uid: uidOf(this.#node) };
    return { ownerReferences: [owner] };
  }
}

const rejected = (nodeName: string, cause: unknown) =>
  new OrdinalError(
    'ORD_NODE_REJECTED',
    `node ${nodeName} cannot register: ${errorMessage(cause)}`,
    {
      action:
        'start with fewer --nodes, or with --nodes 0, then correct or delete the webhook or policy',
      cause,
    },
  );

/** Compares two statuses, ignoring timestamps. */
function sameStatus(left: NodeStatus | undefined, right: NodeStatus): boolean {
  return semanticEqual(withoutTimes(left ?? {}), withoutTimes(right));
}

function withoutTimes(status: NodeStatus): object {
  const conditions = (status.conditions ?? []).map(
    ({ lastHeartbeatTime: _beat, lastTransitionTime: _since, ...rest }) => rest,
  );
  return { ...status, conditions: conditions.toSorted((a, b) => (a.type < b.type ? -1 : 1)) };
}

/** The extended resources that users have patched into the node's status. */
function advertised({ capacity = {} }: NodeStatus = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(capacity).filter(([name]) => isExtendedResource(name)));
}
