// A control plane without nodes, whose pods are members of the model: this file simulates their
// node.
import {
  createInformerFactory,
  defineCustomKind,
  field,
  findCondition,
  isConditionTrue,
  keyOf,
  persistentVolumeClaims,
  pods,
  secrets,
  silentLogger,
  systemClock,
  systemRandom,
  volumeSnapshots,
  type Client,
  type Pod,
} from 'ordinalset';
import { startControlPlane } from 'ordinalset/testing';
import { HEALTHY_READINESS_GATE, PORT } from '../../../operators/mongodb/names.ts';
import { splitKey } from '../../../src/core/api/meta/object.ts';
import { createController } from '../../../src/core/client/controller.ts';
import { watchObjects } from '../../../src/core/client/watches.ts';
import { connectToModel } from './model-wire.ts';
import { ReplicaSets, type Disk, type Mongod } from './replica-set-model.ts';
import type { World } from './world.ts';

class PlayedNode {
  readonly sets = new ReplicaSets();
  /** By the keys of their pods. */
  readonly running = new Map<string, Mongod & { uid: unknown; podIP: string }>();
  /** By the uids of their claims. */
  readonly #disks = new Map<unknown, Disk>();
  readonly #client: Client;
  #addresses = 0;

  constructor(client: Client) {
    this.#client = client;
  }

  async sync(key: string, pod: Pod | undefined): Promise<void> {
    const before = this.running.get(key);
    if (before && before.uid !== pod?.metadata.uid) {
      before.isUp = false;
      this.sets.servers.delete(before);
      this.running.delete(key);
    }
    if (!pod) return;
    const wrong = pod.spec?.containers[0]?.args?.find((word) => word === '--wrong');
    const server = wrong ? undefined : (this.running.get(key) ?? (await this.#start(pod)));
    const ready =
      server !== undefined && isConditionTrue(pod.status?.conditions, HEALTHY_READINESS_GATE);
    const status = ready ? 'True' : 'False';
    if (findCondition(pod.status?.conditions, 'Ready')?.status === status) return;
    const message = `Error parsing command line: unrecognised option '${wrong}'`;
    const state = server ? { running: {} } : { terminated: { exitCode: 2, message } };
    const container = { name: 'mongod', image: '', imageID: '', ready, restartCount: 0, state };
    const conditions = [{ type: 'Ready', status, lastTransitionTime: '2026-01-01T00:00:00Z' }];
    const running = { phase: 'Running', podIP: server?.podIP, containerStatuses: [container] };
    const body = { metadata: { uid: pod.metadata.uid }, status: { ...running, conditions } };
    const name = { ...splitKey(key), subresource: 'status' };
    await this.#client.resource(pods).patch(name, { type: 'strategic', body });
  }

  async #start(pod: Pod) {
    const { namespace = '', name = '', uid } = pod.metadata;
    const volume = pod.spec?.volumes?.find((candidate) => candidate.name === 'key');
    const keyfile = { namespace, name: volume?.secret?.secretName ?? '' };
    const { data } = await this.#client.resource(secrets).get(keyfile);
    const podIP = `192.0.2.${++this.#addresses % 250}`;
    const hosts = [`${name}.${pod.spec?.subdomain}.${namespace}.svc.cluster.local`, podIP];
    const server = {
      hosts: hosts.map((host) => `${host}:${PORT}`),
      key: Buffer.from(data?.['key'] ?? '', 'base64').toString(),
      disk: await this.#diskOf(namespace, `data-${name}`),
      isUp: true,
      uid,
      podIP,
    };
    this.sets.servers.add(server);
    this.running.set(keyOf(pod), server);
    return server;
  }

  /** A snapshot has the data of its claim as they are when it is used. */
  async #diskOf(namespace: string, name: string): Promise<Disk> {
    const claims = this.#client.resource(persistentVolumeClaims);
    const { metadata, spec } = await claims.get({ namespace, name });
    if (metadata.deletionTimestamp) throw new Error('the claim is being deleted');
    let disk = this.#disks.get(metadata.uid);
    if (!disk && spec?.dataSource) {
      const snapshots = this.#client.resource(volumeSnapshots);
      const { source } = (await snapshots.get({ namespace, name: spec.dataSource.name })).spec;
      disk = structuredClone(await this.#diskOf(namespace, source.persistentVolumeClaimName ?? ''));
    }
    const bound = { type: 'merge', body: { status: { phase: 'Bound' } } } as const;
    await claims.patch({ namespace, name, subresource: 'status' }, bound);
    this.#disks.set(metadata.uid, (disk ??= { term: 0 }));
    return disk;
  }
}

/** Without nodes there is none, and nobody takes the snapshots. */
function snapshotsDefinition(): string {
  const { group, version, kind, resource: plural } = volumeSnapshots;
  const fields = { spec: field.unchecked(), status: field.unchecked() };
  const { definition } = defineCustomKind({ group, version, kind, plural, ...fields });
  const annotations = { 'api-approved.kubernetes.io': 'unapproved, for a test' };
  return `---\n${JSON.stringify({ ...definition, metadata: { ...definition.metadata, annotations } })}`;
}

export async function startModelWorld(): Promise<World & { stop(): Promise<void> }> {
  const plane = await startControlPlane({
    // The simulated node binds the PVCs.
    controllers: '*,-scheduler,-persistentvolume-binder',
    manifests: [snapshotsDefinition()],
  });
  const node = new PlayedNode(plane.client);
  const tools = {
    client: plane.client,
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
  };
  const informers = createInformerFactory(tools);
  const informer = informers.informer(pods);
  const controller = createController({
    ...tools,
    name: 'node',
    watches: [watchObjects(informer)],
    reconcile: (key) => node.sync(key, informer.lister.get(splitKey(key))),
  });
  await informers.start();
  await controller.start();
  return {
    plane,
    isReal: false,
    spec: {},
    async connect(namespace, pod, signal) {
      const server = node.running.get(`${namespace}/${pod}`);
      if (!server?.isUp) throw new Error('connection refused');
      return connectToModel(node.sets, server, signal);
    },
    async freeze(namespace, pod, isFrozen) {
      Object.assign(node.running.get(`${namespace}/${pod}`) ?? {}, { isUp: !isFrozen });
    },
    async stop() {
      await controller.stop();
      await informers.stop();
      await plane.stop();
    },
  };
}
