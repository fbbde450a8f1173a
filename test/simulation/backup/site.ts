// One cluster: the real API server and controllers in this process, with simulated nodes. Each
// volume is a directory of this machine.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { NODE_MONITOR_PERIODS } from '../../../src/cluster/controllers/nodelifecycle/nodelifecycle-controller.ts';
import { noVolumeBackend } from '../../../src/cluster/controllers/persistentvolume/volume-backend.ts';
import { selectControllers } from '../../../src/cluster/embedded/controller-names.ts';
import { startEmbedded, type Embedded } from '../../../src/cluster/embedded/embedded.ts';
import { createMemoryStore } from '../../../src/cluster/storage/memory-store.ts';
import { DEFAULT_VERSION } from '../../../src/core/api/emulated-version.ts';
import type { PersistentVolumeClaim, Pod } from '../../../src/core/api/generated/types.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type Json,
  type KubernetesObject,
} from '../../../src/core/api/meta/object.ts';
import { ignoring, isConflict, isNotFound } from '../../../src/core/api/meta/status-error.ts';
import {
  persistentVolumeClaims,
  pods,
  persistentVolumes,
} from '../../../src/core/api/resources.ts';
import { volumeSnapshots } from '../../../src/core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER } from '../../../src/core/api/storage/volume-disk.ts';
import { silentLogger as logger } from '../../../src/core/base/logger.ts';
import type { Random } from '../../../src/core/base/random.ts';
import type { Client } from '../../../src/core/client/client.ts';
import { createHttpTransport } from '../../../src/core/client/connection/http-transport.ts';
import { createInformerFactory } from '../../../src/core/client/informer-factory.ts';
import type { InformerFactory } from '../../../src/core/client/informer.ts';
import type { Transport } from '../../../src/core/client/transport.ts';
import type { VirtualTime } from './virtual-time.ts';

const CONTROLLERS = `scheduler, persistentvolume-binder, volumesnapshot, volumegroupsnapshot, statefulset,
  ordinalset, deployment, replicaset, job, ttl-after-finished, ephemeral-volume, garbage-collector,
  persistentvolumeclaim-protection, persistentvolume-protection, disruption, serviceaccount,
  serviceaccount-token, root-ca-certificate-publisher, endpointslice`;

/** Generating them would take most of a cluster's start, so each name keeps its own. */
const certificates = new Map<string, string>();
const discovered = new Map<string, Json>();

export interface SiteOptions {
  readonly name: string;
  readonly time: VirtualTime;
  readonly random: Random;
  readonly directory: string;
}

export type Address = Pick<KubernetesObject, 'apiVersion' | 'kind' | 'metadata'>;

export class Site {
  /** Called before a pod starts. */
  onStart: (pod: Pod) => Promise<void> = () => Promise.resolve();
  /** Called when the containers of a running pod have stopped. */
  onStop: (pod: Pod) => void = () => {};
  /** Called with the name of each new PersistentVolume. */
  onVolume: (name: string) => void = () => {};
  /** Called with the handle of each snapshot that the driver takes. It may throw. */
  onSnapshot: (handle: string) => void = () => {};
  /** What a search in a member's container prints. By default, its image has no shell. */
  search: (script: string) => string = () => '';
  /** The exit code of `sync` in a member's container. */
  sync: (command: readonly string[]) => number = () => 0;
  /** By `namespace/name` of the pod. */
  readonly logs = new Map<string, string>();
  readonly client: Client;
  readonly #http: Transport;
  readonly #embedded: Embedded;
  readonly #informers: InformerFactory;
  readonly #directory: string;
  /** The UIDs of the pods whose containers have started. */
  readonly #started = new Set<string>();

  private constructor(embedded: Embedded, { time: { clock }, random, ...options }: SiteOptions) {
    const {
      client,
      server,
      certificates: { ca, adminToken: token },
    } = embedded;
    this.client = client;
    this.#http = createHttpTransport({
      server,
      ca,
      token,
      userAgent: 'sim',
      clock,
      logger,
      environment: {},
    });
    this.#embedded = embedded;
    this.#informers = createInformerFactory({ client, clock, random, logger });
    this.#directory = join(options.directory, options.name);
  }

  static async start(options: SiteOptions): Promise<Site> {
    const { name, time, random } = options;
    const { clock } = time;
    const store = createMemoryStore({ logger });
    const embedded = await startEmbedded({
      clock,
      random,
      logger,
      store,
      certificateFiles: {
        read: (file) => Promise.resolve(certificates.get(`${name}/${file}`)),
        write: async (file, text) => void certificates.set(`${name}/${file}`, text),
      },
      hostNames: [],
      listen: { host: '127.0.0.1', port: 0 },
      podListen: undefined,
      nodes: [],
      dns: { listeners: [], forwarder: undefined, podAddress: '127.0.0.1' },
      volumesDirectory: '/volumes',
      volumeBackend: noVolumeBackend,
      snapshotBackend: {
        async take(sources) {
          for (const { handle } of sources) site.onSnapshot(handle);
          return { takenAtMs: clock.now(), frozenMs: 0 };
        },
        delete: () => Promise.resolve(),
      },
      controllers: selectControllers(CONTROLLERS, { hasNodes: true }),
      nodeMonitor: NODE_MONITOR_PERIODS,
      featureGates: new Map(),
      emulatedVersion: DEFAULT_VERSION,
    });
    time.activity.push(() => store.revision);
    const site: Site = new Site(embedded, options);
    await site.#addNodes(name);
    return site;
  }

  async stop(): Promise<void> {
    await Promise.all([this.#http.close(), this.#informers.stop()]);
    await this.#embedded.stop();
  }

  get pods(): readonly Pod[] {
    return this.#informers.informer(pods).lister.list();
  }

  /** Discovery is served only over HTTP, which is slow. That of built-in groups never changes. */
  async discover(path: string): Promise<Json> {
    const reply = discovered.get(path) ?? (await this.#http.request({ method: 'GET', path }));
    if (path !== '/apis' && !path.includes('.example.com')) discovered.set(path, reply);
    return reply;
  }

  async create(object: object, manager = 'user'): Promise<KubernetesObject> {
    const path = collectionPath(object as Address);
    const request = {
      method: 'POST',
      path,
      body: object,
      query: { fieldManager: manager },
    } as const;
    return (await this.client.transport.request(request)) as unknown as KubernetesObject;
  }

  async patch(object: Address, body: object, subresource = ''): Promise<void> {
    const path = `${collectionPath(object)}/${nameOf(object)}${subresource}`;
    const options = {
      contentType: 'application/merge-patch+json',
      query: { fieldManager: 'editor' },
    };
    await this.client.transport.request({ method: 'PATCH', path, body, ...options });
  }

  async delete(object: Address): Promise<void> {
    const path = `${collectionPath(object)}/${nameOf(object)}`;
    await this.client.transport.request({ method: 'DELETE', path }).catch(ignoring(isNotFound));
  }

  /** As Flux does: it creates the object, or takes its fields back. */
  async apply(object: Address): Promise<void> {
    await this.client.transport.request({
      method: 'PATCH',
      path: `${collectionPath(object)}/${nameOf(object)}`,
      body: object,
      contentType: 'application/apply-patch+yaml',
      query: { fieldManager: 'gitops', force: 'true' },
    });
  }

  async get(object: Address): Promise<KubernetesObject | undefined> {
    const path = `${collectionPath(object)}/${nameOf(object)}`;
    const reply = this.client.transport.request({ method: 'GET', path });
    return (await reply.catch(ignoring(isNotFound))) as unknown as KubernetesObject | undefined;
  }

  /** In all namespaces. */
  async list(apiVersion: string, kind: string): Promise<KubernetesObject[]> {
    const path = collectionPath({ apiVersion, kind, metadata: {} });
    const list = await this.client.transport.request({ method: 'GET', path });
    return (list as unknown as { items: KubernetesObject[] }).items;
  }

  /** Nothing writes during a backup, so the copy of a snapshot is the directory of its source. */
  async directoryOf(namespace: string, name: string): Promise<string> {
    const api = this.client.resource(persistentVolumeClaims);
    const { spec }: PersistentVolumeClaim = await api.get({ namespace, name });
    if (spec?.dataSource) {
      const place = { namespace, name: spec.dataSource.name };
      const { source } = (await this.client.resource(volumeSnapshots).get(place)).spec;
      return await this.directoryOf(namespace, source.persistentVolumeClaimName ?? '');
    }
    return this.directoryOfVolume(spec?.volumeName ?? `unbound-${namespace}-${name}`);
  }

  directoryOfVolume(name: string): string {
    const directory = join(this.#directory, name);
    mkdirSync(directory, { recursive: true });
    return directory;
  }

  /** A hand-written volume that fits every PVC of its class. Returns its directory. */
  async addVolume(name: string, fields: object): Promise<string> {
    const spec = {
      accessModes: ['ReadWriteOnce', 'ReadOnlyMany'],
      capacity: { storage: '100Gi' },
      hostPath: { path: `/${name}` },
      ...fields,
    };
    await this.create({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec });
    return this.directoryOfVolume(name);
  }

  async #addNodes(site: string): Promise<void> {
    const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
    await this.create({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'local', annotations },
      provisioner: LOCAL_PROVISIONER,
      volumeBindingMode: 'WaitForFirstConsumer',
    });
    for (const [index, pool] of ['small', 'large', 'large', 'large'].entries()) {
      const name = `${site}-${index}`;
      const labels = { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', pool };
      const allocatable = { cpu: '8', memory: '32Gi', pods: '110' };
      const status = { allocatable, conditions: [{ type: 'Ready', status: 'True' }] };
      const node = await this.create({
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name, labels },
        status,
      });
      // No node lifecycle controller runs to remove the taint of a new node.
      await this.patch(node, { spec: { taints: null } });
    }
    // After a conflict, the next event has the pod's current state.
    const play = (pod: Pod) =>
      void this.#play(pod).catch(ignoring((error) => isConflict(error) || isNotFound(error)));
    this.#informers.informer(pods).addEventHandler({ add: play, update: (_old, pod) => play(pod) });
    this.#informers
      .informer(persistentVolumes)
      .addEventHandler({ add: (volume) => this.onVolume(nameOf(volume)) });
    await this.#informers.start();
  }

  async #play(pod: Pod): Promise<void> {
    const api = this.client.resource(pods);
    const name = { namespace: namespaceOf(pod), name: nameOf(pod) };
    if (isTerminating(pod) && pod.metadata.deletionGracePeriodSeconds !== 0) {
      if (!/^(Succeeded|Failed)$/.test(pod.status?.phase ?? '')) {
        await api.updateStatus({ ...pod, status: { ...pod.status, phase: 'Succeeded' } });
        // A pod that is deleted while it starts has had its containers, but was never `Running`.
        if (pod.status?.phase === 'Running' || this.#started.has(uidOf(pod))) this.onStop(pod);
        return;
      }
      await api.delete(name, { gracePeriodSeconds: 0, preconditions: { uid: uidOf(pod) } });
    } else if (!isTerminating(pod) && pod.spec?.nodeName && pod.status?.phase === 'Pending') {
      await this.onStart(pod);
      this.#started.add(uidOf(pod));
      const containerStatuses = pod.spec.containers.map(({ name: container, image = '' }) => {
        const running = { containerID: `sim://${uidOf(pod)}`, state: { running: {} } };
        return { name: container, image, imageID: '', ready: true, restartCount: 0, ...running };
      });
      const conditions = [{ type: 'Ready', status: pod.spec.readinessGates ? 'False' : 'True' }];
      const status = { ...pod.status, phase: 'Running', conditions, containerStatuses };
      await api.updateStatus({ ...pod, status });
    }
  }
}

export const pluralOf = (kind: string) =>
  kind === 'Endpoints'
    ? 'endpoints'
    : `${kind.toLowerCase().replace(/y$/, 'ie').replace(/s$/, 'se')}s`;

function collectionPath({ apiVersion, kind, metadata: { namespace } }: Address): string {
  const root = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  return `${root}${namespace ? `/namespaces/${namespace}` : ''}/${pluralOf(kind)}`;
}
